import { test } from 'node:test';

export const steps = { hasFailed: false };

/** A test that builds on those before it. After a failure the others would only wait for their time-outs, so they are skipped. */
export function step(name: string, body: () => Promise<void>): void {
  test(name, async (t) => {
    if (steps.hasFailed) return t.skip('an earlier step has failed');
    steps.hasFailed = true;
    await body();
    steps.hasFailed = false;
  });
}
