const NANOS_PER_UNIT: Readonly<Record<string, bigint>> = {
  ns: 1n,
  us: 1000n,
  // Go accepts both the micro sign and the Greek letter mu.
  µs: 1000n,
  μs: 1000n,
  ms: 1_000_000n,
  s: 1_000_000_000n,
  m: 60_000_000_000n,
  h: 3_600_000_000_000n,
};
const DURATION = /^[+-]?(?:0|(?:(?:\d+(?:\.\d*)?|\.\d+)(?:ns|us|µs|μs|ms|s|m|h))+)$/;
const TERM = /(\d*)\.?(\d*)(ns|us|µs|μs|ms|s|m|h)/g;

/**
 * Parses a Go duration (`1m30s`, `-1.5h`, `0`) into nanoseconds. Returns undefined if the text is invalid.
 */
export function parseDurationNanos(text: string): bigint | undefined {
  if (!DURATION.test(text)) return undefined;
  let nanos = 0n;
  for (const [, whole = '', fraction = '', unit = ''] of text.matchAll(TERM))
    nanos += (BigInt(whole + fraction) * (NANOS_PER_UNIT[unit] ?? 0n)) / 10n ** BigInt(fraction.length);
  return text.startsWith('-') ? -nanos : nanos;
}

/** Parses a Go duration into milliseconds. Returns undefined if the text is invalid. */
export function parseDuration(text: string): number | undefined {
  const nanos = parseDurationNanos(text);
  return nanos === undefined ? undefined : Number(nanos) / 1e6;
}
