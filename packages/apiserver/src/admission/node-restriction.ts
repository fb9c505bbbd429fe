import {
  apiReferenceOf,
  errors,
  isMirrorPod,
  type KubeObject,
  Node,
  type PersistentVolumeClaim,
  Pod,
  qualifiedResource,
  type ResourceSlice,
  semanticEqual,
  type TokenRequest,
} from '@kubelab/api';
import type { FeatureGates } from '@kubelab/component-base/feature-gates';
import { type AdmissionPlugin, type Attributes, refused } from '../contracts/admission.ts';
import { nodeOf } from '../core/user.ts';
import type { Lookup } from '../objects/lookup.ts';
import { nodeCertificateRequest, type NodeDeps, podCertificateRequest } from './node-certificates.ts';
import { checkTokenAudience } from './node-token-audience.ts';

export interface NodeRestrictionDeps extends NodeDeps {
  readonly features: FeatureGates;
}

/**
 * Restricts what a kubelet may write, depending on the object (upstream:
 * `plugin/pkg/admission/noderestriction`).
 * Invariants
 *   KUBELET-1  a kubelet only writes its own Node, Lease and pods; it cannot change taints or protected
 *              labels, and can only request tokens for pods on its node
 */
export function nodeRestriction(deps: NodeRestrictionDeps): AdmissionPlugin {
  const { lookup, features } = deps;
  return {
    name: 'NodeRestriction',
    async admit(attributes) {
      const node = nodeOf(attributes.user);
      if (node === undefined) return;
      switch (qualifiedResource(attributes.resource)) {
        case 'pods':
          return pods(attributes, node, lookup);
        case 'nodes':
          return nodes(attributes, node);
        case 'persistentvolumeclaims':
          return claimStatus(attributes, node);
        case 'serviceaccounts':
          return attributes.subresource === 'token' ? token(attributes, node, deps) : undefined;
        case 'leases.coordination.k8s.io':
          return sameName(attributes, node, 'kube-node-lease');
        case 'csinodes.storage.k8s.io':
          return sameName(attributes, node);
        case 'resourceslices.resource.k8s.io':
          return resourceSlice(attributes, node);
        case 'podcertificaterequests.certificates.k8s.io':
          return podCertificateRequest(attributes, node, deps);
        case 'certificatesigningrequests.certificates.k8s.io':
          if (features.enabled('AllowInsecureKubeletCertificateSigningRequests')) return;
          return nodeCertificateRequest(attributes, node);
      }
    },
  };
}

async function pods(attributes: Attributes, node: string, lookup: Lookup): Promise<void> {
  const { operation, subresource, namespace, name } = attributes;
  switch (subresource) {
    case '':
      if (operation === 'CREATE') return mirrorPod(attributes, node, lookup);
      if (operation === 'DELETE')
        return ownPod(attributes, node, attributes.old as Pod | undefined, 'delete pods');
      throw refused(
        attributes,
        `unexpected operation "${operation}", node "${node}" can only create and delete mirror pods`,
      );
    case 'status':
      return podStatus(attributes, node);
    case 'eviction': {
      const pod = await lookup.fresh(Pod, `${namespace}/${name}`);
      if (pod === undefined) throw errors.notFound(Pod, name);
      return ownPod(attributes, node, pod, 'evict pods');
    }
    default:
      throw refused(
        attributes,
        `unexpected pod subresource "${subresource}", only 'status' and 'eviction' are allowed`,
      );
  }
}

/** A kubelet may only create mirror pods, which represent its static pods. */
async function mirrorPod(attributes: Attributes, node: string, lookup: Lookup): Promise<void> {
  const pod = attributes.object as Pod;
  if (!isMirrorPod(pod)) {
    throw refused(
      attributes,
      `pod does not have "kubernetes.io/config.mirror" annotation, node "${node}" can only create mirror pods`,
    );
  }
  const refuse = (why: string) => refused(attributes, `node "${node}" can only create pods with ${why}`);
  if (pod.spec.nodeName !== node) throw refuse('spec.nodeName set to itself');
  const [owner, ...others] = pod.metadata.ownerReferences ?? [];
  if (others.length > 0) throw refuse('a single owner reference set to itself');
  if (owner?.apiVersion !== 'v1' || owner.kind !== 'Node' || owner.name !== node)
    throw refuse('an owner reference set to itself');
  if (owner.controller !== true) throw refuse('a controller owner reference set to itself');
  if (owner.blockOwnerDeletion === true)
    throw refused(attributes, `node "${node}" must not set blockOwnerDeletion on an owner reference`);
  const own = await lookup.fresh(Node, node, ({ metadata }) => metadata.uid === owner.uid);
  if (own === undefined) {
    const known = lookup.get(Node, node);
    if (known === undefined) throw errors.notFound(Node, node);
    throw refused(attributes, `node ${node} UID mismatch: expected ${owner.uid} got ${known.metadata.uid}`);
  }
  const reference = apiReferenceOf(pod);
  if (reference !== undefined)
    throw refused(attributes, `node "${node}" can not create pods that reference ${reference}`);
}

