import {
  isControlledBy,
  newControllerRef,
  objectKey,
  Pod,
  type PodResourceClaim,
  ResourceClaim,
  ResourceClaimTemplate,
} from '@kubelab/api';
import type { ControllerDeps } from '@kubelab/client';
import { errorMessage } from '@kubelab/component-base';
import { type Cached, copyOf, refOf } from '../../../shared/objects.ts';
import type { CachedPod } from '../../../shared/pods.ts';
import { ifThere } from '../../../shared/writes.ts';
import type { CachedClaim } from './unused-claims.ts';

const CLAIM_NAME = 'resource.kubernetes.io/pod-claim-name';
/**
 * The maximum length of a `generateName` prefix, as in upstream. It leaves room for the suffix that the API
 * server appends.
 */
const LONGEST_BASE = 57;
/** The maximum number of pods that can share one claim. */
const MOST_CONSUMERS = 256;

/** Returns functions that create a pod's ResourceClaims and reserve them for the pod. */
export function podClaims({ client, informers, events }: ControllerDeps) {
  const claims = informers.of(ResourceClaim);
  const templates = informers.of(ResourceClaimTemplate);
  /** Claims that this controller has created and that are not in the cache yet. */
  const unseen = new Map<string, ResourceClaim>();
  return { makeClaims, reserve };

  /** Creates claims from the pod's templates, and records their names in the pod's status. */
  async function makeClaims(pod: CachedPod): Promise<void> {
    for (const key of unseen.keys()) if (claims.get(key) !== undefined) unseen.delete(key);
    const made = [];
    for (const wanted of pod.spec.resourceClaims ?? []) {
      if (wanted.resourceClaimTemplateName === undefined) continue;
      if ((await recorded(pod, wanted.name)) !== undefined) continue;
      try {
        const claim = existing(pod, wanted.name) ?? (await create(pod, wanted)); // RCL-1
        made.push({ name: wanted.name, resourceClaimName: claim.metadata.name });
      } catch (error) {
        const message = `PodResourceClaim ${wanted.name}: ${errorMessage(error)}`;
        events.event(pod, 'Warning', 'FailedResourceClaimCreation', message);
        throw error;
      }
    }
    if (made.length === 0) return;
    const patch = { metadata: { uid: pod.metadata.uid }, status: { resourceClaimStatuses: made } };
    await ifThere(() => client.patch(Pod, refOf(pod), patch, { type: 'strategic', subresource: 'status' }));
  }

  /** Reserves allocated claims for a pod that bypassed the scheduler, which normally does this. */
  async function reserve(pod: CachedPod): Promise<void> {
    const { name, uid, namespace } = pod.metadata;
    for (const wanted of pod.spec.resourceClaims ?? []) {
      const claim =
        wanted.resourceClaimName === undefined
          ? await recorded(pod, wanted.name)
          : claims.get(`${namespace}/${wanted.resourceClaimName}`);
      const { allocation, reservedFor = [] } = claim?.status ?? {};
      const isReserved = reservedFor.some((consumer) => consumer.uid === uid);
      if (claim === undefined || allocation === undefined || isReserved) continue;
      if (reservedFor.length >= MOST_CONSUMERS) continue;
      const status = { ...claim.status, reservedFor: [...reservedFor, { resource: 'pods', name, uid }] };
      await client.updateStatus(ResourceClaim, { ...claim, status });
    }
  }

  /** Returns the claim recorded in the pod's status, if it still exists and belongs to the pod. */
  async function recorded(pod: CachedPod, wanted: string): Promise<CachedClaim | undefined> {
    const { namespace = '' } = pod.metadata;
    const name = pod.status?.resourceClaimStatuses?.find((one) => one.name === wanted)?.resourceClaimName;
    if (name === undefined) return undefined;
    const claim =
      claims.get(`${namespace}/${name}`) ??
      (await ifThere(() => client.get(ResourceClaim, { namespace, name })));
    return claim !== undefined && isControlledBy(claim, pod) ? claim : undefined;
  }

  /** Finds a claim that an earlier pass created but did not record in the pod's status. */
  function existing(pod: CachedPod, name: string): CachedClaim | undefined {
    return [...claims.byNamespace(pod.metadata.namespace ?? ''), ...unseen.values()].find(
      (claim) => claim.metadata.annotations?.[CLAIM_NAME] === name && isControlledBy(claim, pod),
    );
  }

  async function create(pod: CachedPod, wanted: Cached<PodResourceClaim>): Promise<ResourceClaim> {
    const { namespace = '', name: podName } = pod.metadata;
    const { name, resourceClaimTemplateName: templateName } = wanted;
    const template = templates.get(`${namespace}/${templateName}`);
    if (template === undefined)
      throw new Error(
        `resource claim template "${templateName}": resourceclaimtemplate.resource.k8s.io "${templateName}" not found`,
      );
    const { labels, annotations } = template.spec.metadata ?? {};
    const claim = await client.create(ResourceClaim, {
      metadata: {
        namespace,
        generateName: baseName(podName, name),
        ...(labels === undefined ? {} : { labels: { ...labels } }),
        annotations: { ...annotations, [CLAIM_NAME]: name },
        ownerReferences: [newControllerRef(pod, Pod)],
      },
      spec: copyOf<ResourceClaim['spec']>(template.spec.spec),
    });
    unseen.set(objectKey(claim), claim);
    return claim;
  }
}

/**
 * Returns the `generateName` prefix for a pod's claim. If it is too long, the pod name and the claim name are
 * shortened proportionally so that both stay recognizable.
 */
export function baseName(podName: string, claimName: string): string {
  const whole = `${podName}-${claimName}-`;
  if (whole.length <= LONGEST_BASE) return whole;
  const pod = podName.slice(0, Math.floor((podName.length * LONGEST_BASE) / whole.length));
  const claim = claimName.slice(0, Math.floor((claimName.length * LONGEST_BASE) / whole.length));
  return `${pod}-${claim}`;
}
