/** Wrongly formatted values of every scalar type. Kubernetes cannot decode any of them. */
const texts = (...values: string[]) => values.map((value) => JSON.stringify(value));

const INTEGERS = ['1.5', '1.0', '1e1', '"1"', '9223372036854775808', 'true'];
const TIMES = [
  '1577836800',
  ...texts('', '2020-01-01', '2020-01-01 00:00:00.000000Z', '2020-01-01T00:00:00.000000'),
  ...texts('2020-02-30T00:00:00.000000Z', '2020-01-01T24:00:00.000000Z', '2020-01-01T00:00:00.000000+0100'),
];

/** The values as JSON texts, by the name of the type, its format or its JSON type. */
export const MALFORMED: Readonly<Record<string, readonly string[]>> = {
  boolean: ['"true"', '1'],
  byte: ['1', ...texts('YQ', 'YQ=', 'Y Q==', '-_-_', 'YQ==YQ==')],
  double: ['"1.5"', 'true'],
  int32: [...INTEGERS, '2147483648'],
  int64: INTEGERS,
  IntOrString: ['1.5', '1.0', '2147483648', 'true', '{}'],
  MicroTime: [
    ...TIMES,
    ...texts('2020-01-01T00:00:00Z', '2020-01-01T00:00:00.123Z', '2020-01-01T00:00:00.123456789Z'),
  ],
  Quantity: ['true', ...texts('', '1Gb', '1gi', '1K', '1 Gi', '1.5.1', '1e', '1,5', '0x10')],
  string: ['1', 'true', '["a"]'],
  Time: TIMES,
};
