import {
  Lease,
  type KubeObject,
  type NewObject,
  type ResourceType,
  isPodReady,
  Pod,
  StatefulSet,
  Job,
} from '@kubelab/api';
import { must } from '@kubelab/component-base';
import { require } from '../../checks/violation.ts';
import { NAMESPACE, storage, template } from '../manifests.ts';
import type { State } from '../state.ts';
import type { User } from '../user.ts';
import type { Caller } from '../world/api-connection.ts';
import type { Cluster } from '../world/cluster.ts';
import type { World } from '../world/world.ts';

/** Scripts by name. Each opens a window that random faults rarely hit, and acts inside it. */
export type Races = Record<string, (stage: ReturnType<typeof stageOf>) => Promise<unknown>>;

/** A race continues after this time even if what it waits for has not happened. */
const PATIENCE_MS = 30_000;

export const MANAGER = 'kube-controller-manager';
export const SCHEDULER = 'kube-scheduler';
export const FINALIZER = 'example.test/hold';

export function stageOf(world: World, cluster: Cluster, state: State, user: User) {
  const waiting = new Set<() => void>();
  state.on('any', () => waiting.forEach((check) => check()));
  const refOf = (type: ResourceType, name: string) => ({
    name,
    namespace: type.namespaced ? NAMESPACE : undefined,
  });
  const leader = (lease = MANAGER) =>
    must(cluster.processes.find(({ name }) => name === state.named(Lease, lease)?.spec.holderIdentity));
  const pods = (app: string) => state.all(Pod).filter(({ metadata }) => metadata.labels?.['app'] === app);
  const ready = (app: string) =>
    pods(app).filter((pod) => isPodReady(pod) && !pod.metadata.deletionTimestamp);

  /** Resolves at the commit that makes `isTrue` true, before any component has learned of that commit. */
  async function until(isTrue: () => unknown, ms = PATIENCE_MS): Promise<boolean> {
    const { promise, resolve } = Promise.withResolvers<boolean>();
    const check = () => void (isTrue() && resolve(true));
    const timer = world.run.clock.setTimer(ms, () => resolve(false));
    waiting.add(check);
    check();
    const isMet = await promise;
    waiting.delete(check);
    timer.cancel();
    if (!isMet) world.note('RACE', `did not see ${String(isTrue)}`, true);
    return isMet;
  }

  /** Holds the next request whose `sender verb path` matches, until `meanwhile` has finished. */
  async function hold(pattern: RegExp, meanwhile: (caller: Caller) => unknown): Promise<void> {
    let held: Promise<unknown> | undefined;
    const intercept = (caller: Caller) => {
      const text = `${caller.controller ?? caller.client} ${caller.request.verb} ${caller.request.path}`;
      if (held !== undefined || !pattern.test(text)) return undefined;
      world.note('FAULT', `holds ${text}`);
      held = (async () => meanwhile(caller))().catch(world.fail);
      waiting.forEach((check) => check());
      return held;
    };
    cluster.api.interceptors.add(intercept);
    await until(() => held);
    cluster.api.interceptors.delete(intercept);
    await held;
  }

  function create(
    type: ResourceType,
    name: string,
    fields: { metadata?: object; [field: string]: unknown } = {},
  ) {
    const object = {
      ...fields,
      metadata: { ...refOf(type, name), ...fields.metadata },
    } as NewObject<KubeObject>;
    return user.send(`create ${type.kind}`, name, (client) => client.create(type, object));
  }

  /** Creates a workload whose pods have its name as their `app` label. */
  const deploy = (type: ResourceType, name: string, spec = {}, container = {}) =>
    create(type, name, {
      spec: { selector: { matchLabels: { app: name } }, template: template(name, {}, container), ...spec },
    });

  const jobSpec = (seconds: number, spec = {}) => {
    const pod = template('task', { 'run-seconds': String(seconds) });
    return { completions: 1, template: { ...pod, spec: { ...pod.spec, restartPolicy: 'Never' } }, ...spec };
  };

  return {
    world,
    cluster,
    state,
    user,
    leader,
    pods,
    ready,
    until,
    hold,
    create,
    deploy,
    jobSpec,
    sleep: (ms: number) => world.sleep(ms),
    get: <T extends KubeObject>(type: ResourceType<T>, name: string) =>
      state.named(type, name, refOf(type, name).namespace),
    startJob: (seconds: number, spec = {}) => create(Job, 'task', { spec: jobSpec(seconds, spec) }),
    startDatabase: async (storageClass: string, spec = {}) => {
      const { volumes, claim } = storage(storageClass);
      for (const { type, object } of volumes) await create(type, must(object.metadata.name), { ...object });
      await world.sleep(100);
      const volumeMounts = [{ name: 'data', mountPath: '/data' }];
      await deploy(
        StatefulSet,
        'db',
        { replicas: 1, volumeClaimTemplates: [claim], ...spec },
        { volumeMounts },
      );
    },
    patch: (type: ResourceType, name: string, patch: object) =>
      user.send(`patch ${type.kind}`, `${name} ${JSON.stringify(patch)}`, (client) =>
        client.patch(type, refOf(type, name), patch, { type: 'merge' }),
      ),
    remove: (type: ResourceType, name: string, options = {}) =>
      user.send(`delete ${type.kind}`, `${name} ${JSON.stringify(options)}`, (client) =>
        client.delete(type, refOf(type, name), options),
      ),
    /** Delays the watches of some resources in a process. Resolves when they have caught up. */
    lag: (resources: string, ms: number, { name } = leader()) => {
      world.note('FAULT', `late watch: ${resources} in ${name} for ${ms} ms`);
      for (const resource of resources.split(' ')) cluster.network.block(resource, name, ms);
      return world.sleep(ms + 100);
    },
    /** Makes etcd's next commit for the request look like a failure to its client. */
    loseResult: (caller: Caller, where: 'etcd' | 'connection') => {
      const listener = (commit: { caller: Caller | undefined; losesResponse?: boolean }) => {
        if (commit.caller !== caller) return;
        world.note('FAULT', `the ${where} loses the result`);
        (where === 'etcd' ? commit : caller).losesResponse = true;
        if (where === 'connection') caller.connection.reset();
      };
      cluster.etcd.listeners.add(listener);
    },
    /** Checks what Kubernetes promises in this race, but not under every fault. */
    expect: (isTrue: unknown, what: string) =>
      require(Boolean(isTrue), 'race', () => `expected that ${what}`),
  };
}

/** Returns the `metadata` of a dependent. */
export function ownedBy(owner: KubeObject | undefined, metadata = {}) {
  const {
    apiVersion,
    kind,
    metadata: { name, uid },
  } = must(owner);
  return {
    metadata: { ownerReferences: [{ apiVersion, kind, name, uid, blockOwnerDeletion: true }], ...metadata },
  };
}
