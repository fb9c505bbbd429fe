/** Replays one seed or runs many. Exit codes: 0 all seeds passed, 1 a check failed, 2 usage. */
import { appendFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { inspect } from 'node:util';
import { parseFlags, UsageError } from '@kubelab/component-base';
import { ifMissing } from '@kubelab/component-base/errors';
import type { PlantedBug } from '../testing/planted.ts';
import { bugNamed, GUARDS, plant, switches } from './bugs.ts';
import { seedLine, type SeedRecord, summary } from './summary.ts';
import type { LineListener } from './world/world.ts';

const FLAGS = {
  seed: { type: 'number', default: 1, description: 'the seed to replay' },
  all: {
    type: 'boolean',
    default: false,
    description: 'also print heartbeats and logs, and do not shorten lines',
  },
  seeds: { type: 'list', description: 'the seeds to run, such as 1-500,731' },
  results: {
    type: 'string',
    description: 'a file to append results to; seeds that it lists are not run again',
  },
  bail: { type: 'boolean', default: false, description: 'stop at the first seed that fails' },
  bug: { type: 'list', description: 'names from bugs.ts or guards.ts, to plant before the run' },
  count: {
    type: 'boolean',
    default: false,
    description: 'plant one --bug at a time (default: disable each guard), and count those that --seeds find',
  },
} as const;

const print = (line: string) => void process.stdout.write(`${line}\n`);

async function runSeed(
  seed: number,
  bugs: readonly PlantedBug[],
  onLine?: LineListener,
): Promise<SeedRecord> {
  switches.active = new Set(bugs.map(({ name }) => name));
  switches.reached.clear();
  // The components are loaded only now, so that a bug can be planted first.
  const { simulateCluster } = await import('./simulation.ts');
  const before = process.cpuUsage();
  const { failure, ...result } = await simulateCluster(seed, onLine);
  const { user, system } = process.cpuUsage(before);
  const record = { ...result, cpuMs: Math.round((user + system) / 1000), failure: failure?.message };
  if (failure !== undefined && onLine !== undefined) print(inspect(failure));
  print(bugs.map(({ name }) => `${name}: `).join('') + seedLine(record));
  return record;
}

function seedsIn(range: string): number[] {
  const [first = 0, last = first] = range.split('-').map(Number);
  if (!/^\d+(-\d+)?$/.test(range) || last < first) throw new UsageError(`invalid range of seeds "${range}"`);
  return Array.from({ length: last - first + 1 }, (_, index) => first + index);
}

/**
 * Looks for a seed that fails with each bug, and returns the runs without bugs. A seed that never reaches
 * a bug's code would give the same writes with the bug, so it is skipped.
 */
async function countFound(bugs: readonly PlantedBug[], seeds: readonly number[]): Promise<SeedRecord[]> {
  const clean = new Map<number, SeedRecord & { reached: Set<string> }>();
  async function finds(seed: number, bug: PlantedBug): Promise<boolean> {
    const record = clean.get(seed) ?? { ...(await runSeed(seed, [])), reached: new Set(switches.reached) };
    clean.set(seed, record);
    if (record.failure !== undefined || !record.reached.has(bug.name)) return false;
    return (await runSeed(seed, [bug])).failure !== undefined;
  }
  const missed = new Set(bugs.map(({ name }) => name));
  for (const bug of bugs)
    for (const seed of new Set([...seeds.filter((one) => one === bug.seed), ...seeds]))
      if (missed.has(bug.name) && (await finds(seed, bug))) missed.delete(bug.name);
  print(`found ${bugs.length - missed.size} of ${bugs.length}; missed: ${[...missed].join(', ') || 'none'}`);
  return [...clean.values()];
}

async function main(argv: readonly string[]): Promise<SeedRecord[]> {
  const { seed, all, seeds, results, bail, bug, count } = parseFlags(FLAGS, {
    argv,
    env: {},
    envPrefix: 'SIM',
  });
  if (count && seeds === undefined) throw new UsageError('--count needs --seeds');
  const bugs = bug?.map(bugNamed) ?? (count ? GUARDS : []);
  plant(bugs);
  if (seeds === undefined)
    return [
      await runSeed(seed, bugs, (line, isDetail) =>
        all ? print(line) : isDetail || print(line.slice(0, 220)),
      ),
    ];
  // Faults cause many errors, whose stacks are expensive. A replay shows them.
  Error.stackTraceLimit = 0;
  if (count) return await countFound(bugs, seeds.flatMap(seedsIn));
  const earlier = results === undefined ? undefined : await readFile(results, 'utf8').catch(ifMissing);
  const records = earlier?.match(/.+/g)?.map((line) => JSON.parse(line) as SeedRecord) ?? [];
  const known = new Set(records.map((record) => record.seed));
  for (const next of seeds.flatMap(seedsIn)) {
    if (known.has(next)) continue;
    const record = await runSeed(next, bugs);
    records.push(record);
    if (results !== undefined) appendFileSync(results, `${JSON.stringify(record)}\n`);
    if (bail && record.failure !== undefined) break;
  }
  print(summary(records));
  return records;
}

try {
  const records = await main(process.argv.slice(2));
  process.exitCode = records.some(({ failure }) => failure !== undefined) ? 1 : 0;
} catch (error) {
  if (!(error instanceof UsageError)) throw error;
  process.stderr.write(`${error.message}\n`);
  process.exitCode = 2;
}
