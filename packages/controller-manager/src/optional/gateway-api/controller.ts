/**
 * Gateway API installer — installs the Gateway and route CRDs, and the GatewayClass `kubelab`, in a new
 * cluster. This is done once, so that they are not restored after a user has deleted or replaced them. CRDs
 * that an earlier version installed are updated.
 * Reads: namespaces, nodes, the Gateway CRD (cache). Writes: customresourcedefinitions, gatewayclasses,
 * a marker annotation on kube-system.
 * Invariants
 *   GWAPI-1  the definitions are installed only once in each cluster
 *   GWAPI-2  a new edition replaces the definitions that kubelab installed, and no others
 */
import {
  CustomResourceDefinition,
  isNodeReady,
  isStatus,
  type KubeObject,
  Namespace,
  Node,
  resourceType,
} from '@kubelab/api';
import { ADDON_YIELDED } from '@kubelab/api/addons';
import { type ControllerDeps, type ControllerSpec, type DeepReadonly, done } from '@kubelab/client';
import { refOf } from '../../shared/objects.ts';
import { ifFree, ifThere } from '../../shared/writes.ts';
import { isOwn } from './ownership.ts';
import { GROUP } from './schema.ts';

const SYSTEM = 'kube-system';
const INSTALLED = 'gateway.kubelab.dev/definitions-installed';
/**
 * Increment this whenever a definition changes. An outdated CRD would silently drop new fields, including
 * access controls.
 */
export const EDITION = 5;
/**
 * Use kubectl's field manager name, so that a user can later replace these CRDs with upstream's using
 * `kubectl apply --server-side`, without a conflict.
 */
const FIELD_MANAGER = 'kubectl';

interface GatewayClassObject extends KubeObject {
  spec: { controllerName: string };
}
const GatewayClass = resourceType<GatewayClassObject>(GROUP, 'v1', 'gatewayclasses', 'GatewayClass', false);
const CLASS = { metadata: { name: 'kubelab' }, spec: { controllerName: 'kubelab.io/gateway' } };

export function gatewayApiInstaller({ client, informers, events }: ControllerDeps): ControllerSpec {
  const namespaces = informers.of(Namespace);
  const nodes = informers.of(Node);
  const gateways = informers.filtered(CustomResourceDefinition, {
    fieldSelector: `metadata.name=gateways.${GROUP}`,
  });
  const reportReplaced = (definition: DeepReadonly<CustomResourceDefinition>) => {
    const message = 'This CRD was installed by someone else, so kubelab does not update it';
    if (!isOwn(definition)) events.event(definition, 'Normal', ADDON_YIELDED, message);
  };

  return {
    name: 'gateway-api-installer',
    workers: 1,
    watch(enqueue) {
      gateways.addHandler({
        onAdd: reportReplaced,
        onUpdate: (old, next) => isOwn(old) && reportReplaced(next),
      });
      namespaces.addHandler({ onAdd: ({ metadata: { name } }) => name === SYSTEM && enqueue(name) });
      nodes.addHandler({
        onAdd: (node) => isNodeReady(node) && enqueue(SYSTEM),
        onUpdate: (old, node) => !isNodeReady(old) && isNodeReady(node) && enqueue(SYSTEM),
      });
    },
    async reconcile(name) {
      const system = namespaces.get(name);
      const installed = editionOf(system?.metadata.annotations?.[INSTALLED]);
      if (system === undefined || installed >= EDITION) return done;
      // Wait for a Ready node: the definitions are not needed earlier, and the API server is busy while a lab
      // starts.
      if (installed === 0 && !nodes.list().some(isNodeReady)) return done;
      await installDefinitions(installed);
      // Creating the GatewayClass fails if the API server does not serve that kind yet. The work queue then
      // retries the key.
      if (installed === 0) await ifFree(() => client.create(GatewayClass, CLASS));
      const patch = { metadata: { annotations: { [INSTALLED]: String(EDITION) } } }; // GWAPI-1
      await client.patch(Namespace, refOf(system), patch, { type: 'merge' });
      return done;
    },
  };

  async function installDefinitions(installed: number): Promise<void> {
    // Import the CRDs lazily. They are large, and are needed only when a new `EDITION` has to be installed.
    const { definitions } = await import('./definitions.ts');
    for (const { edition, definition } of definitions) {
      const { name = '' } = definition.metadata;
      const found = await ifThere(() => client.get(CustomResourceDefinition, { name }));
      if (found === undefined ? edition <= installed : !isOwn(found)) continue; // GWAPI-2
      const { apiVersion, kind } = CustomResourceDefinition;
      const options = { type: 'apply', fieldManager: FIELD_MANAGER } as const;
      try {
        await client.patch(CustomResourceDefinition, { name }, { apiVersion, kind, ...definition }, options);
      } catch (error) {
        // A user has modified the definition, so leave it alone.
        if (found === undefined || !isStatus(error, 'Conflict', 'Invalid')) throw error;
      }
    }
  }
}

/**
 * Parses the edition (the version of the installed CRDs) from the annotation. Edition 1 was recorded as
 * `true`.
 */
function editionOf(annotation: string | undefined): number {
  if (annotation === undefined) return 0;
  return annotation === 'true' ? 1 : Number(annotation);
}
