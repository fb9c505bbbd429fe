import assert from 'node:assert/strict';
import { test } from 'node:test';
import { copyJson } from './values.ts';

test('copyJson returns a deep copy, even of a field named __proto__', () => {
  const text = '{"b":[{"c":null},[1]],"__proto__":{"x":true},"a":"text"}';
  const original: unknown = JSON.parse(text);
  const objectsIn = (value: unknown): unknown[] =>
    typeof value === 'object' && value !== null ? [value, ...Object.values(value).flatMap(objectsIn)] : [];
  const copy = copyJson(original);
  assert.equal(JSON.stringify(copy), text);
  assert.equal(Object.getPrototypeOf(copy), Object.prototype);
  assert.equal(new Set([...objectsIn(original), ...objectsIn(copy)]).size, 10);
});
