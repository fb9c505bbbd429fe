import {
  claimNamesOf,
  configMapsOf,
  parseFieldSelector,
  PersistentVolume,
  Pod,
  PodCertificateRequest,
  qualifiedResource,
  ResourceSlice,
  secretsOf,
  VolumeAttachment,
} from '@kubelab/api';
import { attempt } from '@kubelab/component-base';
import type { AccessRequest, Authorizer, Decision, ListedRules } from '../contracts/authorizer.ts';
import { nodeOf, type User } from '../core/user.ts';
import type { Lookup } from '../objects/lookup.ts';
import { BY_NODE } from '../objects/selection.ts';
import { NODE_RULES } from './policy/node-rules.ts';
import { ruleAllows } from './rules.ts';

/**
 * The permissions of kubelets (upstream: `plugin/pkg/auth/authorizer/node`): a fixed list of rules,
 * restricted to objects that belong to the kubelet's node.
 * Invariants
 *   KUBELET-2  a kubelet reads a secret, config map, claim or token only when a pod bound to its node refers
 *              to it, and it reads only its own node's pods
 */
export class NodeAuthorizer implements Authorizer {
  readonly #lookup: Lookup;

  constructor(lookup: Lookup) {
    this.#lookup = lookup;
  }

  authorize(request: AccessRequest): Decision {
    const node = nodeOf(request.user);
    if (node === undefined) return { allowed: false, reason: '' };
    if (!request.isResource) return byRules(request);
    const { subresource } = request;
    switch (qualifiedResource(request)) {
      case 'secrets':
      case 'configmaps':
        return this.#related(request, node, ['get', 'list', 'watch']);
      case 'volumeattachments.storage.k8s.io':
        return this.#attachment(request, node);
      case 'persistentvolumeclaims':
        return subresource === 'status'
          ? this.#related(request, node, ['update', 'patch'])
          : this.#related(request, node, ['get']);
      case 'persistentvolumes':
      case 'resourceclaims.resource.k8s.io':
        return this.#related(request, node, ['get']);
      case 'serviceaccounts':
        return this.#related(request, node, subresource === 'token' ? ['create'] : ['get']);
      case 'leases.coordination.k8s.io':
        return ownLease(request, node);
      case 'csinodes.storage.k8s.io':
        return ownObject(request, node, ['get', 'create', 'update', 'patch', 'delete']);
      case 'resourceslices.resource.k8s.io':
        return this.#resourceSlices(request, node);
      case 'podcertificaterequests.certificates.k8s.io':
        return this.#certificateRequests(request, node);
      case 'pods':
        return this.#pods(request, node);
      default:
        return byRules(request);
    }
  }

  /**
   * Always returns an empty list of rules. If the user is a kubelet, the list is marked as incomplete,
   * because a kubelet's permissions depend on the pods on its node.
   */
  listRules(user: User): ListedRules {
    const isNode = nodeOf(user) !== undefined;
    return { rules: [], ...(isNode && { problem: 'node authorizer does not support user rule resolution' }) };
  }

  #related(request: AccessRequest, node: string, verbs: readonly string[]): Decision {
    const { verb, name, namespace, resource } = request;
    if (!verbs.includes(verb)) return refused(`can only ${verbs.join(', ')} resources of this type`);
    if (request.subresource !== '' && request.subresource !== 'token' && request.subresource !== 'status') {
      return refused('cannot read subresource');
    }
    if (name === '') return refused(`can only ${verb} individual resources of this type`);
    const pods = this.#podsOn(node);
    const isMounted = ({ spec }: PersistentVolume) =>
      pods.some(
        (pod) =>
          pod.metadata.namespace === spec?.claimRef?.namespace &&
          claimNamesOf(pod).includes(spec?.claimRef?.name ?? ''),
      );
    if (resource === 'persistentvolumes') {
      const volume = this.#lookup.get(PersistentVolume, name);
      return allowedIfRelated(volume !== undefined && isMounted(volume), node);
    }
    const isOfVolume = (volume: PersistentVolume) =>
      mountSecretsOf(volume).includes(`${namespace}/${name}`) && isMounted(volume);
    const isRelated =
      pods.some((pod) => pod.metadata.namespace === namespace && this.#refersTo(pod, resource, name)) ||
      (resource === 'secrets' && this.#lookup.list(PersistentVolume).some(isOfVolume));
    return allowedIfRelated(isRelated, node);
  }

  #podsOn(node: string): Pod[] {
    return this.#lookup
      .cache(Pod)
      .byIndex(BY_NODE, node)
      .map((entry) => entry.object as Pod);
  }

