/**
 * Collects the coverage files that Node.js processes write to `NODE_V8_COVERAGE`, and merges them. Node's
 * test runner can only merge the files of one run, and `run-tests.ts` makes many.
 */
import { globSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import type { Profiler } from 'node:inspector';
import { stripTypeScriptTypes } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { ROOT } from './lanes.ts';

const REPORT = '.cache/coverage/not-run.txt';
const RAW_FOLDER = join(ROOT, '.cache/coverage/v8');

export interface FileCoverage {
  readonly path: string;
  readonly isLoaded: boolean;
  /** The lines that contain code, and whether that code ran. A line counts as run only if all of it did. */
  readonly lines: readonly { readonly number: number; readonly hasRun: boolean }[];
}

/** Matches lines that are empty, or have only a comment or closing brackets. */
const NOT_CODE = /^\s*(\/\/.*|\/?\*.*|[)\]};,\s]*)$/;

/** Makes the processes that start from now on write their coverage. */
export function startCoverage(): void {
  rmSync(RAW_FOLDER, { recursive: true, force: true });
  mkdirSync(RAW_FOLDER, { recursive: true });
  process.env.NODE_V8_COVERAGE = RAW_FOLDER;
  // V8 does not count the branches of functions that it loads from the compile cache.
  process.env.NODE_DISABLE_COMPILE_CACHE = '1';
}

/** Writes the lines that did not run to the report file, and returns a table with each package's coverage. */
export function reportCoverage(): string[] {
  const exclude = ['**/*.test.ts', '**/testing/**', '**/e2e/**', '**/generated/**'];
  const paths = globSync('packages/*/src/**/*.ts', { cwd: ROOT, exclude }).toSorted();
  const files = mergeCoverage(RAW_FOLDER, ROOT, paths);
  rmSync(RAW_FOLDER, { recursive: true });
  writeFileSync(join(ROOT, REPORT), files.map(gapsOf).join(''));
  const packages = Map.groupBy(files, ({ path }) => path.split('/', 2).join('/')).set('total', files);
  const rows = [...packages].map(([name, members]) => {
    const lines = members.flatMap((file) => file.lines);
    const percent = (100 * lines.filter(({ hasRun }) => hasRun).length) / (lines.length || 1);
    return `${percent.toFixed(1).padStart(5)} % of ${String(lines.length).padStart(6)} lines  ${name}`;
  });
  return [...rows, `${REPORT} lists the lines that did not run.`];
}

/** Returns the file's line in the report, such as `a.ts: 3-7 12`, or nothing if all its code ran. */
export function gapsOf({ path, isLoaded, lines }: FileCoverage): string {
  const gaps = lines.flatMap(({ number, hasRun }, index) => {
    if (hasRun || lines[index - 1]?.hasRun === false) return [];
    const next = lines.findIndex((line, at) => at > index && line.hasRun);
    const last = lines.at(next < 0 ? -1 : next - 1)?.number;
    return last === number ? `${number}` : `${number}-${last}`;
  });
  return gaps.length === 0 ? '' : `${path}: ${isLoaded ? gaps.join(' ') : 'not loaded'}\n`;
}

/** Returns the coverage of the files at `paths`, which are relative to `root`. */
export function mergeCoverage(folder: string, root: string, paths: readonly string[]): FileCoverage[] {
  // V8's offsets apply to the source without its types, which Node.js replaces with spaces.
  const files = paths.map((path) => ({
    path,
    source: stripTypeScriptTypes(readFileSync(join(root, path), 'utf8')),
  }));
  const byUrl = new Map(files.map((file) => [pathToFileURL(join(root, file.path)).href, file]));
  /** For each loaded file, 1 for each character that ran in any process. */
  const hasRun = new Map<string, Uint8Array>();
  for (const name of readdirSync(folder))
    for (const { url, functions } of scriptsIn(join(folder, name))) {
      const file = byUrl.get(url);
      if (file === undefined) continue;
      const ran = new Uint8Array(file.source.length);
      // V8 lists a range before the ranges that it contains.
      for (const { startOffset, endOffset, count } of functions.flatMap(({ ranges }) => ranges))
        ran.fill(count > 0 ? 1 : 0, startOffset, endOffset);
      const before = hasRun.get(file.path);
      if (before !== undefined) for (let at = 0; at < ran.length; at++) ran[at] ||= before[at] ?? 0;
      hasRun.set(file.path, ran);
    }
  return files.map(({ path, source }) => ({
    path,
    isLoaded: hasRun.has(path),
    lines: linesOf(source, hasRun.get(path)),
  }));
}

function scriptsIn(file: string): readonly Profiler.ScriptCoverage[] {
  try {
    return (JSON.parse(readFileSync(file, 'utf8')) as Profiler.TakePreciseCoverageReturnType).result;
  } catch (error) {
    // A process that is killed while it exits leaves an incomplete file.
    if (error instanceof SyntaxError) return [];
    throw error;
  }
}

function linesOf(source: string, ran: Uint8Array | undefined): FileCoverage['lines'] {
  let end = -1;
  return source.split('\n').flatMap((line, index) => {
    const start = end + 1;
    end = start + line.length;
    if (NOT_CODE.test(line)) return [];
    return { number: index + 1, hasRun: ran !== undefined && !ran.subarray(start, end).includes(0) };
  });
}
