import { Lease, Namespace, Node } from '@kubelab/api';
import { must } from '@kubelab/component-base';
import { NAMESPACE } from './manifests.ts';
import { FAULT_WEIGHTS } from './rare-paths.ts';
import { isPeriodic, type State } from './state.ts';
import type { User } from './user.ts';
import type { Caller } from './world/api-connection.ts';
import type { Cluster } from './world/cluster.ts';
import { type Commit, STORE_WATCH } from './world/etcd.ts';
import type { Process } from './world/process.ts';
import type { World } from './world/world.ts';

const CONTROLLED = ['replicasets', 'deployments', 'statefulsets', 'daemonsets', 'jobs', 'endpointslices'];
const STORAGE = ['persistentvolumeclaims', 'persistentvolumes'];

/** Injects one fault, and resolves when it is over. It calls `tell` if it found something to break. */
type Fault = (tell: (target: string, forMs?: number) => void) => Promise<void>;

/**
 * Returns a function that injects a random fault. The faults are dealt like shuffled cards, so that each seed
 * has many types.
 */
export function nemesis(world: World, cluster: Cluster, state: State, user: User) {
  const { api, apiservers, clocks, etcd, network, nodes, processes } = cluster;
  const named = (name?: string) => processes.find((one) => one.name === name);
  const leader = (lease: string) =>
    named(state.named(Lease, lease)?.spec.holderIdentity) ?? world.pick(processes);
  const anyClient = () =>
    world.chance(0.5)
      ? leader('kube-controller-manager')
      : world.pick([leader('kube-scheduler'), world.pick(nodes).kubelet]);
  const anyProcess = () => (world.chance(0.6) ? anyClient() : world.pick([...apiservers, ...processes]));
  /** Half of these durations are longer than the Lease of a leader. */
  const aroundLease = () => world.between(0.05, 2) * clocks.leaderElection.lease * 1000;
  /** Most outages make the node NotReady, and some last until its pods are evicted. */
  const outage = () =>
    world.between(0.2, 3) * clocks.nodeMonitorGraceMs +
    (world.chance(0.3) ? clocks.unreachableToleration * 1000 : 0);
  const durationFor = ({ name }: Process) => (name.startsWith('node-') ? outage() : aroundLease());

  async function restart(process: Process): Promise<void> {
    await world.sleep(world.pick([100, 1000, aroundLease()]));
    if (nodes.find(({ kubelet }) => kubelet === process)?.isOn !== false) process.start();
  }

  /** Calls `strike` when etcd commits one of the next writes, before anybody has learned of that write. */
  async function atWrite(strike: (commit: Commit) => Promise<void> | void): Promise<void> {
    // Most writes report a status, so half of the faults wait for one of the others.
    const skipsStatus = world.chance(0.5);
    let left = world.random.int(world.pick(skipsStatus ? [3, 8] : [4, 12, 30]));
    let struck: Promise<void> | void = undefined;
    const listener = (commit: Commit) => {
      if (skipsStatus && commit.caller?.request.path.endsWith('/status') === true) return;
      if (commit.caller !== undefined && !isPeriodic(commit) && left-- === 0) struck = strike(commit);
    };
    etcd.listeners.add(listener);
    await world.sleep(4000);
    etcd.listeners.delete(listener);
    await Promise.resolve(struck);
  }

  const pause = ({ run }: Pick<Process, 'run'>, ms: number) => {
    if (run !== undefined) run.pausedUntilMs = Math.max(run.pausedUntilMs, world.nowMs + ms);
    return world.sleep(ms);
  };

  const delayWatch =
    (expires: boolean): Fault =>
    async (tell) => {
      const { name } = anyClient();
      const others = name.startsWith('node-')
        ? ['pods']
        : name.startsWith('scheduler')
          ? STORAGE
          : [...STORAGE, ...CONTROLLED];
      const used = others.filter((plural) =>
        state.byUid.values().some(({ kind }) => `${kind?.toLowerCase()}s` === plural),
      );
      // A client that has fallen behind loses all its watches.
      const resources = expires
        ? new Set(['pods', 'nodes', ...used])
        : [world.pick(['pods', 'pods', 'nodes', ...used])];
      const ms = world.between(expires ? 2000 : 100, 8000);
      tell(`${[...resources].join(', ')} in ${name}`, ms);
      for (const resource of resources) network.block(resource, name, ms);
      await world.sleep(ms - 20);
      for (const connection of api.connections)
        if (expires && connection.client.node === name)
          for (const resource of resources)
            connection.expire(resource, () => world.count('expired watch hides a deletion'));
    };

  const delayEtcdWatch =
    (expires: boolean): Fault =>
    async (tell) => {
      const [{ name }, ms] = [world.pick(apiservers), world.between(100, 6000)];
      tell(name, ms);
      network.block(STORE_WATCH, name, ms);
      if (expires) etcd.memory.breakWatches();
      await world.sleep(ms);
    };

  const partition =
    (isOneWay: boolean): Fault =>
    async (tell) => {
      const process = anyProcess();
      const { name } = process;
      const servers = (world.chance(0.7) ? apiservers : [world.pick(apiservers)]).map((one) => one.name);
      const others = apiservers.includes(process) ? ['etcd'] : servers;
      const ms = durationFor(process);
      tell(`${name} ${isOneWay ? 'does not hear' : 'is cut off from'} ${others.join(' and ')}`, ms);
      for (const other of others) {
        network.block(other, name, ms);
        if (!isOneWay) network.block(name, other, ms);
      }
      await world.sleep(ms);
    };

  const killNode =
    (isDeleted: boolean): Fault =>
    async (tell) => {
      const [node, ms] = [world.pick(nodes), outage()];
      if (!node.isOn) return;
      tell(node.name, ms);
      await node.powerOff(world.chance(0.3));
      await world.sleep(ms / 2);
      const object = state.named(Node, node.name);
      if (object !== undefined && !node.isOn && isDeleted)
        while (state.byUid.has(object.metadata.uid) && !(await user.deleteNode(object)))
          await world.sleep(1000);
      await world.sleep(ms / 2);
      node.powerOn();
    };

  const faults: Record<keyof typeof FAULT_WEIGHTS, Fault> = {
    'crash after a write': (tell) =>
      atWrite(async ({ caller, server }) => {
        const process = (world.chance(0.75) ? named(caller?.client) : undefined) ?? named(server);
        if (process === undefined) return;
        tell(process.name);
        process.kill();
        await restart(process);
      }),
    'pause after a write': (tell) =>
      atWrite(async ({ caller }) => {
        const process = named(caller?.client) ?? anyProcess();
        const ms = durationFor(process);
        tell(process.name, ms);
        await pause(process, ms);
      }),
    'lost response': (tell) =>
      atWrite(({ caller }) => {
        if (caller === undefined) return;
        tell(caller.client);
        caller.losesResponse = true;
        if (world.chance(0.5)) caller.connection.reset();
      }),
    'lost response from etcd': (tell) =>
      atWrite((commit) => {
        tell(commit.server);
        commit.losesResponse = true;
      }),
    async 'failing writes'(tell) {
      const ms = world.between(500, 8000);
      tell('a third of them, before or after the commit,', ms);
      const fails = (write: Pick<Commit, 'ops' | 'caller'>) => {
        const { client = 'user', request } = write.caller ?? {};
        if (client === 'user' || isPeriodic(write) || !world.chance(0.18)) return false;
        world.note('FAULT', `${client} gets an error for: ${request?.verb} ${request?.path}`);
        return true;
      };
      const listener = (commit: Commit) => void (commit.losesResponse ||= fails(commit));
      etcd.vetoes.add(fails);
      etcd.listeners.add(listener);
      await world.sleep(ms);
      etcd.vetoes.delete(fails);
      etcd.listeners.delete(listener);
    },
    // The writer keeps acting on a cache that does not show its own write.
    'late watch after a write': (tell) =>
      atWrite(async ({ caller }) => {
        const resource = /\/v1\/(?:namespaces\/[^/]+\/)?([^/]+)/.exec(caller?.request.path ?? '')?.[1];
        if (caller === undefined || resource === undefined) return;
        const { name } = named(caller.client) ?? leader('kube-controller-manager');
        const [ms, isLost] = [world.between(100, 12_000), world.chance(0.4)];
        tell(`${resource} in ${name}${isLost ? ', with a lost response,' : ''}`, ms);
        network.block(resource, name, ms);
        caller.losesResponse = isLost;
        if (isLost) caller.connection.reset();
        await world.sleep(ms);
      }),
    // The API server reports a timeout after 10 seconds, and etcd commits the write afterwards.
    async 'write outlives its timeout'(tell) {
      let left = world.random.int(10);
      let held: Promise<boolean> | undefined;
      const isActive = () => state.named(Namespace, NAMESPACE)?.status?.phase === 'Active';
      const delay = (write: Pick<Commit, 'ops' | 'caller'>) => {
        const { controller, request } = write.caller ?? {};
        if (controller === undefined || isPeriodic(write) || left-- !== 0) return undefined;
        const ms = world.between(10_000, 14_000);
        tell(`${controller}: ${request?.verb} ${request?.path}`, ms);
        // In Kubernetes too, so late a write could create an object in a namespace that has been emptied.
        return (held = world.sleep(ms).then(isActive));
      };
      etcd.delays.add(delay);
      await world.sleep(4000);
      etcd.delays.delete(delay);
      await held;
    },
    async 'pod replaced during a write'(tell) {
      let replaced: Promise<void> | undefined;
      const intercept = ({ client, request: { verb, path } }: Caller) => {
        if (replaced !== undefined || client === 'user' || verb === 'get' || !path.includes('/pods/'))
          return undefined;
        if (!world.chance(verb === 'patch' ? 0.1 : 0.5)) return undefined;
        tell(`${client}: ${verb} ${path}`);
        return (replaced = user.replacePod(path));
      };
      api.interceptors.add(intercept);
      await world.sleep(4000);
      api.interceptors.delete(intercept);
      await replaced;
    },
    'late watch': delayWatch(false),
    'expired watch': delayWatch(true),
    'late etcd watch': delayEtcdWatch(false),
    'expired etcd watch': delayEtcdWatch(true),
    async pause(tell) {
      const process = anyProcess();
      const ms = durationFor(process);
      tell(process.name, ms);
      await pause(process, ms);
    },
    partition: partition(false),
    'one-way partition': partition(true),
    async restart(tell) {
      const process = anyProcess();
      tell(process.name);
      // Stopping a kubelet gracefully would shut its node down.
      if (process.name.startsWith('node-')) process.kill();
      else await process.stop();
      await restart(process);
    },
    async 'hung runtime'(tell) {
      const [node, ms] = [world.pick(nodes), world.chance(0.1) ? world.between(20_000, 60_000) : outage()];
      tell(node.name, ms);
      await pause({ run: node.engine }, ms);
    },
    'node dies': killNode(false),
    'node dies and is deleted': killNode(true),
    async 'node shuts down'(tell) {
      const [node, ms] = [world.pick(nodes), outage()];
      if (node.kubelet.run === undefined) return;
      tell(node.name, ms);
      await node.kubelet.stop();
      if (!node.isOn) return;
      await node.powerOff();
      await world.sleep(ms);
      node.powerOn();
    },
  };
  const deck = (Object.keys(faults) as (keyof typeof faults)[]).flatMap((name) =>
    Array.from({ length: FAULT_WEIGHTS[name] }, () => name),
  );
  return (): Promise<void> => {
    const name = must(deck.splice(world.random.int(deck.length), 1)[0]);
    return faults[name]((target, ms) =>
      world.announce('FAULT', name, ms === undefined ? target : `${target} for ${(ms / 1000).toFixed(1)} s`),
    );
  };
}
