import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { parse } from 'yaml';
import ipaddr from './ipaddr.ts';
import { stringify } from './yaml.ts';

fc.configureGlobal({ seed: 1 });

test("the sample recording's YAML reads back as the same value", async () => {
  const asJson = (value: unknown): unknown => JSON.parse(JSON.stringify(value));
  const words = fc.array(fc.constantFrom('no', 'a: b', 'web:1', '1e3', 'a #b', '', 'two\nlines', 'Null'));
  await fc.assert(
    fc.property(fc.jsonValue(), words, (value, list) => {
      const object = asJson({ value, nested: [{ list }, list] });
      assert.deepEqual(parse(stringify(object)), object);
    }),
  );
});

test('the sample recording parses IP addresses', () => {
  const hexOf = (text: string) => Buffer.from(ipaddr.parse(text).toByteArray() ?? []).toString('hex');
  assert.deepEqual(['10.0.0.255', 'fd00::a:1', '::'].map(hexOf), [
    '0a0000ff',
    `fd00${'0'.repeat(20)}000a0001`,
    '0'.repeat(32),
  ]);
  assert.deepEqual(['10.1', '10.0.0.256', '010.0.0.1', 'a::b::c', ''].filter(ipaddr.isValid), []);
});
