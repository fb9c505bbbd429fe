import { useCallback, useEffect, useRef, useState } from 'preact/hooks';
import { FAULTS } from '@kubelab/inspect/members';
import {
  advance,
  type ClusterState,
  type Fault,
  faultAgeMs,
  heartbeatOf,
  startStopwatch,
  type Stopwatch,
} from '@kubelab/inspect/stopwatch';
import { type Lab, type Member, type Operation, operate, watchClosely } from '../api/lab.ts';
import { liveList } from '../api/live-list.ts';
import { moment } from '../api/moment.ts';
import { Store, useStore } from '../api/store.ts';
import { notifyOnError } from '../shell/notices.tsx';
import type { Leaders } from './leaders.ts';
import { type LeaseObject, nodeLeasePath } from './types.ts';

/** The stopwatch is stored outside the component, so that it keeps running while another view is shown. */
const running = new Store<Stopwatch | undefined>(undefined);
const TICK_MS = 80;
/** The stopwatch stops waiting for further stages after this time. */
const GIVE_UP_MS = 10 * 60_000;

type Cluster = Omit<ClusterState, 'heartbeat' | 'leader'>;

/**
 * Starts a stopwatch when a node or component fails, even if the fault was not injected from this dashboard. The stopwatch runs until the
 * cluster has reached every stage of recovery.
 */
export function useFaults(cluster: Cluster, lab: Lab | undefined, leaders: Leaders) {
  const watch = useStore(running);
  const [nowMs, setNow] = useState(() => performance.now());
  const latest = useRef({ cluster, leaders });
  latest.current = { cluster, leaders };

  const begin = (member: Member, what: string, agoMs = 0) => {
    if (moment.value !== undefined) return;
    const fault: Fault = { member: member.name, what, isNode: member.kind === 'node' };
    running.set(
      startStopwatch(fault, stateFor(fault.member, member.kind, latest.current), performance.now() - agoMs),
    );
  };

  const before = useRef<ReadonlyMap<string, Member>>(new Map());
  useEffect(() => {
    if (lab === undefined || lab.error !== undefined) return;
    for (const member of lab.members) {
      const watched = running.value;
      const isBack = before.current.get(member.name)?.state === 'down' && member.state === 'running';
      // The old leader was elected again, so there is no successor to wait for.
      if (isBack && member.kind !== 'node' && watched?.member === member.name)
        running.set({ ...watched, isOver: true });
      const what = faultBetween(before.current.get(member.name), member);
      const isKnown = running.value?.member === member.name && !running.value.isOver;
      // A lab reset restarts nodes and components, which does not count as a fault.
      const isRestart = what === 'ended' && lab.isBusy === true;
      if (what !== undefined && !isKnown && !isRestart)
        begin(member, what, faultAgeMs(member.name, lab.lastFault, Date.now()));
    }
    before.current = new Map(lab.members.map((member) => [member.name, member]));
  }, [lab]);

  const isRunning = watch !== undefined && !watch.isOver;
  useEffect(() => {
    watchClosely(isRunning);
    if (!isRunning) return undefined;
    const kind = before.current.get(watch.member)?.kind ?? '';
    const lease = kind === 'node' ? liveList(nodeLeasePath(watch.member)) : undefined;
    const end = lease?.subscribe(() => undefined);
    const timer = setInterval(() => {
      const current = running.value;
      const now = performance.now();
      if (current === undefined) return;
      const next = advance(current, stateFor(current.member, kind, latest.current), now);
      running.set(now - current.startMs > GIVE_UP_MS ? { ...next, isOver: true } : next);
      setNow(now);
    }, TICK_MS);
    return () => {
      clearInterval(timer);
      end?.();
    };
  }, [isRunning, watch?.startMs]);

  const act = useCallback((member: Member, operation: Operation) => {
    const what = FAULTS[operation];
    if (what !== undefined) begin(member, what);
    notifyOnError(() => operate(member.name, operation));
  }, []);
  return { watch, nowMs, act };
}

export function dismissStopwatch(): void {
  running.set(undefined);
}

function faultBetween(before: Member | undefined, now: Member): string | undefined {
  if (before === undefined) return undefined;
  if (before.state === 'running' && now.state === 'down') return 'ended';
  if (before.state === 'running' && now.state === 'paused') return 'paused';
  return !before.isCut && now.isCut ? 'cut off' : undefined;
}

function stateFor(
  member: string,
  kind: string,
  { cluster, leaders }: { readonly cluster: Cluster; readonly leaders: Leaders },
): ClusterState {
  const lease: LeaseObject | undefined =
    kind === 'node' ? liveList(nodeLeasePath(member)).objects.items[0] : undefined;
  return { ...cluster, leader: leaders.get(kind), heartbeat: heartbeatOf(lease) };
}
