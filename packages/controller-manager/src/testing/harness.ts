import assert from 'node:assert/strict';
import {
  ConfigMap,
  Deployment,
  errors,
  type KubeObject,
  Namespace,
  Pod,
  type PodSpec,
  ReplicaSet,
  type ResourceType,
} from '@kubelab/api';
import {
  type Controller,
  type ControllerDeps,
  type ControllerSpec,
  createController,
  createInformerFactory,
  type EventType,
  type GetOptions,
  type ListOptions,
  type ObjectRef,
  type WatchOptions,
} from '@kubelab/client';
import { FakeKubeClient, startInformers } from '@kubelab/client/testing';
import { type Random, seededRandom, silentLogger } from '@kubelab/component-base';
import { FakeClock, settle } from '@kubelab/component-base/testing';
import { Rights } from './rights.ts';

export interface RecordedEvent {
  readonly about: string;
  readonly type: EventType;
  readonly reason: string;
  readonly message: string;
}

const SERVED: readonly ResourceType[] = [Pod, ConfigMap, Namespace, ReplicaSet, Deployment];

/** An in-memory API server that supports discovery of some resources. */
export class DiscoverableClient extends FakeKubeClient {
  readonly served = [...SERVED];
  readonly #unserved = new Set<string>();

  /**
   * Stops serving a resource in the version `old`, and serves it in the versions `others` instead. Stored
   * objects are retained.
   */
  replaceServed(old: ResourceType, ...others: ResourceType[]): void {
    this.served.splice(this.served.indexOf(old), 1, ...others);
    this.#unserved.add(`${old.apiVersion}/${old.resource}`);
    this.dropWatches();
  }

  override async get<T extends KubeObject>(type: ResourceType<T>, ref: ObjectRef, options?: GetOptions) {
    return super.get(this.#ifServed(type), ref, options);
  }
  override async list<T extends KubeObject>(type: ResourceType<T>, options?: ListOptions) {
    return super.list(this.#ifServed(type), options);
  }
  override watch<T extends KubeObject>(type: ResourceType<T>, options?: WatchOptions) {
    return super.watch(this.#ifServed(type), options);
  }
  #ifServed<T extends ResourceType>(type: T): T {
    if (this.#unserved.has(`${type.apiVersion}/${type.resource}`)) throw errors.noSuchPath();
    return type;
  }

  override raw<R>(verb: 'get' | 'create', path: string, body?: unknown): Promise<R> {
    const groups = [...new Set(this.served.map(({ group }) => group))].filter((group) => group !== '');
    if (path === '/apis') {
      const answer = groups.map((name) => {
        const ofGroup = this.served.filter(({ group }) => group === name);
        const versions = ofGroup.map(({ apiVersion }) => ({ groupVersion: apiVersion }));
        return { name, preferredVersion: versions[0], versions };
      });
      return Promise.resolve({ groups: answer } as R);
    }
    const served = this.served.filter(
      ({ apiVersion }) => path === `/api/${apiVersion}` || path === `/apis/${apiVersion}`,
    );
    if (served.length === 0) return super.raw(verb, path, body);
    const verbs = ['get', 'list', 'watch', 'create', 'update', 'patch', 'delete', 'deletecollection'];
    const resources = served.flatMap(({ group, resource, kind, namespaced }) =>
      (['apps', 'example.com'].includes(group) ? [resource, `${resource}/scale`] : [resource]).map(
        (name) => ({
          name,
          kind,
          namespaced,
          verbs,
        }),
      ),
    );
    return Promise.resolve({ resources } as R);
  }
}

/** Controllers with an in-memory API server and a fake clock. */
export interface Harness {
  readonly client: DiscoverableClient;
  readonly clock: FakeClock;
  readonly deps: ControllerDeps;
  readonly events: RecordedEvent[];
  /** Lets everything run until nothing changes any more. The clock does not move. */
  readonly quiet: () => Promise<void>;
  /** Advances the clock, then waits until nothing changes any more. */
  readonly pass: (ms: number) => Promise<void>;
  /** Stops the harness. Throws if a controller has made a request that its RBAC role does not allow. */
  readonly stop: () => void;
}

export interface HarnessOptions {
  readonly seed?: number;
  readonly gracefulPods?: boolean;
  /** Number of processes that consider themselves the leader, each with its own caches. */
  readonly leaders?: number;
  /** Creates objects before the controllers start. */
  prepare?(client: DiscoverableClient): void;
}

export async function startHarness(
  make: (deps: ControllerDeps) => readonly ControllerSpec[],
  options: HarnessOptions = {},
): Promise<Harness> {
  const clock = new FakeClock();
  const client = new DiscoverableClient({ clock, gracefulPods: options.gracefulPods ?? false });
  const random: Random = seededRandom(options.seed ?? 1);
  const events: RecordedEvent[] = [];
  const stop = new AbortController();
  options.prepare?.(client);
  const rights = new Rights(client);
  const startProcess = async (): Promise<ControllerDeps> => {
    const log = silentLogger;
    const informers = createInformerFactory(client, { clock, random, log });
    const deps: ControllerDeps = {
      client,
      informers,
      clock,
      random,
      log,
      events: {
        event: ({ kind, metadata }, type, reason, message) =>
          void events.push({ about: `${kind}/${metadata.name}`, type, reason, message }),
      },
    };
    const controllers: Controller[] = make(deps).map((spec) => createController(rights.watched(spec), deps));
    await startInformers(informers, stop);
    for (const controller of controllers) void controller.run(stop.signal);
    return deps;
  };
  const deps = await startProcess();
  for (let more = 1; more < (options.leaders ?? 1); more++) await startProcess();

  const quiet = async (): Promise<void> => {
    // The work queues are driven by promises and `setImmediate`. The controllers count as idle after several
    // rounds without a request.
    for (let still = 0; still < QUIET_ROUNDS;) {
      const before = client.actions.length;
      await clock.advance(0);
      await settle();
      still = client.actions.length === before ? still + 1 : 0;
    }
  };
  await quiet();
  return {
    client,
    clock,
    deps,
    events,
    quiet,
    async pass(ms) {
      await clock.advance(ms);
      await quiet();
    },
    stop() {
      stop.abort(new Error('test is over'));
      const hint = 'the roles of controllers are in apiserver/src/authz/policy/controllers.ts';
      assert.deepEqual([...rights.refused], [], `${[...rights.refused].join(', ')}: ${hint}`);
    },
  };
}

const QUIET_ROUNDS = 10;

/** A minimal pod spec. */
export const podSpec: PodSpec = { containers: [{ name: 'web', image: 'web:1' }] };

/** Writes the status that a kubelet reports for a running pod. */
export function makeReady(client: FakeKubeClient, pod: Pod, nowText: string, isReady = true): void {
  const { namespace, name } = pod.metadata;
  const set = (object: Pod) => {
    object.spec.nodeName ??= 'node-1';
    object.status = {
      ...object.status,
      phase: 'Running',
      conditions: [{ type: 'Ready', status: isReady ? 'True' : 'False', lastTransitionTime: nowText }],
    };
  };
  client.mutate(Pod, `${namespace}/${name}`, set);
}
