/** Saves the result of each test file, so that a run can be resumed and its failures retried. */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type Lane, ROOT } from './lanes.ts';
import type { Totals } from './summary.ts';

export const RESULTS = join(ROOT, '.cache/test-results');

export interface SavedResult extends Totals {
  readonly result: 'passed' | 'flaky' | 'failed';
  /** The value of `currentCommit` when the file started. */
  readonly commit: string | undefined;
  readonly seconds: number;
  /** The failures of earlier attempts at the same commit. */
  readonly earlierFailures: readonly string[];
}

/**
 * Returns the checked-out commit, followed by a hash of the uncommitted changes if there are any. Returns
 * undefined if git cannot tell, as in a downloaded archive.
 */
export function currentCommit(): string | undefined {
  const git = (args: readonly string[], input = '') =>
    spawnSync('git', args, { cwd: ROOT, input, encoding: 'utf8', maxBuffer: Infinity });
  const head = git(['rev-parse', '--short=9', 'HEAD']);
  if (head.status !== 0) return undefined;

  const untracked = git(['ls-files', '--others', '--exclude-standard']).stdout;
  const changes =
    git(['diff', '--binary', '--no-ext-diff', 'HEAD']).stdout +
    untracked +
    git(['hash-object', '--stdin-paths'], untracked).stdout;
  const suffix = changes === '' ? '' : `+${createHash('sha256').update(changes).digest('hex').slice(0, 8)}`;
  return head.stdout.trim() + suffix;
}

const pathOf = (lane: Lane, file: string) => join(RESULTS, lane, `${file}.json`);

export function savedResult(lane: Lane, file: string): SavedResult | undefined {
  const path = pathOf(lane, file);
  return existsSync(path) ? (JSON.parse(readFileSync(path, 'utf8')) as SavedResult) : undefined;
}

/** Replaces the file's saved result. A pass is flaky if the file has failed at the same commit. */
export function saveResult(
  lane: Lane,
  file: string,
  attempt: Omit<SavedResult, 'result' | 'earlierFailures'>,
): SavedResult {
  const last = savedResult(lane, file);
  const isRetry = last?.commit !== undefined && last.commit === attempt.commit;
  const earlierFailures = isRetry ? [...new Set([...last.earlierFailures, ...last.failures])] : [];
  const pass = earlierFailures.length > 0 ? 'flaky' : 'passed';
  const result = attempt.failures.length > 0 ? 'failed' : pass;
  const saved: SavedResult = { result, ...attempt, earlierFailures };

  // Write and then rename, so that a kill cannot leave half a result.
  const path = pathOf(lane, file);
  const draft = `${path}.${process.pid}`;
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(draft, `${JSON.stringify(saved, undefined, 2)}\n`, { flush: true });
  renameSync(draft, path);
  return saved;
}
