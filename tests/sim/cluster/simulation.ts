import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Deployment, getCondition, isPodReady, Node, Pod, ServiceAccount } from '@kubelab/api';
import { must } from '@kubelab/component-base';
import { require } from '../checks/violation.ts';
import { guardGlobals } from '../world/guard.ts';
import { problemsOf } from './checks/convergence.ts';
import { checkInvariants } from './checks/invariants.ts';
import { checkSafety } from './checks/safety.ts';
import { canary } from './manifests.ts';
import { nemesis } from './nemesis.ts';
import { RACES } from './races/index.ts';
import { stageOf } from './races/stage.ts';
import { countRareWrites } from './rare-paths.ts';
import { State } from './state.ts';
import { User } from './user.ts';
import { blockingIo } from './world/blocking-io.ts';
import { type Cluster, startCluster, type Timings } from './world/cluster.ts';
import { collectableSignals } from './world/signals.ts';
import { type LineListener, World } from './world/world.ts';

export interface ClusterResult {
  readonly seed: number;
  readonly timings: Timings;
  readonly simulatedMs: number;
  readonly writeCount: number;
  /** The time from the end of the last fault to the last write. */
  readonly convergedMs: number;
  /**
   * For each node that was killed in a healthy cluster, the time until its pods were Ready on other nodes.
   */
  readonly recoveriesMs: readonly number[];
  readonly counts: Readonly<Record<string, number>>;
  readonly digest: string;
  readonly failure: Error | undefined;
}

/** Allows for one of Kubernetes' five-minute waits: a back-off, a quota resync or an expired expectation. */
const CONVERGENCE_MS = 420_000;
/** A race has no random faults, so nothing excuses such a wait. */
const RACE_CONVERGENCE_MS = 45_000;
/** Writes have stopped if there are none for this long. It exceeds the period of node status updates. */
const QUIET_MS = 12_000;
const STEPS = 10;

interface Scene {
  readonly world: World;
  readonly cluster: Cluster;
  readonly state: State;
}

/**
 * Runs one seed. Multiples of 3 run a race. Of the others, multiples of 20 only kill nodes, and multiples of
 * 7 use the timings of Kubernetes.
 */
export async function simulateCluster(seed: number, onLine?: LineListener): Promise<ClusterResult> {
  const world = new World(seed, onLine);
  const race = seed % 3 === 0 ? RACES.at((seed / 3 - 1) % RACES.length) : undefined;
  const timings = race === undefined && seed % 7 === 0 ? 'kubernetes' : 'lab';
  using folder = mkdtempDisposableSync(join(tmpdir(), 'kubelab-sim-'));
  using _io = blockingIo(world.fail);
  using _guard = guardGlobals(world.timeline, world.fail);
  using _signals = collectableSignals();
  // A component throws outside any promise if its shared state is corrupt, so that its process exits.
  process.on('uncaughtException', world.fail);
  using _errors = { [Symbol.dispose]: () => void process.off('uncaughtException', world.fail) };
  const cluster = startCluster(world, timings, folder.path);
  const state = new State(world, cluster.etcd);
  const scene = { world, cluster, state };
  checkSafety(world, state, cluster.nodes);
  checkInvariants(world, state, cluster.api);
  countRareWrites(world, state);

  const recoveriesMs: number[] = [];
  let convergedMs = 0;
  let isDone = false;
  const run = async () => {
    const user = new User(world, cluster, state, race === undefined);
    await until(
      world,
      'the cluster to start',
      30_000,
      () =>
        cluster.nodes.every(({ name }) => isReady(state, name)) &&
        state.all(ServiceAccount, 'default').length > 0,
    );
    if (race !== undefined) {
      const [name, play] = race;
      world.announce('FAULT', 'race', name);
      await user.apply();
      // The garbage collector starts a second after the other controllers.
      await world.sleep(1500);
      await play(stageOf(world, cluster, state, user));
    } else if (seed % 20 === 0) await killNodes(scene, timings === 'lab' ? 6 : 1, recoveriesMs);
    else await injectFaults(scene, user);
    convergedMs = await converge(scene, user, race === undefined ? CONVERGENCE_MS : RACE_CONVERGENCE_MS);
    isDone = true;
  };
  run().catch(world.fail);
  await world.timeline.runUntil(() => isDone || world.failure !== undefined, world.fail);
  const { counts, failure } = world;
  const totals = { simulatedMs: Math.round(world.nowMs), writeCount: state.writeCount, convergedMs };
  return { seed, timings, ...totals, recoveriesMs, counts, digest: world.hash.digest('hex'), failure };
}

