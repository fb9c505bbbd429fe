/** Removes the objects through which a built-in add-on that is turned off would still appear to work. */
import {
  Ingress,
  IngressClass,
  ignoring,
  type KubeObject,
  Namespace,
  resourceType,
  Service,
} from '@kubelab/api';
import { BUILT_IN_ADDRESS } from '@kubelab/api/addons';
import type { KubeClient } from '@kubelab/client';
import type { AddonSwitches } from '@kubelab/lab/plan';

interface GatewayObject extends KubeObject {
  spec: { gatewayClassName: string };
}

const GROUP = 'gateway.networking.k8s.io';
const Gateway = resourceType<GatewayObject>(GROUP, 'v1', 'gateways', 'Gateway', true);
const GatewayClass = resourceType(GROUP, 'v1', 'gatewayclasses', 'GatewayClass', false);
const OWN_CLASS = { name: 'kubelab' };
const MERGE = { type: 'merge' } as const;

/** The CRDs stay, because deleting them would delete the user's Gateways and routes. */
export async function removeAddonObjects(client: KubeClient, addons: AddonSwitches): Promise<void> {
  await client.delete(GatewayClass, OWN_CLASS).catch(ignoring('NotFound'));
  // Without this annotation, the class is created again when the add-on is turned on.
  const annotations = { 'gateway.kubelab.dev/definitions-installed': null };
  await client.patch(Namespace, { name: 'kube-system' }, { metadata: { annotations } }, MERGE);
  if (addons.ingress !== false) return;

  await client.delete(IngressClass, OWN_CLASS).catch(ignoring('NotFound'));
  const labelSelector = 'app.kubernetes.io/managed-by=kubelab-ingress';
  const services = (await client.list(Service, { labelSelector })).items;
  const addresses = services.flatMap(({ spec, status }) => [
    ...(spec.clusterIPs ?? []),
    ...(status?.loadBalancer?.ingress ?? []).flatMap(({ ip }) => ip ?? []),
  ]);

  const ownClasses = (await client.list(IngressClass)).items
    .flatMap(({ metadata }) => (metadata.annotations?.[BUILT_IN_ADDRESS] === undefined ? [] : metadata.name))
    .concat(OWN_CLASS.name);

  const patch = { status: { loadBalancer: { ingress: null } } };
  for (const { metadata, spec, status } of (await client.list(Ingress)).items) {
    // If the load balancer is off too, the Services no longer have the addresses.
    const isOwn = ({ ip = '' }) => ownClasses.includes(spec.ingressClassName ?? '') || addresses.includes(ip);
    if (status?.loadBalancer?.ingress?.some(isOwn))
      await client.patch(Ingress, metadata, patch, { ...MERGE, subresource: 'status' });
  }

  const gateways = await client.list(Gateway).catch(ignoring('NotFound'));
  const unserved = { status: { addresses: null, conditions: null, listeners: null } };
  for (const { metadata, spec } of gateways?.items ?? [])
    if (spec.gatewayClassName === OWN_CLASS.name)
      await client.patch(Gateway, metadata, unserved, { ...MERGE, subresource: 'status' });

  for (const { metadata } of services) await client.delete(Service, metadata).catch(ignoring('NotFound'));
}
