import assert from 'node:assert/strict';
import { test } from 'node:test';
import { alwaysFails, failed, passed, unsure, worstOf } from './steps.ts';

test('an endpoint that fails does not hide one whose result is unknown', async () => {
  const broken = failed('Socket', 'no-listener', 'closed', 'Listen.');
  for (const [other, statuses] of [
    [unsure('Ingress', 'unclear'), 'unknown,failed'],
    [passed('Socket', 'open'), 'failed'],
    [broken, 'failed'],
  ] as const) {
    const steps = await worstOf([other, broken], (step) => Promise.resolve([step]));
    assert.equal(steps.map(({ status }) => status).join(), statuses);
    assert.equal(alwaysFails(steps), other === broken);
  }
});
