/**
 * Quantities (`500m`, `1.5Gi`, `12e6`), exact to a nano-unit like `k8s.io/apimachinery/pkg/api/resource`.
 * Invariants
 *   QTY-1  canonical text parses back to the same amount, and formatting it again gives the same text
 *   QTY-2  arithmetic is exact: amounts are whole nano-units in a bigint, never floating point
 */

export type QuantityFormat = 'DecimalSI' | 'BinarySI' | 'DecimalExponent';

export interface ParsedQuantity {
  /** The amount in nano-units (10⁻⁹). */
  readonly nanos: bigint;
  /** The suffix format of the input, which is also used for the output. */
  readonly format: QuantityFormat;
}

/** Thrown for a string that is not a valid quantity. The message matches upstream's. */
export class QuantityError extends Error {
  override readonly name = 'QuantityError';
}

const FORMAT_WRONG =
  "quantities must match the regular expression '^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'";
const SHAPE = /^([+-]?)(\d*)(?:\.(\d*))?([eEinumkKMGTP]*[-+]?\d*)$/;
const TEXT_CHARACTERS_MAX = 128;
const EXPONENT_MAX = 60;

const NANOS = 1_000_000_000n;
const NANOS_PER_MILLI = 1_000_000n;
/** As in upstream, an amount with a binary suffix is silently capped at 2⁶³-1 units. */
const BINARY_NANOS_MAX = ((1n << 63n) - 1n) * NANOS;

const DECIMAL_EXPONENTS: Readonly<Record<string, number>> = {
  n: -9, u: -6, m: -3, '': 0, k: 3, M: 6, G: 9, T: 12, P: 15, E: 18,
}; // biome-ignore format: a table
const DECIMAL_SUFFIXES = new Map(Object.entries(DECIMAL_EXPONENTS).map(([suffix, exp]) => [exp, suffix]));
const BINARY_SUFFIXES = ['', 'Ki', 'Mi', 'Gi', 'Ti', 'Pi', 'Ei'];

/**
 * A cache, because nearly all objects use the same few amounts and each request parses them several times.
 */
const known = new Map<string | number, ParsedQuantity>();
const KNOWN_MAX = 1000;

/** Parses text or a JSON number to an exact amount. Throws QuantityError. */
export function parseQuantity(value: string | number): ParsedQuantity {
  const found = known.get(value);
  if (found !== undefined) return found;
  const quantity = parseText(typeof value === 'number' ? String(value) : value);
  if (known.size >= KNOWN_MAX) known.clear();
  known.set(value, quantity);
  return quantity;
}

function parseText(text: string): ParsedQuantity {
  const match = text.length <= TEXT_CHARACTERS_MAX ? SHAPE.exec(text) : null;
  const [, sign = '', whole = '', fraction = '', suffix = ''] = match ?? [];
  if (match === null || text === '') throw new QuantityError(FORMAT_WRONG);
  if (whole === '' && fraction === '') throw new QuantityError('unable to parse numeric part of quantity');

  const digits = BigInt(whole + fraction);
  const scale = interpretSuffix(suffix);
  if (scale === undefined) throw new QuantityError("unable to parse quantity's suffix");

  let { format } = scale;
  let nanos: bigint;
  if (format === 'BinarySI') {
    nanos = divideAwayFromZero(
      digits * (1n << BigInt(scale.exponent)) * NANOS,
      10n ** BigInt(fraction.length),
    );
    if (nanos > BINARY_NANOS_MAX) nanos = BINARY_NANOS_MAX;
    if (nanos > 0n && nanos < NANOS) format = 'DecimalSI';
  } else {
    nanos = timesPowerOfTen(digits, scale.exponent - fraction.length + 9);
  }
  return { nanos: sign === '-' ? -nanos : nanos, format };
}

export function isQuantity(value: unknown): value is string | number {
  if (typeof value !== 'string' && typeof value !== 'number') return false;
  try {
    parseQuantity(value);
    return true;
  } catch (err) {
    if (err instanceof QuantityError) return false;
    throw err;
  }
}

function interpretSuffix(suffix: string): { exponent: number; format: QuantityFormat } | undefined {
  const decimal = DECIMAL_EXPONENTS[suffix];
  if (decimal !== undefined) return { exponent: decimal, format: 'DecimalSI' };
  const binary = BINARY_SUFFIXES.indexOf(suffix);
  if (binary > 0) return { exponent: binary * 10, format: 'BinarySI' };
  if (!/^[eE][-+]?\d+$/.test(suffix)) return undefined;
  const exponent = Number(suffix.slice(1));
  // No real resource needs a larger exponent. Without the limit, a short string could expand to gigabytes of
  // digits.
  return exponent <= EXPONENT_MAX
    ? { exponent: Math.max(exponent, -EXPONENT_MAX * 2), format: 'DecimalExponent' }
    : undefined;
}

