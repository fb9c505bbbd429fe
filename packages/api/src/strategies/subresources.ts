/** The fields that each subresource can change. All others are taken from the stored object. */
import { type NamedResource, qualifiedResource } from '../errors.ts';
import type { CertificateSigningRequest, Namespace, Node, Pod } from '../generated/types.ts';
import { keepDecisions, keepToApproval } from '../kinds/certificates/certificate-signing-request/index.ts';
import { keepToFinalizers } from '../kinds/core/namespace/index.ts';
import { dropNodeConfig } from '../kinds/core/node/index.ts';
import { keepToEphemeralContainers, keepToResources } from '../kinds/core/pod/strategy.ts';
import { type Fields, replaceAll } from '../kinds/shared/strategy.ts';
import type { KubeObject } from '../meta.ts';
import { keepDeviceStatus } from './devices.ts';

/** Changes `object` in place, so that it only differs from `old` in fields that the subresource can change. */
export function keepToSubresource(
  rt: NamedResource,
  subresource: string,
  object: KubeObject,
  old: KubeObject,
): void {
  switch (subresource) {
    case 'status':
      keepToStatus(rt, object, old);
      return;
    case 'ephemeralcontainers':
      keepToEphemeralContainers(object as Pod, old as Pod);
      return;
    case 'resize':
      keepToResources(object as Pod, old as Pod);
      return;
    case 'finalize':
      keepToFinalizers(object as Namespace, old as Namespace);
      return;
    case 'approval':
      keepToApproval(object as CertificateSigningRequest, old as CertificateSigningRequest);
      return;
    default:
      return;
  }
}

/** `/status` only changes the status. */
function keepToStatus(rt: NamedResource, object: KubeObject, old: KubeObject): void {
  replaceAll(object, { ...old, metadata: object.metadata, status: (object as unknown as Fields).status });
  // Otherwise owners and labels could be changed with a permission for the status alone.
  object.metadata.ownerReferences = old.metadata.ownerReferences;
  if (qualifiedResource(rt).endsWith('.resource.k8s.io')) keepDeviceStatus(object, old);
  if (qualifiedResource(rt) === 'nodes') dropNodeConfig(object as Node, old as Node);
  if (qualifiedResource(rt) === 'deployments.apps') object.metadata.labels = old.metadata.labels;
  if (qualifiedResource(rt) === 'certificatesigningrequests.certificates.k8s.io') {
    const csr = object as CertificateSigningRequest;
    const { conditions } = (old as CertificateSigningRequest).status ?? {};
    csr.status = { ...csr.status, conditions: keepDecisions(csr.status?.conditions ?? [], conditions ?? []) };
  }
}