/** Starts each fault close to a change by the user, because an idle cluster has no work to get wrong. */
async function injectFaults({ world, cluster, state }: Scene, user: User): Promise<void> {
  const inject = nemesis(world, cluster, state, user);
  const running: Promise<void>[] = [];
  const soon = (work: () => Promise<void>) =>
    running.push(world.sleep(world.between(0, 60)).then(work).catch(world.fail));
  for (let step = 0; step < STEPS; step++) {
    if (world.chance(0.85)) soon(inject);
    soon(() => (step === 0 ? user.apply() : user.act()));
    await world.sleep(world.between(0, world.pick([500, 1500, 1500]) * cluster.clocks.leaderElection.lease));
  }
  await Promise.all(running);
}

/**
 * Like the `heal` benchmark: kills the busiest node, waits for its pods to be replaced, and starts it again.
 */
async function killNodes(
  { world, cluster, state }: Scene,
  rounds: number,
  recoveriesMs: number[],
): Promise<void> {
  const { nodeMonitorGraceMs, unreachableToleration } = cluster.clocks;
  let limitMs = 1.5 * nodeMonitorGraceMs + unreachableToleration * 1000;
  const replicas = 3;
  const serving = () => state.all(Pod).filter((pod) => isPodReady(pod) && !pod.metadata.deletionTimestamp);
  const load = ({ name }: { name: string }) => serving().filter(({ spec }) => spec.nodeName === name).length;
  await world.pick(cluster.clients).create(Deployment, canary(replicas));
  await world.sleep(2000);
  for (let round = 0; round < rounds; round++) {
    await until(
      world,
      'all pods',
      limitMs,
      () => state.all(Pod).length === replicas && serving().length === replicas,
    );
    await world.sleep(world.between(0, 1500));
    const victim = must(cluster.nodes.toSorted((a, b) => load(b) - load(a))[0]);
    world.announce('FAULT', 'node dies', victim.name);
    await victim.powerOff();
    recoveriesMs.push(
      await until(world, 'replacement pods', limitMs, () => serving().length - load(victim) === replicas),
    );
    world.note('RECOVERED', `after ${recoveriesMs.at(-1)} ms`);
    await world.sleep(world.between(0, 4000));
    if (world.chance(0.2)) {
      // On a small machine, starting a node can stall the whole lab for a moment.
      // The grace period may then grow to a minute, by design.
      limitMs = 75_000 + unreachableToleration * 1000;
      const ms = world.between(200, 1500);
      world.announce('FAULT', 'stall', `etcd for ${Math.round(ms)} ms`);
      for (const { name } of cluster.apiservers) cluster.network.block(name, 'etcd', ms);
      await world.sleep(ms);
    }
    victim.powerOn();
    await until(world, `${victim.name} to return`, limitMs, () => isReady(state, victim.name));
  }
}

/** Waits until the cluster is healthy and idle, and returns how long it kept writing. */
async function converge({ world, cluster, state }: Scene, user: User, limitMs: number): Promise<number> {
  const startMs = world.nowMs;
  world.note('FAULT', 'all faults have ended');
  for (;;) {
    await user.unblock();
    await world.sleep(2000);
    const lastMs = Math.max(startMs, state.lastWrite.atMs);
    const isQuiet = world.nowMs - lastMs >= QUIET_MS;
    const hasTime = world.nowMs - startMs < limitMs + QUIET_MS;
    if (!isQuiet && hasTime) continue;
    const problems = await problemsOf(state, cluster.nodes);
    if (isQuiet && problems.length === 0) return Math.round(lastMs - startMs);
    require(hasTime || problems.length === 0, 'convergence', () => problems.join('; '));
    require(hasTime, 'writes-stop', () => `${state.lastWrite.key} is still being written`);
    world.note('WAITING', problems.join('; '), true);
  }
}

function isReady(state: State, node: string): boolean {
  return getCondition(state.named(Node, node)?.status?.conditions, 'Ready')?.status === 'True';
}

async function until(world: World, what: string, limitMs: number, isTrue: () => boolean): Promise<number> {
  for (let waitedMs = 0; ; waitedMs += 100) {
    if (isTrue()) return waitedMs;
    require(waitedMs < limitMs, 'recovery', () => `waited ${limitMs / 1000} s for ${what}`);
    await world.sleep(100);
  }
}
