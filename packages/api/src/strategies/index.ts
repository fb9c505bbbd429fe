/**
 * Strategies: the changes that the server itself makes to an object when it is written, after mutating admission and before validation.
 * (Upstream: `pkg/registry/<group>/<kind>/strategy.go` and `registry/rest`.)
 * Invariants
 *   STR-1  the main endpoint never changes status, and /status never changes spec
 *   STR-2  generation increases if, and only if, the desired state has changed; /status never changes it
 *   STR-3  clients cannot change the identity: uid, creationTimestamp and deletion marks come from the stored object
 */
import { assert } from '@kubelab/component-base';
import { type NamedResource, qualifiedResource } from '../errors.ts';
import type {
  CertificateSigningRequest,
  DaemonSet,
  EndpointSlice,
  Job,
  Namespace,
  Node,
  Pod,
  Service,
  ServiceAccount,
} from '../generated/types.ts';
import type { WithRules } from '../kind-rules.ts';
import { countTemplate } from '../kinds/apps/daemon-set.ts';
import { generateJobSelector } from '../kinds/batch/job/selector.ts';
import { keepNamespaceFinalizers, prepareNamespace } from '../kinds/core/namespace/index.ts';
import { dropNodeConfig } from '../kinds/core/node/index.ts';
import { mergeLabelKeys } from '../kinds/core/pod/strategy.ts';
import { keepSecretNames } from '../kinds/core/service-account.ts';
import { prepareService, prepareServiceUpdate } from '../kinds/core/service/strategy.ts';
import { dropTopology } from '../kinds/discovery/endpoint-slice.ts';
import { mirrorServiceAccount } from '../kinds/shared/pod-template/defaults.ts';
import type { KubeObject } from '../meta.ts';
import { stampTaints } from './devices.ts';
import { firstGeneration, nextGeneration } from './generation.ts';
import { firstStatus } from './status.ts';
import { keepToSubresource } from './subresources.ts';

export * from './deletion.ts';
export { stampTaints } from './devices.ts';
export { needsClusterIP, needsHealthCheck, needsNodePort } from '../kinds/core/service/strategy.ts';
export * from './update-rules.ts';

interface StrategyResource extends NamedResource, WithRules {
  readonly hasStatus: boolean;
}

type WithStatus = KubeObject & { status?: unknown };

/** Prepares a new object in place. Its name, namespace, uid and creationTimestamp are already set. */
export function prepareForCreate(rt: StrategyResource, object: KubeObject): void {
  const { metadata } = object;
  delete metadata.deletionTimestamp;
  delete metadata.deletionGracePeriodSeconds;
  delete metadata.selfLink;
  if (rt.rules?.prepareForCreate !== undefined) return rt.rules.prepareForCreate(object);
  setGeneration(object, firstGeneration(rt));
  stampTaints(rt, object, metadata.creationTimestamp);
  switch (qualifiedResource(rt)) {
    case 'pods':
      mirrorServiceAccount((object as Pod).spec);
      mergeLabelKeys(object as Pod);
      break;
    case 'namespaces':
      prepareNamespace(object as Namespace);
      break;
    case 'services':
      prepareService(object as Service);
      break;
    case 'nodes':
      dropNodeConfig(object as Node);
      break;
    case 'serviceaccounts':
      keepSecretNames(object as ServiceAccount);
      break;
    case 'endpointslices.discovery.k8s.io':
      dropTopology(object as EndpointSlice);
      break;
    case 'daemonsets.apps':
      countTemplate(object as DaemonSet);
      break;
    case 'jobs.batch':
      generateJobSelector(object as Job);
      break;
  }
  if (rt.hasStatus) (object as WithStatus).status = firstStatus(rt, object);
}

/**
 * Prepares a replacement in place. `subresource` is the endpoint (`status`, `resize`, …), or undefined for the object itself. `old` is not
 * changed, but `object` may share parts with it afterwards.
 */
export function prepareForUpdate(
  rt: StrategyResource,
  object: KubeObject,
  old: KubeObject,
  subresource?: string,
): void {
  keepIdentity(object, old);
  if (rt.rules?.prepareForUpdate !== undefined) return rt.rules.prepareForUpdate(object, old, subresource);
  if (subresource === undefined) prepareMainUpdate(rt, object, old);
  else keepToSubresource(rt, subresource, object, old);
  const isReport = subresource === 'status' || subresource === 'approval';
  setGeneration(object, isReport ? old.metadata.generation : nextGeneration(rt, object, old));
  assert((object.metadata.generation ?? 0) >= (old.metadata.generation ?? 0), 'STR-2');
}

function prepareMainUpdate(rt: StrategyResource, object: KubeObject, old: KubeObject): void {
  switch (qualifiedResource(rt)) {
    case 'pods':
      mirrorServiceAccount((object as Pod).spec);
      break;
    case 'namespaces':
      keepNamespaceFinalizers(object as Namespace, old as Namespace);
      break;
    case 'services':
      prepareServiceUpdate(object as Service, old as Service);
      break;
    case 'nodes':
      dropNodeConfig(object as Node, old as Node);
      break;
    case 'serviceaccounts':
      keepSecretNames(object as ServiceAccount);
      break;
    case 'endpointslices.discovery.k8s.io':
      dropTopology(object as EndpointSlice, old as EndpointSlice);
      break;
    case 'daemonsets.apps':
      countTemplate(object as DaemonSet, old as DaemonSet);
      break;
    case 'certificatesigningrequests.certificates.k8s.io':
      // The request itself cannot be changed, because it may have been approved already.
      (object as CertificateSigningRequest).spec = (old as CertificateSigningRequest).spec;
      break;
  }
  if (!rt.hasStatus) return;
  const { status } = old as WithStatus;
  if (status === undefined) delete (object as WithStatus).status;
  else (object as WithStatus).status = status;
}

/** STR-3. Changes of the name, the namespace or the uid are refused elsewhere; see validation. */
function keepIdentity(object: KubeObject, old: KubeObject): void {
  const { metadata } = object;
  metadata.uid = old.metadata.uid;
  metadata.creationTimestamp = old.metadata.creationTimestamp;
  delete metadata.selfLink;
  setOrDelete(metadata, 'deletionTimestamp', old.metadata.deletionTimestamp);
  setOrDelete(metadata, 'deletionGracePeriodSeconds', old.metadata.deletionGracePeriodSeconds);
}

function setGeneration(object: KubeObject, generation: number | undefined): void {
  setOrDelete(object.metadata, 'generation', generation);
}

function setOrDelete<T extends object, K extends keyof T>(target: T, key: K, value: T[K] | undefined): void {
  if (value === undefined) delete target[key];
  else target[key] = value;
}
