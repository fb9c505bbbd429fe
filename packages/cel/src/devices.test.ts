import assert from 'node:assert/strict';
import { test } from 'node:test';
import { deviceSelectorProblem, DeviceSelectors, highestCostOf, type SelectableDevice } from './devices.ts';

const DRIVER = 'dra.example.com';
const GPU: SelectableDevice = {
  attributes: {
    on: { bool: true },
    lanes: { int: 16 },
    model: { string: 'a100' },
    firmware: { version: '1.2.0' },
    'rack.example.com/row': { string: 'b' },
  },
  capacity: { memory: { value: '40Gi' } },
};
const selectors = new DeviceSelectors();
const mine = `device.attributes["${DRIVER}"]`;

/** The expected costs match upstream's for expressions of the same form. */
const MATCHES: [expression: string, isMatch: boolean, cost: number][] = [
  ['true', true, 0],
  [`"other.example.com" in device.attributes`, false, 3],
  [`"rack.example.com" in device.attributes`, true, 3],
  [`device.driver == "${DRIVER}"`, true, 4],
  [`${mine}.on`, true, 4],
  [`${mine}["on"]`, true, 4],
  [`cel.bind(gpu, ${mine}, gpu.on)`, true, 15],
  [`device.attributes["rack.example.com"].row == "b"`, true, 5],
  [`${mine}.lanes > 16`, false, 5],
  [`${mine}.firmware.isGreaterThan(semver("0.0.1"))`, true, 6],
  [`device.capacity["${DRIVER}"].memory.isGreaterThan(quantity("1Ki"))`, true, 6],
  [`"disk" in device.capacity["${DRIVER}"] && device.capacity["${DRIVER}"].disk.sign() > 0`, false, 10],
  [`device.attributes.exists_one(domain, domain == "${DRIVER}")`, true, 164],
  [`${mine}.exists_one(name, name == "model")`, true, 133],
  [`${mine}.model.split("1").size() >= 2`, true, 19],
  [`${mine}.model.matches("[^b]?100")`, true, 18],
  ['device.allowMultipleAllocations == false', true, 3],
];
for (const [expression, isMatch, cost] of MATCHES)
  test(`the device selector ${expression} has the expected result and cost`, () => {
    assert.equal(deviceSelectorProblem(expression), undefined);
    assert.equal(selectors.matches(expression, DRIVER, GPU), isMatch);
    assert.equal(highestCostOf(expression), cost);
  });

test('a missing attribute is an error, but a missing domain is an empty map', () => {
  assert.throws(() => selectors.matches(`${mine}.nothing`, DRIVER, GPU), /no such key: nothing/);
  assert.throws(() => selectors.matches('device.attributes["x"].y', DRIVER, GPU), /no such key: y/);
  assert.equal(selectors.matches('device.attributes["x"].size() == 0', DRIVER, GPU), true);
});

test('an attribute can be a list, and `includes` works for both lists and single values', () => {
  const attributes = {
    ids: { ints: [1, 2] },
    tags: { strings: ['a'] },
    v: { versions: ['1.2.0'] },
    id: { int: 2 },
  };
  const expression = `cel.bind(a, ${mine}, a.ids.includes(2) && a.id.includes(2) && !a.tags.includes("b") &&
    a.ids.all(id, id < 3) && "a" in a.tags && a.v.includes(semver("1.2.0")))`;
  assert.equal(deviceSelectorProblem(expression), undefined);
  assert.equal(selectors.matches(expression, DRIVER, { attributes }), true);
});

test('invalid and expensive expressions are rejected', () => {
  const why = (expression: string) => JSON.stringify(deviceSelectorProblem(expression));
  assert.match(why('?!'), /compilation failed: .*Syntax error/);
  assert.match(why('device.color == "red"'), /undefined field 'color'/);
  assert.match(why('1'), /must evaluate to bool or the unknown type, not int/);
  const digits = '[1, 2, 3, 4, 5, 6, 7, 8, 9, 10]';
  const names = ['a', 'b', 'c', 'd', 'e', 'f', 'g'];
  const nested = names.reduce(
    (inner, name) => `${digits}.all(${name}, ${inner})`,
    "int('1'.find('[0-9]*')) < 100",
  );
  assert.equal(highestCostOf(nested), 85_555_551);
  assert.deepEqual(deviceSelectorProblem(nested), { forbidden: 'too complex, exceeds cost limit' });
});

test('a selector distinguishes identical devices that belong to different drivers', () => {
  for (const driver of [DRIVER, 'other.example.com', DRIVER])
    assert.equal(selectors.matches(`device.driver == "${DRIVER}"`, driver, GPU), driver === DRIVER);
});
