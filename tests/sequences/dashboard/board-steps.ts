/** The steps on the board and on the time bar. */
import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import { must } from '@kubelab/component-base';
import { type ApiObject, go } from '../../support/dashboard-lab.ts';
import { Failure } from '../failure.ts';
import { checkPage, viewOf } from './checks.ts';
import { effect, reach } from './effects.ts';
import type { Step } from './sequence.ts';
import type { World } from './world.ts';

const VICTIM = 'node-2';
/** How long the user stays in another view after the node has become NotReady. */
const AWAY_MS = 8000;
const LOOKUP = /kube-node-lease\/leases(\?resourceVersion=|$)/;

export async function cordon(world: World): Promise<void> {
  const { lab, page } = world;
  const isCordoned = async () => (await lab.api('GET', '/api/v1/nodes/node-1'))?.spec.unschedulable === true;
  const wanted = !(await isCordoned());
  await reach(world, 'board');

  await effect(world, 'a node is cordoned or uncordoned', {
    async act() {
      await page.getByLabel('More actions for node-1').click();
      await page.getByRole('menuitem', { name: wanted ? 'Cordon' : 'Uncordon', exact: true }).click();
    },
    verify: async () => assert.equal(await isCordoned(), wanted),
  });
}

/**
 * Kills a node and looks elsewhere. The stopwatch has to show when the node became NotReady, not when the
 * user returned.
 */
export async function kill(world: World): Promise<void> {
  const { lab, page } = world;
  const isReady = async () => {
    const { status } = must<ApiObject>(await lab.api('GET', `/api/v1/nodes/${VICTIM}`));
    return status?.conditions?.some((each) => each.type === 'Ready' && each.status === 'True');
  };
  await reach(world, 'board');

  let killedMs = 0;
  const isKilled = await effect(world, 'a killed node becomes NotReady', {
    async act() {
      await page.locator(`[data-node=${VICTIM}]`).getByRole('button', { name: 'Kill' }).click();
      killedMs = performance.now();
      await go(page, 'store');
    },
    verify: async () => assert.equal(await isReady(), false),
  });

  if (isKilled) {
    await delay(AWAY_MS);
    const returnedMs = performance.now() - killedMs;
    await go(page, 'board');
    const stage = page.locator('.stage.is-done', { hasText: 'NotReady' }).locator('time');
    const shown = await stage.innerText();
    if (Number.parseFloat(shown) * (shown.endsWith('ms') ? 1 : 1000) > returnedMs - 1000)
      throw new Failure(
        'the stopwatch does not depend on the view',
        `it shows ${shown}, but the node was NotReady after ${Math.round(returnedMs - AWAY_MS)} ms`,
      );
    await checkPage(world);
  }
  // After an error, it is unknown whether the node was killed.
  await lab.kubelab(['start', VICTIM]);
}

export async function travel(world: World, { is }: Step & { readonly do: 'travel' }): Promise<void> {
  const { page, network } = world;
  const { hash } = await viewOf(world);
  await reach(
    world,
    /^#\/(board|objects\/(-|apps)\/v1\/(pods|configmaps|deployments))/.test(hash) ? hash.slice(2) : 'board',
  );
  const bar = page.getByLabel('Point in time');
  const jump = async () => bar.fill(String(Number(await bar.getAttribute('max')) - 4000));

  if (is === 'undone') {
    await network.hold(LOOKUP, jump, () => page.getByRole('button', { name: 'Live' }).click());
    if ((await viewOf(world)).isPast)
      throw new Failure('a late response does not override a choice', 'the page left Live');
    return;
  }

  const drag = async () => {
    const { x, y, width, height } = must((await bar.boundingBox()) ?? undefined);
    await page.mouse.move(x + width - 5, y + height / 2);
    await page.mouse.down();
    await page.mouse.move(x + width - 40, y + height / 2, { steps: 3 });
    await page.locator('.time-shown:has-text("revision"), .time-note').first().waitFor();
    const now = (await bar.boundingBox())?.width;
    await page.mouse.up();
    if (now !== width)
      throw new Failure('the track keeps its width', `it went from ${width} to ${now} px during a drag`);
  };
  await effect(world, 'the time bar shows the past', {
    act: { jump, drag, key: () => bar.press('ArrowLeft') }[is],
    verify: async () => assert.ok((await viewOf(world)).revision, 'no revision is shown'),
  });
}
