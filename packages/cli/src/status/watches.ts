import { errorMessage } from '@kubelab/component-base';
import { Semaphore } from '@kubelab/component-base/semaphore';
import { WATCH_REPORT_MS } from '@kubelab/component-base/watch-health';
import { type FailingWatches, failingWatchesIn, type WatchReport } from '@kubelab/inspect/failing-watches';
import type { MemberStatus, OpenLab } from '@kubelab/lab';
import { describeLab, type MemberDescription, type MemberKind } from '@kubelab/lab/plan';
import { recentLog } from './recent-log.ts';

export interface WatchFields {
  /** The components whose watches keep failing. */
  readonly failingWatches?: readonly FailingWatches[];
  /** The members whose watches could not be checked, each with the reason. */
  readonly uncheckedWatches?: readonly string[];
}

/**
 * The members that watch the API. A node's log covers its kubelet, kube-proxy, DNS and ingress controller.
 */
const WATCHING: readonly MemberKind[] = ['scheduler', 'controller-manager', 'node', 'dashboard'];
const AT_ONCE = 16;

/**
 * Finds the components whose watches keep failing. Members that are stopped, paused or cut off are skipped,
 * because their state already explains that. So are upstream's programs, whose logs have another format.
 * Never rejects.
 */
export async function checkWatches(
  lab: OpenLab,
  states: Promise<ReadonlyMap<string, MemberStatus>> = lab.driver.status(lab),
): Promise<WatchReport> {
  try {
    return await readReports(lab, await states);
  } catch (error) {
    return { failing: [], unread: [`cannot check the watches of the components: ${errorMessage(error)}`] };
  }
}

async function readReports(lab: OpenLab, states: ReadonlyMap<string, MemberStatus>): Promise<WatchReport> {
  const fromMs = Date.now() - WATCH_REPORT_MS;
  const isRunning = (name: string) =>
    states.get(name)?.state === 'running' && states.get(name)?.isCut !== true;
  const watching = describeLab(lab.plan).members.filter(({ kind }) => WATCHING.includes(kind));
  const members = watching.filter(
    ({ name, host, program }) => program === undefined && isRunning(name) && isRunning(host ?? name),
  );

  const unread: string[] = [];
  // Members that share a container also share its log.
  const logs = new Map<string, Promise<string>>();
  const check = async (member: MemberDescription) => {
    const { name, kind, canStopAlone } = member;
    try {
      const container = states.get(name)?.container;
      const log = logs.get(container ?? name) ?? recentLog(lab, member, container, fromMs);
      logs.set(container ?? name, log);
      return failingWatchesIn(name, await log, fromMs).filter(
        ({ component }) => canStopAlone || component === kind,
      );
    } catch (error) {
      unread.push(`cannot check the watches of ${name}: ${errorMessage(error)}`);
      return [];
    }
  };
  const turns = new Semaphore(AT_ONCE);
  const failing = await Promise.all(members.map((member) => turns.run(() => check(member))));
  const isPartial = watching.some(({ program }) => program !== undefined);
  return { failing: failing.flat(), unread: unread.toSorted(), isPartial };
}

/** Returns the fields that the report adds to JSON output. They are only present if they are not empty. */
export function watchFields({ failing, unread }: WatchReport): WatchFields {
  return {
    ...(failing.length > 0 && { failingWatches: failing }),
    ...(unread.length > 0 && { uncheckedWatches: unread }),
  };
}
