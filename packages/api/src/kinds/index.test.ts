import assert from 'node:assert/strict';
import { test } from 'node:test';
import { everyResource } from '../scheme.ts';
import * as builtIn from './built-in.ts';
import { clientRulesOf } from './client-rules.ts';
import { rulesOf } from './index.ts';

test('the rules of every API version of every resource are among the rule sets for built-in kinds', () => {
  const listed = new Set<unknown>(Object.values(builtIn));
  assert.deepEqual(
    everyResource.filter(({ rules }) => !listed.has(rules)),
    [],
  );
});

test('clients and the server use the same field selector and quota rules', () => {
  for (const { group, resource } of everyResource) {
    const [ofClient, ofServer] = [clientRulesOf({ group, resource }), rulesOf({ group, resource })];
    assert.equal(ofClient.fields, ofServer.fields, resource);
    assert.equal(ofClient.quota, ofServer.quota, resource);
  }
});
