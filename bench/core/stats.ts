import type { Row } from './measure.ts';

/** Returns the middle value, or the mean of the two middle values. */
export function median(values: readonly number[]): number {
  if (values.length === 0) throw new Error('cannot take the median of an empty list');
  const sorted = values.toSorted((a, b) => a - b);
  const half = sorted.length >> 1;
  const upper = sorted[half] ?? 0;
  return sorted.length % 2 === 1 ? upper : ((sorted[half - 1] ?? 0) + upper) / 2;
}

export function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}

/**
 * Returns two rows: the median and the maximum of `samples`. Only the maximum is compared with the target.
 */
export function spread(what: string, samples: readonly number[], atMost: number, note?: string): Row[] {
  const told = note === undefined ? {} : { note };
  return [
    { what: `${what}, median of ${samples.length}`, unit: 's', value: median(samples), samples, ...told },
    { what: `${what}, maximum`, unit: 's', value: Math.max(...samples), atMost },
  ];
}