  #refersTo(pod: Pod, resource: string, name: string): boolean {
    switch (resource) {
      case 'secrets':
        return secretsOf(pod).has(name);
      case 'configmaps':
        return configMapsOf(pod).has(name);
      case 'persistentvolumeclaims':
        return claimNamesOf(pod).includes(name);
      case 'resourceclaims':
        return resourceClaimsOf(pod).has(name);
      case 'serviceaccounts':
        return (pod.spec.serviceAccountName ?? '') === name;
      default:
        return false;
    }
  }

  /** A kubelet may read its own node's VolumeAttachments, and find out that one does not exist yet. */
  #attachment(request: AccessRequest, node: string): Decision {
    const attachment = this.#lookup.get(VolumeAttachment, request.name);
    return attachment === undefined || attachment.spec.nodeName === node
      ? byRules(request)
      : allowedIfRelated(false, node);
  }

  /**
   * A kubelet may access its own node's ResourceSlices. A create request has no name in its path, so
   * NodeRestriction checks the body.
   */
  #resourceSlices({ verb, name, subresource, selector }: AccessRequest, node: string): Decision {
    if (subresource !== '') return refused('cannot access subresources of this type');
    if (verb === 'create') return allowed;
    if (verb === 'list' || verb === 'watch' || verb === 'deletecollection') {
      return selectsNode(selector, node)
        ? allowed
        : refused('can only list/watch/deletecollection resourceslices with nodeName field selector');
    }
    return allowedIfRelated(this.#lookup.get(ResourceSlice, name)?.spec.nodeName === node, node);
  }

  /**
   * A kubelet may only read the pods on its node. Writes are restricted by the NodeRestriction admission
   * plugin, which can inspect the object.
   */
  #pods(request: AccessRequest, node: string): Decision {
    const { verb, name, namespace, subresource } = request;
    if (verb === 'list' || verb === 'watch') {
      if (selectsNode(request.selector, node)) return allowed;
      if (name === '') return refused(`can only list/watch pods with spec.nodeName field selector`);
    }
    if ((verb === 'get' || verb === 'list' || verb === 'watch') && subresource === '') {
      return allowedIfRelated(this.#lookup.get(Pod, `${namespace}/${name}`)?.spec.nodeName === node, node);
    }
    return byRules(request);
  }

  /**
   * A kubelet may only read the PodCertificateRequests of its node. NodeRestriction checks the body of a
   * create request.
   */
  #certificateRequests(request: AccessRequest, node: string): Decision {
    const { verb, name, namespace, subresource, selector } = request;
    if (subresource !== '')
      return refused('nodes may not access the status subresource of PodCertificateRequests');
    if (verb === 'create') return allowed;
    if (verb === 'get') {
      const found = this.#lookup.get(PodCertificateRequest, `${namespace}/${name}`);
      return allowedIfRelated(found?.spec.nodeName === node, node);
    }
    if (verb !== 'list' && verb !== 'watch') return refused(`nodes may not ${verb} podcertificaterequests`);
    return selectsNode(selector, node)
      ? allowed
      : refused('can only list/watch podcertificaterequests with nodeName field selector');
  }
}

const allowed: Decision = { allowed: true, reason: '' };

function refused(reason: string): Decision {
  return { allowed: false, reason };
}

function allowedIfRelated(isRelated: boolean, node: string): Decision {
  return isRelated ? allowed : refused(`no relationship found between node '${node}' and this object`);
}

function byRules(request: AccessRequest): Decision {
  return NODE_RULES.some((rule) => ruleAllows(rule, request)) ? allowed : refused('');
}

function ownLease(request: AccessRequest, node: string): Decision {
  if (request.namespace !== 'kube-node-lease')
    return refused('can only access leases in the "kube-node-lease" system namespace');
  return ownObject(request, node, ['get', 'create', 'update', 'patch', 'delete']);
}

/**
 * Allows access only to the object that has the same name as the node. Create requests are allowed here,
 * because their path contains no name. The NodeRestriction admission plugin checks the name in their body.
 */
function ownObject(
  { verb, name, subresource }: AccessRequest,
  node: string,
  verbs: readonly string[],
): Decision {
  if (!verbs.includes(verb)) return refused(`can only ${verbs.join(', ')} an object of this type`);
  if (subresource !== '') return refused('cannot access subresources of this type');
  if (verb !== 'create' && name !== node)
    return refused('can only access the object with the same name as the requesting node');
  return allowed;
}

function selectsNode(selector: string | undefined, node: string): boolean {
  if (selector === undefined || selector === '') return false;
  // Ignore parse errors here, because a later step rejects an invalid selector with a proper message.
  return attempt(() => parseFieldSelector(selector).exact('spec.nodeName')) === node;
}

/** Returns the names of the ResourceClaims that the pod references or that were generated for it. */
function resourceClaimsOf({ spec, status }: Pod): Set<string | undefined> {
  const claims = [...(spec.resourceClaims ?? []), ...(status?.resourceClaimStatuses ?? [])];
  const extended = status?.extendedResourceClaimStatus?.resourceClaimName;
  return new Set([...claims.map(({ resourceClaimName }) => resourceClaimName), extended]);
}

/**
 * Returns the Secrets, as `namespace/name`, that a kubelet needs to mount a PersistentVolume. Those of the
 * CSI controller are left out.
 */
function mountSecretsOf({ spec }: PersistentVolume): string[] {
  const { csi, azureFile, claimRef } = spec;
  const references: (
    | { readonly name?: string | undefined; readonly namespace?: string | undefined }
    | undefined
  )[] = [
    csi?.nodeStageSecretRef,
    csi?.nodePublishSecretRef,
    csi?.nodeExpandSecretRef,
    azureFile && { name: azureFile.secretName, namespace: azureFile.secretNamespace },
    ...[spec.cephfs, spec.cinder, spec.flexVolume, spec.iscsi, spec.rbd, spec.scaleIO, spec.storageos].map(
      (source) => source?.secretRef,
    ),
  ];
  return references.flatMap((one) =>
    one?.name ? `${one.namespace || claimRef?.namespace}/${one.name}` : [],
  );
}