/**
 * Multiplies `digits` by a power of ten. Fractions of a nano-unit are rounded away from zero, so that a small
 * request never becomes zero.
 */
function timesPowerOfTen(digits: bigint, exponent: number): bigint {
  if (exponent >= 0) return digits * 10n ** BigInt(exponent);
  return divideAwayFromZero(digits, 10n ** BigInt(-exponent));
}

function divideAwayFromZero(dividend: bigint, divisor: bigint): bigint {
  const quotient = dividend / divisor;
  if (dividend % divisor === 0n) return quotient;
  return dividend < 0n ? quotient - 1n : quotient + 1n;
}

/** Rounds towards +∞, like upstream's `Value()` and `MilliValue()`. */
function divideUp(dividend: bigint, divisor: bigint): bigint {
  const quotient = dividend / divisor;
  return dividend > 0n && dividend % divisor !== 0n ? quotient + 1n : quotient;
}

/**
 * Formats the amount in canonical form: without a fraction, and with the largest suffix that loses no
 * precision.
 */
export function formatQuantity(q: ParsedQuantity): string {
  if (q.nanos === 0n) return '0';
  const isWhole = q.nanos % NANOS === 0n;
  const isSmall = q.nanos > -1024n * NANOS && q.nanos < 1024n * NANOS;
  if (q.format === 'BinarySI' && isWhole && !isSmall) return formatBinary(q.nanos / NANOS);
  return formatDecimal(q.nanos, q.format === 'DecimalExponent' ? 'DecimalExponent' : 'DecimalSI');
}

function formatBinary(units: bigint): string {
  let amount = units;
  let power = 0;
  while (power < BINARY_SUFFIXES.length - 1 && amount % 1024n === 0n) {
    amount /= 1024n;
    power += 1;
  }
  return `${amount}${BINARY_SUFFIXES[power]}`;
}

function formatDecimal(nanos: bigint, format: 'DecimalSI' | 'DecimalExponent'): string {
  let amount = nanos;
  let exponent = -9;
  while (amount % 1000n === 0n) {
    amount /= 1000n;
    exponent += 3;
  }
  if (exponent === 0) return amount.toString();
  const suffix = format === 'DecimalSI' ? DECIMAL_SUFFIXES.get(exponent) : undefined;
  return `${amount}${suffix ?? `e${exponent}`}`;
}

/** Converts `0.5` to `500m` and `1024Mi` to `1Gi`. Throws QuantityError. */
export function canonicalQuantity(value: string | number): string {
  return formatQuantity(parseQuantity(value));
}

/** Returns a negative number, zero or a positive number, as `sort` expects. */
export function compareQuantities(a: string | number, b: string | number): number {
  const difference = parseQuantity(a).nanos - parseQuantity(b).nanos;
  return difference < 0n ? -1 : difference > 0n ? 1 : 0;
}

/** Returns the sum, in the format of `a`, or in the format of `b` if `a` is zero. */
export function addQuantities(a: string | number, b: string | number): string {
  return combine(a, b, 1n);
}

export function subtractQuantities(a: string | number, b: string | number): string {
  return combine(a, b, -1n);
}

function combine(a: string | number, b: string | number, sign: bigint): string {
  const left = parseQuantity(a);
  const right = parseQuantity(b);
  const format = left.nanos === 0n ? right.format : left.format;
  return formatQuantity({ nanos: left.nanos + sign * right.nanos, format });
}

/** Converts a CPU quantity to millicores, rounding up (`250m` → 250). */
export function cpuMillis(value: string | number): number {
  return Number(divideUp(parseQuantity(value).nanos, NANOS_PER_MILLI));
}

/**
 * Converts a quantity to whole units, such as bytes or a number of pods, rounding up (`1.5Gi` → 1610612736).
 */
export function bytesOf(value: string | number): number {
  return Number(divideUp(parseQuantity(value).nanos, NANOS));
}

/**
 * Converts a quantity to a floating-point number (`250m` → 0.25). Returns undefined if the text is not a
 * quantity.
 */
export function quantityValue(text: string): number | undefined {
  if (!isQuantity(text)) return undefined;
  const { nanos } = parseQuantity(text);
  return Number(nanos / NANOS) + Number(nanos % NANOS) / Number(NANOS);
}

/** Formats a number of milli-units as a quantity (1500 → `1500m`, 2000 → `2`). */
export function quantityOfMillis(millis: number): string {
  return formatQuantity({ nanos: BigInt(Math.round(millis)) * NANOS_PER_MILLI, format: 'DecimalSI' });
}

/** Formats a number of bytes as a quantity with a binary suffix (1073741824 → `1Gi`). */
export function quantityOfBytes(bytes: number): string {
  return formatQuantity({ nanos: BigInt(Math.round(bytes)) * NANOS, format: 'BinarySI' });
}
