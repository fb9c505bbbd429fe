import { readFile } from 'node:fs/promises';
import { userInfo } from 'node:os';
import { expecting } from '@kubelab/component-base/errors';
import { missingTools, tryRun } from '@kubelab/lab/processes';
import type { SubordinateIds } from './core/facts.ts';

/** Returns the user and group IDs that this user's rootless engine can assign to its containers. */
export async function subordinateIds(): Promise<SubordinateIds> {
  const { username, uid } = userInfo();
  const [users, groups, missing] = await Promise.all([
    rangesOf('/etc/subuid', ['getsubids', username], [username, String(uid)]),
    rangesOf('/etc/subgid', ['getsubids', '-g', username], [username, String(uid)]),
    missingTools(['newuidmap', 'newgidmap']),
  ]);
  return {
    count: Math.min(users.count, groups.count),
    firstFree: Math.max(users.firstFree, groups.firstFree),
    hasTools: missing.length === 0,
  };
}

/**
 * Reads subordinate ID ranges from both the file and `getsubids`. `getsubids` also reports ranges from a
 * directory service, but is missing on older systems.
 */
async function rangesOf(file: string, command: readonly string[], owners: readonly string[]) {
  const ofFile = readRanges(
    (await readFile(file, 'utf8').catch(expecting('ENOENT', 'EACCES'))) ?? '',
    owners,
  );
  // `getsubids` reports an error and a user without ranges alike. In both cases, the file decides.
  const counts = [...((await tryRun(command)) ?? '').matchAll(/ (\d+)$/gm)].map(([, count]) => Number(count));
  return { ...ofFile, count: Math.max(ofFile.count, sum(counts)) };
}

/**
 * Counts the IDs that /etc/subuid or /etc/subgid assigns to `owners`, and finds the first ID above all
 * assigned ranges. Pure.
 */
export function readRanges(text: string, owners: readonly string[]): { count: number; firstFree: number } {
  const ranges = [...text.matchAll(/^([^#:\n]+):(\d+):(\d+)\s*$/gm)].map(([, owner = '', first, count]) => ({
    count: owners.includes(owner) ? Number(count) : 0,
    end: Number(first) + Number(count),
  }));
  return {
    count: sum(ranges.map(({ count }) => count)),
    firstFree: ranges.reduce((highest, { end }) => Math.max(highest, end), 100_000),
  };
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, each) => total + each, 0);
}
