import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { test } from 'node:test';
import { parse } from 'yaml';
import { composeFile, composeMtuOverlay, composeOverlay } from '../packages/lab/src/compose/file.ts';
import { composeTexts } from './compose-text.ts';

const texts = composeTexts();

for (const [name, text] of Object.entries(texts))
  test(`${name} matches the lab plan (regenerate it with node scripts/generate-compose.ts)`, () => {
    assert.equal(readFileSync(resolve(import.meta.dirname, '..', name), 'utf8'), text);
  });

test('the anchors resolve to exactly the settings of the plan', () => {
  const resolved = Object.values(texts).map((text) => {
    const file = parse(text, { merge: true, maxAliasCount: -1 }) as object;
    return Object.fromEntries(Object.entries(file).filter(([key]) => !key.startsWith('x-')));
  });
  assert.deepEqual(resolved, [
    composeFile(),
    composeOverlay('dual'),
    composeOverlay('ipv6'),
    composeMtuOverlay(),
  ]);
});

test('shared settings are written once', () => {
  for (const key of ['image', 'restart', 'logging', 'cpu_shares', 'dns_opt', 'mem_limit', 'working_dir'])
    assert.equal(texts['docker-compose.yml']?.split(` ${key}:`).length, 2, key);
});
