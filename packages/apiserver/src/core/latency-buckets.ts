/** Upstream's buckets, in seconds. The standard recording rules select some of these bounds. */
export const SLI_BUCKETS = [
  0.05, 0.1, 0.2, 0.4, 0.6, 0.8, 1, 1.25, 1.5, 2, 3, 4, 5, 6, 8, 10, 15, 20, 30, 45, 60,
];
export const LATENCY_BUCKETS = [0.005, 0.025, ...SLI_BUCKETS];
