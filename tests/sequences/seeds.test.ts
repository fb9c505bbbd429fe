/** A few generated sequences for `npm test`. Choose seeds with a light lab and no release, which are the quickest. */
import { test } from 'node:test';
import { generate } from './generate.ts';
import { COMMANDS } from './kind.ts';
import { verify } from './verify.ts';

for (const seed of [10, 17, 29])
  test(`the commands of seed ${seed} give the lab that was asked for`, (t) =>
    verify(t, COMMANDS, generate('hollow', seed)));
