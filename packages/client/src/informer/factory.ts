import { setMaxListeners } from 'node:events';
import type { KubeObject, ResourceType } from '@kubelab/api';
import { abortReason } from '@kubelab/component-base';
import type { Informer, InformerFactory, KubeClient, ListOptions, RuntimeDeps } from '../types.ts';
import { CachedInformer } from './informer.ts';

type AnyInformer = Pick<CachedInformer<KubeObject>, 'run' | 'whenSynced'>;

/**
 * Creates a factory of shared informers. All callers share one list, watch and cache for each resource and
 * filter. With `optionalGroups`, a resource that the server does not serve is treated as empty and does not
 * block `waitForSync`. That option does not apply to the core group.
 */
export function createInformerFactory(
  client: KubeClient,
  deps: RuntimeDeps,
  { optionalGroups = false }: { readonly optionalGroups?: boolean } = {},
): InformerFactory {
  const informers = new Map<string, AnyInformer>();
  const unstarted: AnyInformer[] = [];

  return {
    of: (type) => shared(type, {}),
    filtered: (type, scope) => shared(type, scope),
    start(signal) {
      // Disable the listener limit, because each watch adds a listener to this signal.
      setMaxListeners(0, signal);
      for (const informer of unstarted.splice(0)) void informer.run(signal);
    },
    async waitForSync(signal) {
      await Promise.all([...informers.values()].map((informer) => synced(informer, signal)));
    },
  };

  function shared<T extends KubeObject>(type: ResourceType<T>, scope: ListOptions): Informer<T> {
    const { namespace, labelSelector, fieldSelector } = scope;
    const key = JSON.stringify([type.apiVersion, type.resource, namespace, labelSelector, fieldSelector]);
    let informer = informers.get(key);
    if (informer === undefined) {
      informer = new CachedInformer<T>(client, type, {
        ...deps,
        isOptional: optionalGroups && type.group !== '',
        scope: { namespace, labelSelector, fieldSelector },
      });
      informers.set(key, informer);
      unstarted.push(informer);
    }
    // The cast is safe, because the key includes the resource, and each resource has one type.
    return informer as CachedInformer<T>;
  }
}

function synced(informer: AnyInformer, signal: AbortSignal | undefined): Promise<void> {
  return new Promise((resolve, reject) => {
    const onAbort = () => signal !== undefined && reject(abortReason(signal));
    if (signal?.aborted) return void onAbort();
    signal?.addEventListener('abort', onAbort, { once: true });
    informer.whenSynced(() => {
      signal?.removeEventListener('abort', onAbort);
      resolve();
    });
  });
}
