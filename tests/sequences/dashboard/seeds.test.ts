/** A few generated sequences for `npm test`. Together they have a token, a fault, the time bar and failing requests. */
import { test } from 'node:test';
import { verify } from '../verify.ts';
import { generate } from './generate.ts';
import { DASHBOARD } from './run.ts';

for (const seed of [4, 6, 12])
  test(`the dashboard agrees with the API after each step of seed ${seed}`, (t) =>
    verify(t, DASHBOARD, generate('hollow', seed)));
