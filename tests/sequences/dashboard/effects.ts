/** What all actions in the page have in common. */
import assert from 'node:assert/strict';
import { go } from '../../support/dashboard-lab.ts';
import { viewOf } from './checks.ts';
import { until, type World } from './world.ts';

interface Action {
  readonly act: () => Promise<unknown>;
  readonly verify: () => Promise<unknown>;
}

const REPORTED_ERRORS = '[role=status] > .notice.is-bad, .editor-problem, .time-note';
const IN_PROGRESS = '.actions [aria-busy=true], .editor-bar .is-main:disabled + :disabled + :disabled';

/**
 * Opens a view in a state in which the user can act: in the present, and with an API that answers at times.
 */
export async function reach(world: World, path: string): Promise<void> {
  const { page, network } = world;
  if (network.condition === 'down') await network.set('failing');
  await go(page, path);

  await page.locator('main').waitFor();
  if (await page.locator('.time').isVisible())
    if ((await viewOf(world)).isPast) await page.getByRole('button', { name: 'Live' }).click();
}

/**
 * An action has to have its effect. If a request has failed, it may instead report an error. Returns false in
 * that case.
 */
export async function effect(
  { page, network }: World,
  check: string,
  { act, verify }: Action,
): Promise<boolean> {
  await page.evaluate(
    `for (const each of document.querySelectorAll('[aria-label^="Close the"]:not(.watch *)')) each.click()`,
  );
  const { failureCount } = network;
  await act();

  let isReported = false;
  await until(check, async () => {
    await network.writesDone();
    assert.equal(await page.locator(IN_PROGRESS).count(), 0, 'the action is still in progress');
    isReported = network.failureCount > failureCount && (await page.locator(REPORTED_ERRORS).count()) > 0;
    if (!isReported) await verify();
  });
  return !isReported;
}
