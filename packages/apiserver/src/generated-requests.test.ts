import { test } from 'node:test';
import { sendGenerated } from './testing/generated-requests.ts';

test('schema-generated requests for every kind never get a 5xx', () =>
  sendGenerated({ seed: 1, count: 1500 }));