/**
 * The kubelet may write the status, except for the fields that the ResourceClaim controller and the scheduler
 * own.
 */
function podStatus(attributes: Attributes, node: string): void {
  const old = attributes.old as Pod | undefined;
  const pod = attributes.object as Pod | undefined;
  ownPod(attributes, node, old, 'update pod status for pods');
  const cannot = (what: string) => refused(attributes, `node "${node}" cannot update ${what}`);
  if (!semanticEqual(pod?.metadata.labels ?? {}, old?.metadata.labels ?? {}))
    throw cannot('labels through pod status');
  const [now, before] = [pod?.status, old?.status];
  if (!semanticEqual(now?.resourceClaimStatuses ?? [], before?.resourceClaimStatuses ?? []))
    throw cannot('resource claim statues');
  if (!semanticEqual(now?.extendedResourceClaimStatus, before?.extendedResourceClaimStatus))
    throw cannot('extended resource claim status');
}

function ownPod(attributes: Attributes, node: string, pod: Pod | undefined, action: string): void {
  if (pod?.spec.nodeName === node) return;
  // If the pod does not exist, do not reject the request here. That error is reported elsewhere.
  if (pod === undefined && attributes.operation !== 'CREATE') return;
  throw refused(attributes, `node "${node}" can only ${action} with spec.nodeName set to itself`);
}

function nodes(attributes: Attributes, node: string): void {
  const { operation, name, subresource } = attributes;
  const object = attributes.object as Node | undefined;
  const old = attributes.old as Node | undefined;
  if (name !== node) throw refused(attributes, `node "${node}" is not allowed to modify node "${name}"`);
  if (operation === 'DELETE') throw refused(attributes, `node "${node}" is not allowed to delete itself`);
  if (object === undefined || operation === 'CONNECT') return;
  if (operation === 'CREATE') {
    const labels = forbiddenNodeLabels(Object.keys(object.metadata.labels ?? {}));
    if (labels.length > 0)
      throw refused(
        attributes,
        `node "${node}" is not allowed to set the following labels: ${labels.join(', ')}`,
      );
    return;
  }
  if (
    (object.metadata.ownerReferences ?? []).length > 0 &&
    !semanticEqual(object.metadata.ownerReferences, old?.metadata.ownerReferences)
  ) {
    throw refused(attributes, `node "${node}" is not allowed to update its ownerReferences`);
  }
  if (subresource === '' && !semanticEqual(object.spec?.taints ?? [], old?.spec?.taints ?? [])) {
    throw refused(attributes, `node "${node}" is not allowed to modify taints`);
  }
  const changed = forbiddenNodeLabels(changedLabels(object, old));
  if (changed.length > 0) throw refused(attributes, `is not allowed to modify labels: ${changed.join(', ')}`);
}

function changedLabels(object: KubeObject, old: KubeObject | undefined): string[] {
  const now = object.metadata.labels ?? {};
  const before = old?.metadata.labels ?? {};
  return [...new Set([...Object.keys(now), ...Object.keys(before)])].filter(
    (key) => now[key] !== before[key],
  );
}

