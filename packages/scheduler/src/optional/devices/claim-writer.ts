import {
  EXTENDED_RESOURCE_CLAIM_ANNOTATION,
  type AllocationResult,
  type DeepReadonly,
  isStatus,
  ResourceClaim,
} from '@kubelab/api';
import type { KubeClient } from '@kubelab/client';
import { type Clock, rfc3339 } from '@kubelab/component-base';
import type { AnyPod } from '../../core/pod-info.ts';
import type { AnyClaim } from './core/types.ts';
import type { ClaimCache } from './claim-cache.ts';

const FINALIZER = 'resource.kubernetes.io/delete-protection';
const ATTEMPTS_MAX = 5;

interface Deps {
  readonly client: KubeClient;
  readonly cache: ClaimCache;
  readonly clock: Clock;
}

export function isReservedFor({ status }: AnyClaim, { metadata }: AnyPod): boolean {
  return status?.reservedFor?.some(({ uid }) => uid === metadata.uid) === true;
}

/** Reports whether the scheduler created this claim for the pod's extended resources. */
export function isExtendedClaimOf({ metadata }: AnyClaim, pod: AnyPod): boolean {
  return (
    metadata.annotations?.[EXTENDED_RESOURCE_CLAIM_ANNOTATION] === 'true' &&
    metadata.ownerReferences?.some(({ uid }) => uid === pod.metadata.uid) === true
  );
}

/** Writes the scheduler's decisions to claims. On a conflict, it reads the claim again and retries. */
export class ClaimWriter {
  readonly #deps: Deps;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** Stores the allocation, if there is a new one, and reserves the claim for the pod. */
  async bind(
    claim: AnyClaim,
    pod: AnyPod,
    allocation: DeepReadonly<AllocationResult> | undefined,
  ): Promise<void> {
    const { client, clock } = this.#deps;
    const { name, uid } = pod.metadata;
    await this.#retried(claim, async (latest) => {
      if (latest.metadata.deletionTimestamp !== undefined)
        throw new Error(`claim ${latest.metadata.name} got deleted in the meantime`);
      const old = latest.status?.allocation;
      if (allocation !== undefined && old !== undefined)
        throw new Error(`claim ${latest.metadata.name} got allocated elsewhere in the meantime`);
      const current = allocation === undefined ? latest : await this.#protect(latest);
      const wanted = allocation ?? old;
      if (wanted === undefined)
        throw new Error(`claim ${latest.metadata.name} got deallocated elsewhere in the meantime`);
      const status = {
        ...current.status,
        allocation: { allocationTimestamp: rfc3339(clock.now()), ...wanted },
        reservedFor: [...(current.status?.reservedFor ?? []), { resource: 'pods', name, uid }],
      };
      return client.updateStatus(ResourceClaim, { ...current, status });
    });
  }

  /** Adds the finalizer that prevents a claim from being deleted while its devices are in use. */
  async #protect(claim: AnyClaim): Promise<AnyClaim> {
    const { finalizers = [] } = claim.metadata;
    if (finalizers.includes(FINALIZER)) return claim;
    const metadata = { ...claim.metadata, finalizers: [...finalizers, FINALIZER] };
    return this.#deps.client.update(ResourceClaim, { ...claim, metadata });
  }

  /** Releases the claim's devices. */
  async deallocate(claim: AnyClaim): Promise<void> {
    await this.#retried(claim, (latest) => {
      const { allocation: _, reservedFor: __, devices: ___, ...status } = latest.status ?? {};
      return this.#deps.client.updateStatus(ResourceClaim, { ...latest, status });
    });
  }

  async unreserve(claim: AnyClaim, pod: AnyPod): Promise<void> {
    const { uid, namespace = '', name } = claim.metadata;
    const reservedFor = [{ $patch: 'delete', uid: pod.metadata.uid }];
    const patch = { metadata: { uid }, status: { reservedFor } };
    const options = { type: 'strategic', subresource: 'status' } as const;
    const written = await this.#deps.client.patch(ResourceClaim, { namespace, name }, patch, options);
    this.#deps.cache.wrote(written);
  }

  /**
   * Creates the claim that backs the pod's extended resource requests. The pod's spec does not refer to it.
   */
  async createExtended(claim: Pick<AnyClaim, 'spec'>, { metadata }: AnyPod): Promise<AnyClaim> {
    const { name, uid, namespace = '' } = metadata;
    const owner = { apiVersion: 'v1', kind: 'Pod', name, uid, controller: true };
    const created = await this.#deps.client.create(ResourceClaim, {
      metadata: {
        namespace,
        generateName: `${name}-extended-resources-`,
        annotations: { [EXTENDED_RESOURCE_CLAIM_ANNOTATION]: 'true' },
        ownerReferences: [owner],
      },
      spec: claim.spec as ResourceClaim['spec'],
    });
    this.#deps.cache.wrote(created);
    return created;
  }

  async delete(claim: AnyClaim): Promise<void> {
    const { client } = this.#deps;
    const { namespace = '', name } = claim.metadata;
    try {
      await this.#retried(claim, (latest) => {
        const finalizers = (latest.metadata.finalizers ?? []).filter((each) => each !== FINALIZER);
        const metadata = { ...latest.metadata, finalizers };
        return client.update(ResourceClaim, { ...latest, metadata });
      });
      await client.delete(ResourceClaim, { namespace, name });
    } catch (error) {
      if (!isStatus(error, 'NotFound')) throw error;
    }
  }

  async #retried(claim: AnyClaim, write: (latest: AnyClaim) => Promise<AnyClaim>): Promise<void> {
    const { client, cache } = this.#deps;
    const { namespace = '', name } = claim.metadata;
    let latest = claim;
    for (let attempt = 1; ; attempt++) {
      try {
        cache.wrote(await write(latest));
        return;
      } catch (error) {
        if (attempt === ATTEMPTS_MAX || !isStatus(error, 'Conflict')) throw error;
        latest = await client.get(ResourceClaim, { namespace, name });
      }
    }
  }
}
