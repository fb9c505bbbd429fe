import { randomBytes, randomUUID } from 'node:crypto';
import type { Random } from './random.ts';

/** The production implementation of `Random`, which is not seeded. */
export const realRandom: Random = {
  float: () => Math.random(),
  int: (below) => Math.floor(Math.random() * below),
  bytes: (length) => randomBytes(length),
  uuid: () => randomUUID(),
};
