import type { Context } from '../context.ts';
import type { Storage } from '../objects/storage.ts';
import type { HealthCheck } from './health.ts';

const ETCD_TIMEOUT_MS = 2000;

/**
 * Maps each startup step to the upstream post-start hooks that it replaces. A hook's health check passes once
 * that step is done.
 */
const HOOKS = {
  /**
   * The upstream hooks that are complete once the watch cache has loaded. This one cache replaces all of
   * upstream's informers, including those for admission. Existing custom resources are also served from then
   * on.
   */
  cache: [
    'start-apiserver-admission-initializer',
    'generic-apiserver-start-informers',
    'storage-readiness',
    'start-apiextensions-informers',
    'crd-informer-synced',
    'start-kube-aggregator-informers',
  ],
  defaultObjects: [
    'start-system-namespaces-controller',
    'priority-and-fairness-config-producer',
    'scheduling/bootstrap-system-priority-classes',
    'start-cluster-authentication-info-controller',
  ],
  kubernetesService: ['bootstrap-controller'],
  localApiServices: ['kube-apiserver-autoregistration'],
  /**
   * The `apiservice-*` checks all refer to one worker, the aggregator. It registers APIServices, checks their
   * availability and fetches their OpenAPI documents.
   */
  workers: [
    'start-service-ip-repair-controllers',
    'start-apiextensions-controllers',
    'apiservice-registration-controller',
    'apiservice-status-local-available-controller',
    'apiservice-status-remote-available-controller',
    'apiservice-openapi-controller',
  ],
  /**
   * Despite its name, this check waits for more than the bootstrap roles. It passes only after the components
   * that run inside the API server's process have started too.
   */
  bootstrap: ['rbac/bootstrap-roles'],
};

export class ServerState {
  /** The startup steps that have completed. */
  readonly done = new Set<keyof typeof HOOKS>();
  isStopping = false;
}

export function healthChecks(
  deps: Context<unknown> & Storage & { readonly state: ServerState },
): HealthCheck[] {
  const { objects, store, log, state } = deps;
  const done: ReadonlySet<string> = state.done;
  const hooks = Object.entries(HOOKS).flatMap(([step, names]) =>
    names.map((name) => ({ name: `poststarthook/${name}`, isOk: () => done.has(step) })),
  );
  const etcd = etcdProbe(deps);
  return [
    { name: 'ping', isOk: () => true },
    { name: 'log', isOk: () => log.isDropping?.() !== true },
    { name: 'etcd', isOk: etcd },
    { name: 'etcd-readiness', isForReadiness: true, isOk: etcd },
    { name: 'informer-sync', isForReadiness: true, isOk: () => objects.cache.isSynced },
    ...hooks,
    { name: 'autoregister-completion', isOk: () => state.done.has('localApiServices') },
    { name: 'kms-providers', isForReadiness: true, isOk: async () => (await store.keysProblem?.()) ?? true },
    { name: 'shutdown', isForReadiness: true, isOk: () => !state.isStopping },
  ];
}

/**
 * Returns a probe that does a linearizable read, which fails without a quorum. Concurrent probes share one
 * read, because anonymous clients can trigger them.
 */
function etcdProbe({ objects, clock }: Context<unknown> & Storage): () => Promise<boolean> {
  let running: Promise<boolean> | undefined;
  return () =>
    (running ??= new Promise<boolean>((resolve) => {
      const timer = clock.setTimer(ETCD_TIMEOUT_MS, () => resolve(false));
      void objects.cache
        .storeRevision()
        .then(
          () => resolve(true),
          () => {
            // Any error fails the check.
            resolve(false);
          },
        )
        .finally(() => timer.cancel());
    }).finally(() => (running = undefined)));
}
