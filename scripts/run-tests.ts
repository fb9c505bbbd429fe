import { run } from 'node:test';
import { spec } from 'node:test/reporters';
import { globSync, mkdtempSync, rmSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join, relative, resolve } from 'node:path';

/**
 * Runs the tests: `unit` (fast, nothing installed), `e2e` (real processes, kernels, containers), `all` (both of these), `long` (the
 * thorough ones in `*.long.test.ts`, which take too long for every change), `beside` (a lab compared with Kubernetes), or `guest` (in a
 * virtual machine). Another argument selects files by name. At the end it prints the slowest files, the reason for each skipped
 * test, and the totals.
 */
const ROOT = resolve(import.meta.dirname, '..');
const [lane = 'all', filter = ''] = process.argv.slice(2);

const all = globSync(
  [
    'packages/*/src/**/*.test.ts',
    'tests/**/*.test.ts',
    '{scripts,images}/**/*.test.ts',
    'bench/**/*.test.ts',
  ],
  {
    cwd: ROOT,
  },
).toSorted((a, b) => a.localeCompare(b));
const isLong = (file: string) => file.endsWith('.long.test.ts');
const isBeside = (file: string) => file.startsWith('tests/beside/');
const isGuest = (file: string) => file.startsWith('tests/guest/');
const isE2e = (file: string) => file.endsWith('.e2e.test.ts') || file.startsWith('tests/');
const picked = all.filter((file) => file.includes(filter));
const quick = picked.filter((file) => !isLong(file) && !isBeside(file) && !isGuest(file));
const lanes = {
  unit: quick.filter((file) => !isE2e(file)),
  e2e: quick.filter(isE2e),
  long: picked.filter(isLong),
  beside: picked.filter(isBeside),
  guest: picked.filter(isGuest),
};

/** No test file takes longer on a machine with two cores, so one that has not ended by then has failed. */
const FILE_TIMEOUT_MS = ({ long: 60, beside: 60, guest: 300 }[lane] ?? 15) * 60_000;
const SLOWEST_FILES_SHOWN = 10;

interface Counts {
  passed: number;
  failed: number;
  skipped: number;
}

const counts: Counts = { passed: 0, failed: 0, skipped: 0 };
const skips = new Set<string>();
const failures: string[] = [];
const secondsByFile = new Map<string, number>();

async function runLane(files: readonly string[], concurrency: number): Promise<void> {
  if (files.length === 0) return;
  const stream = run({
    files: files.map((file) => resolve(ROOT, file)),
    concurrency,
    cwd: ROOT,
    timeout: FILE_TIMEOUT_MS,
  });
  stream.on('test:fail', ({ name, file, details }) => {
    if (details.type === 'suite') return;
    counts.failed++;
    failures.push(`${file?.replace(`${ROOT}/`, '')}: ${name}`);
  });
  stream.on('test:pass', ({ name, skip, details }) => {
    if (skip !== undefined) {
      counts.skipped++;
      skips.add(`${name}: ${skip === true ? 'no reason given' : String(skip)}`);
    } else if (details.type !== 'suite') counts.passed++;
  });
  stream.on('test:summary', ({ file, duration_ms }) => {
    if (file !== undefined) secondsByFile.set(relative(ROOT, file), Math.round(duration_ms / 1000));
  });
  await new Promise<void>((done) => {
    const printed = stream.compose(new spec());
    printed.pipe(process.stdout, { end: false });
    printed.once('end', done);
  });
}

// The members' image is built once for all files that start an engine (tests/support/engine.ts).
const images = mkdtempSync(join(tmpdir(), 'kubelab-images-'));
process.env.KUBELAB_TEST_IMAGES = images;
process.once('exit', () => rmSync(images, { recursive: true, force: true }));

if (lane === 'unit' || lane === 'all') await runLane(lanes.unit, availableParallelism());
// One after the other, because they measure times and share the machine's engine and network.
if (lane === 'e2e' || lane === 'all') await runLane(lanes.e2e, 1);
if (lane === 'long') await runLane(lanes.long, 1);
if (lane === 'beside') await runLane(lanes.beside, 1);
if (lane === 'guest') await runLane(lanes.guest, 1);

const slowest = [...secondsByFile].toSorted(([, a], [, b]) => b - a).slice(0, SLOWEST_FILES_SHOWN);
for (const [file, seconds] of slowest) process.stdout.write(`${`${seconds} s`.padEnd(9)}${file}\n`);
for (const skip of skips) process.stdout.write(`skipped  ${skip}\n`);
for (const failure of failures) process.stdout.write(`failed   ${failure}\n`);
process.stdout.write(`${counts.passed} passed, ${counts.failed} failed, ${counts.skipped} skipped\n`);
process.exit(counts.failed > 0 || counts.passed === 0 ? 1 : 0);
