/**
 * A JavaScript number cannot hold every 64-bit integer. An integer that would be serialized with different
 * digits is parsed as a `bigint`. Custom resources and other free-form JSON keep it exactly, and the integer
 * fields of built-in kinds reject it.
 */

/** JSON source text access, which TypeScript's library does not declare. */
const json: JSON & { rawJSON?(text: string): unknown } = JSON;

/**
 * Returns the integer as a number if that keeps its digits, or if it does not fit in 64 bits, in which case
 * Go rounds it too.
 */
export function exactInteger(value: bigint): number | bigint {
  const rounded = Number(value);
  if (String(rounded) === String(value) || BigInt.asIntN(64, value) !== value) return rounded;
  return asBigint(value);
}

/**
 * Like `exactInteger`, but keeps the first integers beyond 64 bits, which would pass for the largest int64.
 */
export function exactYamlInteger(value: bigint): number | bigint {
  return Number(value) === 2 ** 63 && value >= 2n ** 63n ? asBigint(value) : exactInteger(value);
}

function asBigint(value: bigint): bigint {
  // Without this method, `JSON.stringify` throws for a bigint. It is only added once there is such a value.
  if (!('toJSON' in BigInt.prototype))
    // oxlint-disable-next-line no-extend-native -- objects are serialized in many places, and this is the hook that JSON provides
    Object.defineProperty(BigInt.prototype, 'toJSON', {
      value: bigintToJson,
      configurable: true,
      writable: true,
    });
  return value;
}

function bigintToJson(this: bigint): unknown {
  return json.rawJSON?.(String(this));
}

const MANY_DIGITS = /\d{16}/;
const LARGE_INTEGER = /^-?\d{16,19}$/;

/** Like `JSON.parse`, but keeps the digits of 64-bit integers. */
export function parseExactJson(text: string): unknown {
  if (!MANY_DIGITS.test(text)) return JSON.parse(text);
  return JSON.parse(text, (_key, value: unknown, { source = '' }: { source?: string } = {}) =>
    LARGE_INTEGER.test(source) ? exactInteger(BigInt(source)) : value,
  );
}
