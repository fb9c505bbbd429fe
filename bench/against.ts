/** Runs benchmarks in this checkout and in another commit, in alternating rounds, and prints the ratios. */
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import {
  existsSync,
  mkdirSync,
  mkdtempDisposableSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { ownName, ROOT } from '../tests/support/lab.ts';
import { compare, comparisonHeader, type Round, renderComparison } from './core/comparison.ts';
import type { Row } from './core/measure.ts';
import { machine } from './support/machine.ts';

interface Options {
  readonly commit: string;
  readonly names: readonly string[];
  readonly rounds: number;
  /** The flags for each run of a benchmark. */
  readonly flags: readonly string[];
  readonly json: string | undefined;
}

const tell = (line: string) => process.stderr.write(`  … ${line}\n`);

/** Returns the hash of a commit, tag or branch, or undefined if this clone does not have it. */
export function resolveCommit(name: string): string | undefined {
  const args = ['rev-parse', '--verify', '--short=9', '--end-of-options', `${name}^{commit}`];
  const { status, stdout } = spawnSync('git', args, { cwd: ROOT, encoding: 'utf8' });
  return status === 0 ? stdout.trim() : undefined;
}

/** Returns the exit code. */
export async function runAgainst({ commit, names, rounds, flags, json }: Options): Promise<number> {
  // After a signal, wait until the running benchmark has removed its labs. The terminal sends it SIGINT
  // itself.
  const [stopping, terminating] = [new AbortController(), new AbortController()];
  process.on('SIGINT', () => stopping.abort());
  process.on('SIGTERM', () => [stopping, terminating].forEach((one) => one.abort()));

  const roots = { ours: ROOT, theirs: unpack(commit) };
  for (const root of Object.values(roots)) warmUp(root);
  if (spawnSync('git', ['diff', '--quiet', commit, '--', 'bench/*/*.ts'], { cwd: ROOT }).status !== 0)
    tell(`each side runs its own benchmarks, and they differ: see "git diff ${commit} -- bench"`);

  process.stdout.write(`${comparisonHeader(commit)}\n`);
  const report = [];
  let hasFailed = false;
  for (const name of names) {
    const done: Round[] = [];
    for (let round = 1; round <= rounds; round++) {
      const rows: Record<keyof Round, readonly Row[]> = { ours: [], theirs: [] };
      // The sides take turns at going first, so that a machine that slows down favours neither.
      for (const side of round % 2 === 1 ? (['theirs', 'ours'] as const) : (['ours', 'theirs'] as const)) {
        tell(`${name}: round ${round} of ${rounds}, ${side === 'ours' ? 'this checkout' : commit}`);
        rows[side] = await runBenchmark(roots[side], [name, ...flags], terminating.signal);
        if (stopping.signal.aborted) return 1;
        hasFailed ||= rows[side].some(({ failed }) => failed !== undefined);
      }
      done.push(rows);
    }

    const rows = compare(done);
    for (const row of rows) process.stdout.write(`${renderComparison(name, row)}\n`);
    report.push({ name, rows });
    const saved = { machine: machine(), against: commit, measures: report };
    if (json !== undefined) writeFileSync(json, `${JSON.stringify(saved, undefined, 2)}\n`);
  }
  return hasFailed ? 1 : 0;
}

/** Returns a folder with the commit's files. It is kept for later runs, together with its dependencies. */
function unpack(commit: string): string {
  const folder = join(ROOT, '.cache/bench', commit);
  if (existsSync(folder)) return folder;

  mkdirSync(dirname(folder), { recursive: true });
  const draft = mkdtempSync(`${folder}-`);
  const input = execFileSync('git', ['archive', commit], { cwd: ROOT, maxBuffer: Infinity });
  execFileSync('tar', ['-xf', '-'], { cwd: draft, input });
  renameSync(draft, folder);
  return folder;
}

/**
 * Starts a lab once, so that no round pays for installing the dependencies, or for building the bundles and
 * the dashboard.
 */
function warmUp(root: string): void {
  tell(`preparing ${root}`);
  using home = mkdtempDisposableSync(join(tmpdir(), 'kubelab-test-'));
  const kubelab = (...words: string[]) =>
    execFileSync(join(root, 'kubelab'), [...words, '--name', ownName('warm-up')], {
      env: { ...process.env, KUBELAB_HOME: home.path },
      stdio: 'pipe',
    });
  try {
    kubelab('up', '--driver=hollow', '--nodes=1', '--etcd=1', '--apiservers=1');
  } finally {
    kubelab('down');
  }

  // A lab builds the dashboard in the background, but the benchmarks' labs are removed before that has
  // finished.
  execFileSync(process.execPath, [join(root, 'packages/dashboard/page/build.ts')], { stdio: 'pipe' });
}

/** Runs one benchmark of the checkout at `root`, with the Node.js that the checkout has installed. */
async function runBenchmark(
  root: string,
  args: readonly string[],
  signal: AbortSignal,
): Promise<readonly Row[]> {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'kubelab-bench-'));
  const file = join(folder.path, 'results.json');
  const child = spawn('node', ['bench/main.ts', ...args, '--json', file], {
    cwd: root,
    env: { ...process.env, PATH: `${join(root, 'node_modules/.bin')}:${process.env.PATH}` },
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  const terminate = () => child.kill();
  signal.addEventListener('abort', terminate);
  const [code] = await once(child, 'exit');
  signal.removeEventListener('abort', terminate);

  if (!existsSync(file)) return [{ what: 'the run', unit: 's', failed: `exit code ${code} in ${root}` }];
  const { measures } = JSON.parse(readFileSync(file, 'utf8')) as { measures: { rows: Row[] }[] };
  return measures.flatMap(({ rows }) => rows);
}
