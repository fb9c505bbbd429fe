import { type CrossVersionObjectReference, isStatus, parseGroupVersion, type Scale } from '@kubelab/api';
import type { KubeClient } from '@kubelab/client';
import type { Clock } from '@kubelab/component-base';
import { discover, isNotServed, type ServedType } from './discovery.ts';

const DISCOVERY_MAX_AGE_MS = 30_000;
const UPDATE_ATTEMPTS_MAX = 5;

/**
 * Accesses the `scale` subresource of objects of any kind, including kinds that were registered after
 * startup.
 */
export class ScaleClient {
  readonly #client: KubeClient;
  readonly #clock: Clock;
  #known: { readonly types: readonly ServedType[]; readonly atMs: number } | undefined;

  constructor(client: KubeClient, clock: Clock) {
    this.#client = client;
    this.#clock = clock;
  }

  async get(target: CrossVersionObjectReference, namespace: string): Promise<Scale> {
    const ref = { namespace, name: target.name };
    const read = async () =>
      (await this.#client.get(await this.typeOf(target), ref, { subresource: 'scale' })) as Scale;
    try {
      return await read();
    } catch (error) {
      if (!isNotServed(error) || (await this.typeOf(target)).isScalable !== true) throw error;
      // The kind may have moved to another version since the last discovery.
      this.#known = undefined;
      return await read();
    }
  }

  /**
   * Sets the target's replica count. It uses an update instead of a patch, because upstream's RBAC role does
   * not allow patching `scale`. The update is retried on a conflict, which any change to the target's status
   * can cause.
   */
  async setReplicas(target: CrossVersionObjectReference, namespace: string, replicas: number): Promise<void> {
    for (let attempt = 1; ; attempt++) {
      const scale: Scale = { ...(await this.get(target, namespace)), spec: { replicas } };
      // The request uses the target's path, but its body is a Scale.
      const type = { ...(await this.typeOf(target)), apiVersion: 'autoscaling/v1', kind: 'Scale' };
      try {
        await this.#client.update(type, scale, { subresource: 'scale' });
        return;
      } catch (error) {
        if (!isStatus(error, 'Conflict') || attempt === UPDATE_ATTEMPTS_MAX) throw error;
      }
    }
  }

  /**
   * Resolves the target's kind to an API resource, preferring a version that has the `scale` subresource.
   * Throws if the API server does not serve the kind.
   */
  async typeOf({ apiVersion = 'v1', kind }: CrossVersionObjectReference): Promise<ServedType> {
    const { group } = parseGroupVersion(apiVersion);
    const find = () => {
      const versions = this.#known?.types.filter((type) => type.group === group && type.kind === kind) ?? [];
      return versions.find(({ isScalable }) => isScalable) ?? versions[0];
    };
    const isOld =
      this.#known === undefined || this.#clock.monotonic() - this.#known.atMs > DISCOVERY_MAX_AGE_MS;
    if (find()?.isScalable !== true && isOld)
      this.#known = { types: (await discover(this.#client)).allVersions, atMs: this.#clock.monotonic() };
    const type = find();
    if (type === undefined) throw new Error(`no matches for kind "${kind}" in group "${group}"`);
    return type;
  }
}
