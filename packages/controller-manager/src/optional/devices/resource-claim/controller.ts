/**
 * Resource claim controller — creates the claims for pods' claim templates, and releases devices that are no
 * longer used.
 * Reads: pods, resourceclaims, resourceclaimtemplates (cache).
 * Writes: resourceclaims (and status), pods/status.
 * Invariants
 *   RCL-1  a pod has one claim for each of its templates
 *   RCL-2  devices are only released if the claim is not reserved for a pod that may still run
 */
import {
  isPodTerminal,
  isTerminating,
  objectKey,
  Pod,
  ResourceClaim,
  ResourceClaimTemplate,
} from '@kubelab/api';
import { type ControllerDeps, type ControllerSpec, done } from '@kubelab/client';
import type { CachedPod } from '../../../shared/pods.ts';
import { isPodDone, unusedClaims, type CachedClaim } from './unused-claims.ts';
import { podClaims } from './pod-claims.ts';

const POD = 'pod:';
const CLAIM = 'claim:';

export function resourceClaimController(deps: ControllerDeps): ControllerSpec {
  const pods = deps.informers.of(Pod);
  const claims = deps.informers.of(ResourceClaim);
  const templates = deps.informers.of(ResourceClaimTemplate);
  const { makeClaims, reserve } = podClaims(deps);
  const release = unusedClaims(deps);

  return {
    name: 'resource-claim',
    workers: 2,
    watch(enqueue) {
      const wake = (pod: CachedPod) => {
        if ((pod.spec.resourceClaims ?? []).length > 0) enqueue(POD + objectKey(pod));
        if (isPodDone(pod)) wakeClaims(pod);
      };
      const wakeClaims = ({ metadata: { namespace = '', uid } }: CachedPod) => {
        for (const claim of claims.byNamespace(namespace)) {
          const users = [...(claim.status?.reservedFor ?? []), ...(claim.metadata.ownerReferences ?? [])];
          if (users.some((user) => user.uid === uid)) enqueue(CLAIM + objectKey(claim));
        }
      };
      pods.addHandler({ onAdd: wake, onUpdate: (_old, pod) => wake(pod), onDelete: wakeClaims });
      const wakeClaim = (claim: CachedClaim) => enqueue(CLAIM + objectKey(claim));
      claims.addHandler({
        onAdd: wakeClaim,
        onUpdate: (_old, claim) => wakeClaim(claim),
        // Recreate a pod's generated claim if it was deleted.
        onDelete: ({ metadata }) => {
          const owner = metadata.ownerReferences?.find(({ kind }) => kind === Pod.kind);
          if (owner !== undefined) enqueue(`${POD}${metadata.namespace}/${owner.name}`);
        },
      });
      templates.addHandler({
        onAdd: ({ metadata }) => pods.byNamespace(metadata.namespace ?? '').forEach(wake),
      });
    },
    async reconcile(key) {
      if (key.startsWith(POD)) {
        const pod = pods.get(key.slice(POD.length));
        if (pod === undefined || isTerminating(pod) || isPodTerminal(pod)) return done;
        await makeClaims(pod);
        if (pod.spec.nodeName) await reserve(pod);
      } else {
        const claim = claims.get(key.slice(CLAIM.length));
        if (claim !== undefined) await release(claim);
      }
      return done;
    },
  };
}
