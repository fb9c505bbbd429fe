/** Tests the dashboard's log view with real containers. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, afterEach, before, suite, test } from 'node:test';
import { probeNetns } from '@kubelab/lab/netns';
import type { Page } from 'playwright-core';
import { DashboardLab, go, NEEDS_BROWSER, soon } from '../support/dashboard-lab.ts';
import { findBusybox, TEST_IMAGE, writeTestImage } from '../support/test-image.ts';

const busybox = findBusybox();
const netns = await probeNetns();
const skip =
  NEEDS_BROWSER.skip || (netns.ok ? busybox === undefined && 'no static busybox is installed' : netns.why);

/** The line at the top of the log box, among lines that are numbers. */
const TOP_LINE = `{
  const { x, y } = document.querySelector('.log-box').getBoundingClientRect();
  const { offsetNode, offset } = document.caretPositionFromPoint(x + 18, y + 25);
  parseInt(offsetNode.data.slice(offsetNode.data.lastIndexOf('\\n', offset - 1) + 1));
}`;

suite("the dashboard's logs", { skip, timeout: 20 * 60_000 }, () => {
  const lab = new DashboardLab('logs');
  let page: Page;
  const shell = (name: string, script: string) => ({
    name,
    image: TEST_IMAGE,
    command: ['sh', '-c', script],
  });
  const lines = async () =>
    (await page.locator('.log-box pre').allTextContents()).join('').split('\n').slice(0, -1);
  const shows = (line: string) => soon(`the log has "${line}"`, async () => (await lines()).includes(line));
  const open = async (name: string, spec: object) => {
    await lab.api('POST', '/api/v1/namespaces/default/pods', { metadata: { name }, spec });
    await go(page, `objects/-/v1/pods/default/${name}?tab=logs`);
    await page.getByRole('heading', { name, level: 1 }).waitFor();
  };

  before(async () => {
    await lab.up(['--light', '--driver=netns', '--nodes=1', '--yes']);
    const archive = join(lab.home, 'image.tar');
    await writeTestImage(archive, busybox ?? '');
    await lab.ok(['load', archive]);
    page = await lab.open();
  });
  afterEach(() => assert.deepEqual(lab.problems.splice(0), []));
  after(() => lab.remove());

  test('a crashed init container has a log, and a container that has not started says why', async () => {
    await open('crash', {
      initContainers: [shell('setup', 'echo no database; exit 1')],
      containers: [shell('app', 'true')],
    });
    await shows('setup no database');
    await page.locator('.log-errors').getByText('waiting to start: PodInitializing').waitFor();

    await page.getByLabel('Container').selectOption({ label: 'setup (init)' });
    await page.getByLabel('Before the last restart').check();
    await page.getByText('-c setup --previous').waitFor();
    await shows('no database');
  });

  test('every line of a log of 100,000 can be reached, and the newest is above the time bar', async () => {
    await open('long', { containers: [shell('app', 'seq 100000; sleep 3600')] });
    await shows('100000');
    await page.reload();
    await shows('100000');
    assert.equal((await lines())[0], '98001');
    const [box, bar] = [
      await page.locator('.log-box').boundingBox(),
      await page.locator('.time').boundingBox(),
    ];
    assert.ok(box && bar && box.y + box.height <= bar.y, JSON.stringify([box, bar]));

    await page.getByRole('button', { name: 'Load earlier lines' }).click();
    await shows('80001');
    await soon(
      'the view stays where the log began',
      async () => Math.abs((await page.evaluate<number>(TOP_LINE)) - 98_001) < 50,
    );
    await page.getByRole('button', { name: 'Load earlier lines' }).click();
    await shows('1');
    assert.ok((await lines()).every((line, index) => line === String(index + 1)));
    assert.equal(await page.getByRole('button', { name: 'Load earlier lines' }).count(), 0);
  });

  test('scrolling up pauses a noisy log, which then stays still and loses nothing', async () => {
    const script = 'i=0; while :; do seq $((i + 1)) $((i + 500)); i=$((i + 500)); usleep 200000; done';
    await open('noisy', { containers: [shell('app', script)] });
    await soon('lines arrive', async () => (await lines()).length > 1000);
    await page.locator('.log-box').hover();
    await soon('the view is paused', async () => {
      await page.mouse.wheel(0, -600);
      return !(await page.getByLabel('Follow').isChecked());
    });

    await page.getByText(/New lines: [1-5],\d{3}$/).waitFor();
    const [top, { length }] = [await page.evaluate<number>(TOP_LINE), await lines()];
    await page.getByText(/New lines: \d\d,\d{3}$/).waitFor();
    assert.deepEqual([await page.evaluate<number>(TOP_LINE), (await lines()).length], [top, length]);

    await page.getByLabel('Follow').check();
    await soon('the view follows again', async () => (await page.evaluate<number>(TOP_LINE)) > top + 10_000);
    const numbers = (await lines()).map(Number);
    assert.ok(numbers.every((each, index) => each === (numbers[0] ?? 0) + index));
    await lab.api('DELETE', '/api/v1/namespaces/default/pods/noisy?gracePeriodSeconds=0');
  });

  test('an unfinished last line is shown by itself, and stays when its pod is deleted', async () => {
    await open('last', { restartPolicy: 'Never', containers: [shell('app', 'printf out; printf err >&2')] });
    await soon('both lines are there', async () => (await lines()).sort().join() === 'err,out');
    await lab.api('DELETE', '/api/v1/namespaces/default/pods/last');
    await page.getByText('This Pod has been deleted.').waitFor();
    assert.equal((await lines()).length, 2);
  });
});
