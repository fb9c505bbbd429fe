import { test } from 'node:test';

export const steps = { hasFailed: false };

/**
 * Declares a test that depends on the previous ones. After a failure the remaining tests are skipped, because
 * they would only time out.
 */
export function step(name: string, body: () => Promise<void>): void {
  test(name, async (t) => {
    if (steps.hasFailed) return t.skip('an earlier step has failed');
    steps.hasFailed = true;
    await body();
    steps.hasFailed = false;
  });
}
