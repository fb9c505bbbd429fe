import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { isInstalled } from '@kubelab/etcd-lite/testing';
import type { Sums } from '../real/accounts.ts';
import { Trial, type TrialOptions } from '../real/trial.ts';

/**
 * A store that the fault tests run against as real processes: etcd-lite, or the installed etcd. Running the
 * same checks on etcd shows that they demand nothing impossible.
 */
export interface FaultTarget {
  readonly name: string;
  /** The reason to skip this target, or false. */
  readonly skip: string | false;
  start(options?: Partial<TrialOptions>): Promise<Trial>;
}

const SEED = Number(process.env['SEED'] ?? 1);
/** Take snapshots often, so that a member that rejoins needs a snapshot to catch up. */
const FLAGS = ['--snapshot-count=300'];

export const ours: FaultTarget = target('etcd-lite', false, {});
/**
 * etcd 3.4 responds to progress requests too early (issue 15220), loses deletions at the compacted revision
 * (19179), and lets a paused leader revoke leases that were renewed on other members (15247). These checks
 * are therefore skipped for etcd.
 */
export const etcd: FaultTarget = target('etcd', isInstalled('etcd') ? false : 'no etcd on this machine', {
  program: ['etcd'],
  asksProgress: false,
  keepsLeases: false,
  richShare: 0,
  compactLag: Number.MAX_SAFE_INTEGER,
});

function target(name: string, skip: string | false, own: Partial<TrialOptions>): FaultTarget {
  const start = (options: Partial<TrialOptions> = {}): Promise<Trial> =>
    Trial.start({ seed: SEED, flags: FLAGS, ...own, ...options });
  return { name, skip, start };
}

const ANSWERS_MIN = 50;

/**
 * Waits until the clients have made enough requests to check. On a busy machine, the faults may finish before
 * that.
 */
export async function enoughAnswers(trial: Trial): Promise<void> {
  await eventually('enough requests are answered', () => trial.answeredCount > ANSWERS_MIN, 60_000);
}

/** Reports the totals of the checks, and fails if there was nothing to check. */
export function report(t: TestContext, sums: Sums): void {
  t.diagnostic(
    `${sums.answeredCount} of ${sums.operationCount} requests answered (${sums.unknownCount} outcomes unknown), ` +
      `${sums.revisionCount} revisions, ${sums.watchEventCount} watch events, ${sums.keysSearched} keys searched`,
  );
  assert.ok(sums.answeredCount > ANSWERS_MIN, 'there was load');
  assert.ok(sums.watchEventCount > sums.revisionCount, 'watches received events');
}
