/**
 * Assigns each test file to a lane (a group of tests, such as `unit` or `e2e`), and determines which files
 * may run concurrently.
 */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

export const ROOT = join(import.meta.dirname, '../..');
export const LANES = ['unit', 'smoke', 'e2e', 'long', 'beside', 'guest'] as const;
export type Lane = (typeof LANES)[number];

const read = (file: string) => readFileSync(join(ROOT, file), 'utf8');

/** The suffix decides: `a.long.test.ts` is in the lane `long`, and `a.test.ts` is a unit test. */
export function laneOf(file: string): Lane {
  return LANES.find((lane) => file.endsWith(`.${lane}.test.ts`)) ?? 'unit';
}

/**
 * Returns the lane's test files whose paths contain any of `words`. Files in `tests/` come first, because
 * they take the longest.
 */
export function filesOf(lane: Lane, words: readonly string[]): string[] {
  return ['tests', 'packages/*/src', 'scripts', 'images', 'bench']
    .flatMap((folder) => globSync(`${folder}/**/*.test.ts`, { cwd: ROOT }).toSorted())
    .filter((file) => laneOf(file) === lane)
    .filter((file) => words.length === 0 || words.some((word) => file.includes(word)));
}

/**
 * Returns what a file declares with the line `// needs: engine` or `// needs: machine`. Files that need the
 * Docker engine take turns. A file that measures time, or loads the CPU on purpose, needs the whole machine.
 */
export function needOf(file: string): 'engine' | 'machine' | 'nothing' {
  const need = /^\/\/ needs: (.*)/m.exec(read(file))?.[1] ?? 'nothing';
  if (need === 'engine' || need === 'machine' || need === 'nothing') return need;
  throw new Error(`${file} needs "${need}", but a test file can only need "engine" or "machine"`);
}

export interface Shard {
  /** Starts at 1. */
  readonly index: number;
  readonly count: number;
}

/** Returns one part of the files. Those that cannot run concurrently are spread evenly over the parts. */
export function filesInShard(files: readonly string[], { index, count }: Shard): string[] {
  const byNeed = [...Map.groupBy(files, needOf).values()].flat();
  return files.filter((file) => byNeed.indexOf(file) % count === index - 1);
}

const BATCH_FILES_MAX = 70;
/**
 * Matches what would affect other files in the same process: top-level `await`, and changes to process state.
 */
const NEEDS_OWN_PROCESS = [
  /^(\S.* )?await /m,
  /process\.env(\.\w+|\[[^\]]+\])? (\?\?)?= |(delete |\.(assign|set|deleteProperty)\()process\.env/,
  /\bmock\.(timers|\w+\((process|globalThis|fs)\b)/,
  /\bprocess\.(chdir|memoryUsage)/,
];

function groupOf(file: string): string {
  const source = read(file);
  if (NEEDS_OWN_PROCESS.some((pattern) => pattern.test(source))) return file;
  return file.split('/', /^(packages|tests\/sim)\//.test(file) ? 2 : 1).join('/');
}

/**
 * Groups the unit test files of each package into batches that share a process. Starting a process and
 * loading the package takes longer than running most test files.
 */
export function batchesOf(files: readonly string[]): string[][] {
  const groups = Map.groupBy(files, groupOf);
  const batches = [...groups.values()].flatMap((group) =>
    Array.from({ length: Math.ceil(group.length / BATCH_FILES_MAX) }, (_, index) =>
      group.slice(index * BATCH_FILES_MAX, (index + 1) * BATCH_FILES_MAX),
    ),
  );
  // Run the small batches last, so that all jobs finish at about the same time.
  return batches.toSorted((a, b) => b.length - a.length);
}
