import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import {
  addQuantities,
  bytesOf,
  canonicalQuantity,
  compareQuantities,
  cpuMillis,
  formatQuantity,
  isQuantity,
  parseQuantity,
  quantityOfBytes,
  quantityOfMillis,
  quantityValue,
  subtractQuantities,
} from './quantity.ts';

fc.configureGlobal({ seed: 1 });

test("the canonical form keeps the input's suffix format", () => {
  const cases: [given: string | number, want: string][] = [
    ['0', '0'],
    ['0Gi', '0'],
    ['0.5', '500m'],
    ['1000m', '1'],
    ['1500m', '1500m'],
    ['1.5Gi', '1536Mi'],
    ['1024Mi', '1Gi'],
    ['1023', '1023'],
    ['1000Ki', '1000Ki'],
    ['1Ki', '1Ki'],
    ['512', '512'],
    ['0.5Ki', '512'],
    ['0.0001Ki', '102400u'],
    ['12e6', '12e6'],
    ['1e3', '1e3'],
    ['1E3', '1e3'],
    ['1E', '1E'],
    ['1000E', '1e21'],
    ['0.9n', '1n'],
    ['-0.9n', '-1n'],
    ['-250m', '-250m'],
    ['+1', '1'],
    ['1.', '1'],
    ['.5', '500m'],
    ['1.2345', '1234500u'],
    ['18446744073709551616', '18446744073709551616'],
    ['8Ei', '9223372036854775807'],
    [2, '2'],
    [0.1, '100m'],
  ];
  for (const [given, want] of cases) assert.equal(canonicalQuantity(given), want, `${given}`);
});

test('invalid quantities are rejected', () => {
  for (const text of [
    '',
    ' ',
    '.',
    'm',
    '1x',
    '1 Gi',
    '1KiB',
    '1e',
    '--1',
    '1e99999999',
    'Infinity',
    '0x10',
    '1.2.3',
  ]) {
    assert.equal(isQuantity(text), false, JSON.stringify(text));
  }
});

test('quantities convert to and from millicores and bytes', () => {
  assert.equal(cpuMillis('250m'), 250);
  assert.equal(cpuMillis('1'), 1000);
  assert.equal(cpuMillis('1n'), 1);
  assert.equal(bytesOf('1.5Gi'), 1_610_612_736);
  assert.equal(bytesOf('1500m'), 2);
  assert.equal(quantityOfMillis(1500), '1500m');
  assert.equal(quantityOfBytes(1_073_741_824), '1Gi');
});

test('a sum uses the format of its first non-zero operand', () => {
  assert.equal(addQuantities('0', '1Gi'), '1Gi');
  assert.equal(addQuantities('512Mi', '0.5Gi'), '1Gi');
  assert.equal(addQuantities('250m', '750m'), '1');
  assert.equal(subtractQuantities('1Gi', '1Mi'), '1023Mi');
});

const suffix = fc.constantFrom('', 'm', 'u', 'n', 'k', 'M', 'G', 'Ki', 'Mi', 'Gi', 'Ti', 'e3', 'E-3');
const text = fc
  .tuple(
    fc.constantFrom('', '-', '+'),
    fc.nat(1_000_000),
    fc.option(fc.nat(99_999), { nil: undefined }),
    suffix,
  )
  .map(
    ([sign, whole, fraction, unit]) =>
      `${sign}${whole}${fraction === undefined ? '' : `.${fraction}`}${unit}`,
  );

test('QTY-1 the canonical form parses to the same amount and is stable', async () => {
  await fc.assert(
    fc.property(text, (given) => {
      const canonical = canonicalQuantity(given);
      assert.equal(parseQuantity(canonical).nanos, parseQuantity(given).nanos);
      assert.equal(canonicalQuantity(canonical), canonical);
      assert.doesNotMatch(canonical, /[.+]/);
    }),
  );
});

test('QTY-2 arithmetic is exact: adding and then subtracting gives the original amount', async () => {
  await fc.assert(
    fc.property(text, text, (a, b) => {
      assert.equal(compareQuantities(subtractQuantities(addQuantities(a, b), b), a), 0);
      assert.equal(
        addQuantities(a, b) === addQuantities(b, a) ||
          compareQuantities(addQuantities(a, b), addQuantities(b, a)) === 0,
        true,
      );
    }),
  );
});

test('any amount prints in every format without loss', async () => {
  await fc.assert(
    fc.property(fc.bigInt(-(2n ** 80n), 2n ** 80n), (nanos) => {
      for (const format of ['DecimalSI', 'DecimalExponent'] as const) {
        assert.equal(parseQuantity(formatQuantity({ nanos, format })).nanos, nanos);
      }
    }),
  );
});

test('quantityValue converts quantities to numbers, and invalid text to undefined', () => {
  assert.deepEqual(['250m', '64Mi', '2', '1Pi', 'x', ''].map(quantityValue), [
    0.25,
    67_108_864,
    2,
    2 ** 50,
    undefined,
    undefined,
  ]);
  assert.equal(quantityValue('12345n')?.toFixed(9), '0.000012345');
});
