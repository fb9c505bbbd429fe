/** Finds the warnings that a component keeps repeating in a lab's logs. Pure. */
import { attempt } from '@kubelab/component-base';

/** Lines that are closer together than this are one occasion, so that a burst counts once. */
const BURST_MS = 10_000;
/**
 * A warning keeps repeating if it has this many occasions in a row, over at least a minute and without a long
 * pause.
 */
const RUN = { occasions: 5, spanMs: 60_000, pauseMs: 90_000 };
/** A warning also keeps repeating if it has this many occasions, however far apart they are. */
const OCCASIONS_MAX = 20;

/** The operations after which a member stays faulty, and the operations that repair it. */
const REPAIRS: Readonly<Record<string, readonly string[]>> = {
  kill: ['start'],
  stop: ['start'],
  pause: ['resume', 'start'],
  cut: ['reconnect'],
};

/** An entry of the lab's fault log, or another event that restarts components. */
export interface Disturbance {
  readonly atMs: number;
  readonly operation: string;
  readonly members: readonly string[];
}

/**
 * Describes each warning or error that keeps repeating. A line may start with the name of its member. Lines
 * are ignored while a member is faulty, and counting starts again after each disturbance.
 */
export function findRepeatedWarnings(log: string, disturbances: readonly Disturbance[]): string[] {
  const periodOf = periodFinder(disturbances);
  const warnings = log.split('\n').flatMap((line) => {
    const warning = parseWarning(line);
    const period = warning && periodOf(warning.atMs);
    return warning && period !== undefined ? { ...warning, key: `${period} ${warning.key}`, line } : [];
  });

  return [...Map.groupBy(warnings, ({ key }) => key).values()].flatMap((same) => {
    const times = same.map(({ atMs }) => atMs).toSorted((a, b) => a - b);
    if (!keepsRepeating(times)) return [];
    const seconds = Math.round(((times.at(-1) ?? 0) - (times[0] ?? 0)) / 1000);
    return `repeated ${times.length} times in ${seconds} s: ${same.at(-1)?.line}`;
  });
}

/** Two lines have the same key if they differ only in their numbers. */
function parseWarning(line: string): { key: string; atMs: number } | undefined {
  const [, member, json = ''] = /^(.*?)(\{"level":"(?:warn|error)".*)$/.exec(line.trimEnd()) ?? [];
  if (member === undefined) return undefined;
  const entry = attempt(() => JSON.parse(json) as { ts?: string; component?: string });
  // Upstream's etcd also writes JSON, but names no component.
  if (entry?.component === undefined) return undefined;
  return { key: member + json.replaceAll(/\d+/g, '0'), atMs: Date.parse(entry.ts ?? '') };
}

/**
 * Returns a function that gives the number of disturbances before a time, or undefined if a member was faulty
 * then.
 */
function periodFinder(disturbances: readonly Disturbance[]): (atMs: number) => number | undefined {
  let open: { member: string; repairs: readonly string[] }[] = [];
  const periods = disturbances
    .toSorted((a, b) => a.atMs - b.atMs)
    .map(({ atMs, operation, members }) => {
      const isRepaired = ({ member, repairs }: (typeof open)[number]) =>
        operation === 'reset' || (members.includes(member) && repairs.includes(operation));
      const repairs = REPAIRS[operation];
      open = open.filter((fault) => !isRepaired(fault));
      if (repairs !== undefined) open.push(...members.map((member) => ({ member, repairs })));
      return { atMs, isFaulty: open.length > 0 };
    });

  return (atMs) => {
    const index = periods.findLastIndex((period) => period.atMs <= atMs);
    return periods[index]?.isFaulty === true ? undefined : index + 1;
  };
}

function keepsRepeating(times: readonly number[]): boolean {
  let total = 0;
  let run: number[] = [];
  for (const atMs of times) {
    const pauseMs = atMs - (run.at(-1) ?? Number.NEGATIVE_INFINITY);
    if (pauseMs < BURST_MS) continue;
    run = pauseMs > RUN.pauseMs ? [atMs] : [...run, atMs];
    const isLongRun = run.length >= RUN.occasions && atMs - (run[0] ?? atMs) >= RUN.spanMs;
    if (isLongRun || ++total >= OCCASIONS_MAX) return true;
  }
  return false;
}
