/**
 * Eviction thresholds, which define when a node is low on a resource, as in
 * `--eviction-hard=memory.available<100Mi,nodefs.available<10%`.
 */
import { bytesOf } from '@kubelab/api';

export const SIGNALS = [
  'memory.available',
  'nodefs.available',
  'nodefs.inodesFree',
  'imagefs.available',
  'imagefs.inodesFree',
  'pid.available',
] as const;
export type Signal = (typeof SIGNALS)[number];

export interface Threshold {
  readonly signal: Signal;
  /** Either an absolute amount, or a fraction (0 to 1) of the capacity. */
  readonly value: { readonly amount: number } | { readonly share: number };
  /** Time for which the threshold must be exceeded before pods are evicted; 0 for hard thresholds. */
  readonly graceMs: number;
}

/** The capacity and the available amount of a resource. */
export interface Measurement {
  readonly available: number;
  readonly capacity: number;
}

export type Measurements = Partial<Readonly<Record<Signal, Measurement>>>;

/** Upstream's `--eviction-hard` on Linux. */
export const EVICTION_HARD_DEFAULT = [
  'memory.available<100Mi',
  'nodefs.available<10%',
  'nodefs.inodesFree<5%',
  'imagefs.available<15%',
  'imagefs.inodesFree<5%',
];

/** Parses eviction thresholds. A value of 0, 0% or 100% disables the threshold. */
export function parseThresholds(flag: string, texts: readonly string[], graceMs = 0): Threshold[] {
  return texts.flatMap((text) => {
    const [signal = '', value = ''] = text.split('<').map((part) => part.trim());
    if (!isSignal(signal) || value === '') {
      const known = SIGNALS.join(', ');
      throw new Error(`--${flag}: "${text}" is not of the form SIGNAL<VALUE; signals are ${known}`);
    }
    if (value === '100%') return [];
    const isShare = value.endsWith('%');
    const number = isShare ? Number(value.slice(0, -1)) / 100 : amountOf(flag, text, value);
    if (!Number.isFinite(number) || number < 0 || (isShare && number >= 1)) {
      throw new Error(`--${flag}: "${text}" has an invalid value`);
    }
    return number === 0 ? [] : [{ signal, value: isShare ? { share: number } : { amount: number }, graceMs }];
  });
}

function amountOf(flag: string, text: string, value: string): number {
  try {
    return bytesOf(value);
  } catch (cause) {
    throw new Error(`--${flag}: "${text}" has no quantity after "<"`, { cause });
  }
}

function isSignal(name: string): name is Signal {
  return SIGNALS.some((signal) => signal === name);
}

/**
 * Parses the soft thresholds. `graceMs` maps each signal to how long its threshold must be exceeded, from
 * values such as `memory.available=1m30s`.
 */
export function softThresholds(texts: readonly string[], graceMs: ReadonlyMap<string, number>): Threshold[] {
  return parseThresholds('eviction-soft', texts).map((threshold) => {
    const grace = graceMs.get(threshold.signal);
    if (grace === undefined) {
      throw new Error(
        `--eviction-soft: ${threshold.signal} needs a duration in --eviction-soft-grace-period`,
      );
    }
    return { ...threshold, graceMs: grace };
  });
}

export function thresholdAmount({ value }: Threshold, capacity: number): number {
  return 'amount' in value ? value.amount : value.share * capacity;
}

/** Returns the amounts that the hard thresholds reserve, keyed by resource name. */
export function reservedByThresholds(
  thresholds: readonly Threshold[],
  capacity: Readonly<Record<string, number>>,
): Record<string, number> {
  const reserved: Record<string, number> = {};
  for (const threshold of thresholds) {
    const name = { 'memory.available': 'memory', 'nodefs.available': 'ephemeral-storage' }[
      threshold.signal as string
    ];
    if (name === undefined || threshold.graceMs > 0) continue;
    reserved[name] = Math.ceil(thresholdAmount(threshold, capacity[name] ?? 0));
  }
  return reserved;
}