async function token(attributes: Attributes, node: string, deps: NodeRestrictionDeps): Promise<void> {
  const { lookup, features } = deps;
  const request = attributes.object as Partial<TokenRequest> | undefined;
  const ref = request?.spec?.boundObjectRef;
  if (ref?.kind !== 'Pod' || ref.apiVersion !== 'v1' || !ref.name) {
    throw refused(attributes, `node requested token not bound to a pod`);
  }
  if (!ref.uid) throw refused(attributes, `node requested token with a pod binding without a uid`);
  const key = `${attributes.namespace}/${ref.name}`;
  const pod = await lookup.fresh(Pod, key, (found) => found.metadata.uid === ref.uid);
  if (pod === undefined) {
    if (lookup.get(Pod, key) === undefined) throw errors.notFound(Pod, ref.name);
    const why = `the UID in the bound object reference (${ref.uid}) does not match the UID in record`;
    throw refused(attributes, `${why}. The object might have been deleted and then recreated`);
  }
  if (pod.spec.nodeName !== node)
    throw refused(attributes, `node requested token bound to a pod scheduled on a different node`);
  if (features.enabled('ServiceAccountNodeAudienceRestriction')) {
    await checkTokenAudience(attributes, pod, request?.spec?.audiences ?? [], deps);
  }
}

/** A kubelet may only change the status fields that are used for volume expansion. */
function claimStatus(attributes: Attributes, node: string): void {
  if (attributes.subresource !== 'status') throw refused(attributes, 'may only update PVC status');
  if (attributes.operation !== 'UPDATE')
    throw refused(attributes, `unexpected operation "${attributes.operation}"`);
  const [now, before] = [attributes.object, attributes.old].map((claim) =>
    withoutGrowth(claim as PersistentVolumeClaim),
  );
  if (semanticEqual(now, before)) return;
  throw refused(
    attributes,
    `node "${node}" is not allowed to update fields other than status.quantity and status.conditions`,
  );
}

const GROWTH: ReadonlySet<string> = new Set([
  'capacity',
  'conditions',
  'allocatedResources',
  'allocatedResourceStatuses',
]);

function withoutGrowth({ metadata, spec, status = {} }: PersistentVolumeClaim): object {
  const { resourceVersion: _, managedFields: __, ...rest } = metadata;
  const others = Object.entries(status).filter(([field]) => !GROWTH.has(field));
  return { metadata: rest, spec, status: Object.fromEntries(others) };
}

function resourceSlice(attributes: Attributes, node: string): void {
  const { operation, object, old } = attributes;
  if (operation !== 'CREATE' && operation !== 'DELETE') return;
  const slice = (operation === 'CREATE' ? object : old) as ResourceSlice | undefined;
  if (slice?.spec.nodeName === node) return;
  const verb = operation.toLowerCase();
  throw refused(attributes, `can only ${verb} ResourceSlice with the same NodeName as the requesting node`);
}

/** Throws unless the requested object has the same name as the kubelet's node. */
function sameName(attributes: Attributes, node: string, namespace?: string): void {
  if (namespace !== undefined && attributes.namespace !== namespace) {
    throw refused(attributes, `can only access leases in the "${namespace}" system namespace`);
  }
  if (attributes.name !== node)
    throw refused(attributes, `can only access the object with the same name as the requesting node`);
}

/** Labels in Kubernetes' own domains that a kubelet may set on its node. */
const ALLOWED_LABELS = new Set([
  'kubernetes.io/hostname',
  'kubernetes.io/os',
  'kubernetes.io/arch',
  'beta.kubernetes.io/os',
  'beta.kubernetes.io/arch',
  'beta.kubernetes.io/instance-type',
  'node.kubernetes.io/instance-type',
  'failure-domain.beta.kubernetes.io/region',
  'failure-domain.beta.kubernetes.io/zone',
  'failure-domain.kubernetes.io/region',
  'failure-domain.kubernetes.io/zone',
  'topology.kubernetes.io/region',
  'topology.kubernetes.io/zone',
]);
const ALLOWED_LABEL_DOMAINS = ['kubelet.kubernetes.io', 'node.kubernetes.io'];
const OWN_DOMAINS = ['kubernetes.io', 'k8s.io'];

/**
 * Returns the labels that a kubelet may not set, because a compromised node could use them to attract pods of
 * other tenants.
 */
function forbiddenNodeLabels(keys: readonly string[]): string[] {
  return keys.filter((key) => !ALLOWED_LABELS.has(key) && isProtected(domainOf(key))).toSorted();
}

function isProtected(domain: string): boolean {
  if (ALLOWED_LABEL_DOMAINS.some((allowed) => isWithin(domain, allowed))) return false;
  return OWN_DOMAINS.some((own) => isWithin(domain, own));
}

function domainOf(key: string): string {
  const slash = key.indexOf('/');
  return slash < 0 ? '' : key.slice(0, slash);
}

function isWithin(domain: string, parent: string): boolean {
  return domain === parent || domain.endsWith(`.${parent}`);
}
