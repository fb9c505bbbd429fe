import assert from 'node:assert/strict';
import { test } from 'node:test';
import { expand } from './expand.ts';

test('$(VAR) expansion substitutes defined variables, leaves undefined ones unchanged, and treats $$ as an escape', () => {
  const lookup = (name: string) => ({ A: '1', B: '2' })[name];
  const cases: [string, string][] = [
    ['$(A)-$(B)', '1-2'],
    ['$(C)', '$(C)'],
    ['$$(A)', '$(A)'],
    ['$A $', '$A $'],
    ['$$$(A)', '$1'],
    ['$(A$(B))', '$(A$(B))'],
  ];
  for (const [given, want] of cases) assert.equal(expand(given, lookup), want, given);
});
