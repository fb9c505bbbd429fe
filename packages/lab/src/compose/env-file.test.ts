import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withProfiles } from './env-file.ts';

const add = (text: string) => withProfiles(text, (names) => [...names, 'node-4']);
const remove = (text: string) => withProfiles(text, (names) => names.filter((name) => name !== 'node-4'));

test("adding and removing a profile keeps the user's other lines and profiles", () => {
  for (const [without, added] of [
    ['', 'COMPOSE_PROFILES=node-4\n'],
    ['A=1\n# COMPOSE_PROFILES=x\n', 'A=1\n# COMPOSE_PROFILES=x\nCOMPOSE_PROFILES=node-4\n'],
    ['COMPOSE_PROFILES=mine\r\nA=1\r\n', 'COMPOSE_PROFILES=mine,node-4\r\nA=1\r\n'],
  ] as const) {
    assert.equal(add(without), added);
    assert.equal(add(added), added);
    assert.equal(remove(added), without);
  }
  assert.equal(add('A=1'), 'A=1\nCOMPOSE_PROFILES=node-4\n');
  assert.equal(add('export COMPOSE_PROFILES="a, b" # mine'), 'COMPOSE_PROFILES=a,b,node-4\n');
});
