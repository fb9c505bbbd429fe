import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { test } from 'node:test';
import { composeTexts } from './compose-text.ts';

for (const [name, text] of Object.entries(composeTexts()))
  test(`${name} matches the lab plan (regenerate it with node scripts/generate-compose.ts)`, () => {
    assert.equal(readFileSync(resolve(import.meta.dirname, '..', name), 'utf8'), text);
  });
