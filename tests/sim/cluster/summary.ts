import { RARE_PATHS, SHARE_MIN } from './rare-paths.ts';
import type { ClusterResult } from './simulation.ts';

/** One line of a results file. */
export interface SeedRecord extends Omit<ClusterResult, 'failure'> {
  readonly cpuMs: number;
  readonly failure: string | undefined;
}

export function seedLine({
  seed,
  timings,
  simulatedMs,
  writeCount,
  convergedMs,
  cpuMs,
  digest,
  failure,
}: SeedRecord): string {
  if (failure !== undefined) return `seed ${seed} FAILED: ${failure}`;
  return (
    `seed ${seed}: ${timings} timings, ${seconds(simulatedMs)} in ${cpuMs} ms of CPU, ${writeCount} writes, ` +
    `converged after ${seconds(convergedMs)}, trace ${digest.slice(0, 12)}`
  );
}

export function summary(records: readonly SeedRecord[]): string {
  const sum = (valueOf: (record: SeedRecord) => number) =>
    records.reduce((total, one) => total + valueOf(one), 0);
  const failed = records.filter(({ failure }) => failure !== undefined);
  const [simulatedMs, cpuMs] = [sum((one) => one.simulatedMs), sum((one) => one.cpuMs)];
  const names = [...new Set(records.flatMap(({ counts }) => Object.keys(counts)))].toSorted();
  return [
    `${records.length} seeds, ${failed.length} failed, ${sum((one) => one.writeCount)} writes, ` +
      `${seconds(simulatedMs)} simulated in ${seconds(cpuMs)} of CPU (${Math.round(simulatedMs / cpuMs)} times as fast)`,
    names.map((name) => `${name} ${sum(({ counts }) => counts[name] ?? 0)}`).join(', '),
    ...[...Map.groupBy(records, ({ timings }) => timings)].flatMap(([timings, some]) => [
      `${timings} timings, recovery from a dead node: ${distribution(some, (one) => one.recoveriesMs)}`,
      `${timings} timings, convergence: ${distribution(some, (one) => (one.failure ? [] : [one.convergedMs]))}`,
    ]),
    ...rarePaths(records),
    ...failed.map(({ seed }) => `replay: npm run sim:cluster -- --seed ${seed}`),
  ].join('\n');
}

/** Lists the rare paths, the rarest first. What a scripted race does is not counted. */
function rarePaths(records: readonly SeedRecord[]): string[] {
  const random = records.filter(({ counts }) => counts['race'] === undefined);
  const rows = RARE_PATHS.map((name) => ({
    name,
    seeds: random.filter(({ counts }) => name in counts).length,
  }));
  return [
    'rare paths, and the share of seeds in which they ran without a script:',
    ...rows
      .toSorted((a, b) => a.seeds - b.seeds)
      .map(({ name, seeds }) => {
        const percent = `${Math.floor((100 * seeds) / records.length)} %`.padStart(7);
        return `${percent}  ${name}${seeds / records.length < SHARE_MIN ? ' (too rare)' : ''}`;
      }),
  ];
}

function distribution(
  records: readonly SeedRecord[],
  samplesOf: (record: SeedRecord) => readonly number[],
): string {
  const samples = records
    .flatMap((one) => samplesOf(one).map((ms) => ({ ms, seed: one.seed })))
    .toSorted((a, b) => a.ms - b.ms);
  if (samples.length === 0) return 'no samples';
  const at = (share: number) => seconds(samples[Math.ceil(share * samples.length) - 1]?.ms ?? 0);
  return `${samples.length} samples, median ${at(0.5)}, p90 ${at(0.9)}, p99 ${at(0.99)}, max ${at(1)} (seed ${samples.at(-1)?.seed})`;
}

function seconds(ms: number): string {
  return `${(ms / 1000).toFixed(1)} s`;
}
