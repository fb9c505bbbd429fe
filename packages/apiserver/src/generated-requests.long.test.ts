import { test } from 'node:test';
import { sendGenerated } from './testing/generated-requests.ts';

const SEED = Number(process.env['FUZZ_SEED'] ?? Date.now() % 1_000_000);

for (let part = 0; part < 10; part++) {
  test(`2,000 schema-generated requests get timely responses and no unexpected 5xx (FUZZ_SEED=${SEED + part})`, () =>
    sendGenerated({ seed: SEED + part, count: 2000 }));
}
