/** Counts observations in buckets. It uses only plain numbers, so an observation is very cheap. */
export class Histogram {
  /** Upper bounds in ascending order. */
  readonly bounds: readonly number[];
  /** The number of observations in each bucket (not cumulative). The last bucket counts those above the highest bound. */
  readonly counts: number[];
  sum = 0;

  constructor(bounds: readonly number[]) {
    this.bounds = bounds;
    this.counts = Array.from({ length: bounds.length + 1 }, () => 0);
  }

  /** Creates a histogram with `count` bounds that start at `first` and grow by `factor`, like Prometheus's `ExponentialBuckets`. */
  static exponential(first: number, factor: number, count: number): Histogram {
    return new Histogram(Array.from({ length: count }, (_, i) => first * factor ** i));
  }

  observe(value: number): void {
    const { bounds, counts } = this;
    let bucket = 0;
    while (bucket < bounds.length && value > (bounds[bucket] ?? 0)) bucket++;
    counts[bucket] = (counts[bucket] ?? 0) + 1;
    this.sum += value;
  }

  get count(): number {
    return this.counts.reduce((sum, each) => sum + each, 0);
  }
}
