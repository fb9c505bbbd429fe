/** Runs the dashboard's stopwatch over a recording. */
import type { Lease } from '@kubelab/api';
import { FAULTS } from '../members.ts';
import {
  advance,
  type ClusterState,
  GIVE_UP_MS,
  heartbeatOf,
  startStopwatch,
  type Stopwatch,
} from '../stopwatch.ts';
import type { RecordedFault } from './format.ts';
import type { Replay } from './replay.ts';

const STEP_MS = 100;

/**
 * Returns the last fault up to `timeMs` that affected a single node. Faults of other components are ignored,
 * because the recorded objects do not show their recovery.
 */
export function lastNodeFault({ recording, startMs }: Replay, timeMs: number): RecordedFault | undefined {
  const isNode = (name?: string) =>
    recording.members.some((member) => member.name === name && member.kind === 'node');
  return recording.faults.findLast(
    ({ atMs, operation, members }) =>
      atMs >= startMs &&
      atMs <= timeMs &&
      FAULTS[operation] !== undefined &&
      members.length === 1 &&
      isNode(members[0]),
  );
}

/**
 * Replays the stopwatch that times the recovery from a fault. Returns each of its states, with the time at
 * which that state begins.
 */
export function stopwatchAfter(replay: Replay, { atMs, operation, members: [member = ''] }: RecordedFault) {
  let state = { revision: 0, cluster: stateAt(replay, 0, member) };
  const clusterAt = (timeMs: number) => {
    const revision = replay.revisionAt(timeMs);
    if (revision !== state.revision) state = { revision, cluster: stateAt(replay, revision, member) };
    return state.cluster;
  };
  let watch = startStopwatch({ member, what: FAULTS[operation] ?? '', isNode: true }, clusterAt(atMs), atMs);
  const states: { fromMs: number; watch: Stopwatch }[] = [{ fromMs: atMs, watch }];
  // Stop measuring at the next operation on this node, or when the lab is reset. Pods created after that do
  // not count as recovery from this fault.
  const next = replay.recording.faults.find(
    (later) => later.atMs > atMs && (later.operation === 'reset' || later.members.includes(member)),
  );
  const endMs = Math.min(replay.endMs, atMs + GIVE_UP_MS, next?.atMs ?? Infinity);
  for (let nowMs = atMs; nowMs < endMs && !watch.isOver;) {
    nowMs = Math.min(nowMs + STEP_MS, endMs);
    const advanced = advance(watch, clusterAt(nowMs), nowMs);
    if (advanced !== watch) states.push({ fromMs: nowMs, watch: advanced });
    watch = advanced;
  }
  return [...states, { fromMs: endMs, watch: { ...watch, isOver: true } }];
}

function stateAt(replay: Replay, revision: number, node: string): ClusterState {
  const list = (group: string, resource: string) => replay.list(replay.kindOf(group, resource), revision);
  const objects = (group: string, resource: string) => list(group, resource).map(({ object }) => object);
  const lease = list('coordination.k8s.io', 'leases').find(({ key }) => key === `kube-node-lease/${node}`);
  return {
    nodes: objects('', 'nodes'),
    pods: objects('', 'pods'),
    slices: objects('discovery.k8s.io', 'endpointslices'),
    heartbeat: heartbeatOf(lease?.object as Lease | undefined),
  };
}
