/** Counters and gauges as plain data, the form in which some released classes return them. */
import { Metrics } from './metrics.ts';

export interface MetricFamily {
  readonly name: string;
  readonly help: string;
  readonly type: 'counter' | 'gauge';
  readonly samples: readonly MetricSample[];
}

export interface MetricSample {
  readonly labels?: Readonly<Record<string, string>>;
  readonly value: number;
  /** The time of the measurement, if it differs from the scrape time. */
  readonly atMs?: number;
}

/** Returns the counters and gauges that `collectors` set. */
export function familiesOf(...collectors: ((scrape: Metrics) => void)[]): MetricFamily[] {
  const scrape = new Metrics();
  for (const collect of collectors) collect(scrape);
  return storedFamilies(scrape);
}

export function storedFamilies(metrics: Metrics): MetricFamily[] {
  return [...metrics.stored()].flatMap(({ metric: { name, help, type }, samples }) =>
    type === 'histogram'
      ? []
      : [{ name, help, type, samples: samples.map(([labels, { value }]) => ({ labels, value })) }],
  );
}
