import { errorMessage } from '@kubelab/component-base';
import type { Browser, Page } from 'playwright-core';
import { findBrowser, launchBrowser, openPage } from '../../tests/support/browser.ts';
import type { TestLab } from '../../tests/support/lab.ts';
import type { BenchContext, Measure, Row } from '../core/measure.ts';
import { median } from '../core/stats.ts';
import { loadImage, SMALL_LAB, startLab } from '../support/bench-lab.ts';
import { realDriver } from '../support/drivers.ts';

const NODES = 100;
const DEPLOYMENTS = 20;
const LOG_LINES = 100_000;
const ROUNDS = 3;
const WAIT_MS = 300_000;
const TARGET_MS = { view: 1000, click: 100 };

const exists = (selector: string) => `document.querySelector(${JSON.stringify(selector)}) !== null`;
const press = (selector: string) => `document.querySelector(${JSON.stringify(selector)}).click()`;
const says = (selector: string, text: string) =>
  `document.querySelector(${JSON.stringify(selector)})?.textContent.includes(${JSON.stringify(text)})`;

/** Measures how long the user waits for the dashboard's views and for the response to a click. */
export const dashboard: Measure = {
  name: 'dashboard',
  summary: `the dashboard's views and clicks with ${NODES} nodes, 2,000 pods and a log of 100,000 lines`,
  async run(context) {
    const path = findBrowser();
    if (path === undefined) return [{ what: 'views and clicks', unit: 'ms', skipped: 'no Chromium on PATH' }];

    const browser = await launchBrowser(path);
    context.defer(() => browser.close());
    return [...(await largeCluster(context, browser)), ...(await longLog(context, browser))];
  },
};

async function largeCluster(context: BenchContext, browser: Browser): Promise<Row[]> {
  const replicas = Math.ceil((context.pods ?? 2000) / DEPLOYMENTS);
  const { lab } = await startLab(context, 'hollow', ['--light', `--nodes=${NODES}`]);
  for (let i = 0; i < DEPLOYMENTS; i++)
    await lab.kubectlOk(['create', 'deployment', `web-${i}`, '--image=web:1', `--replicas=${replicas}`]);
  const ready = `--for=jsonpath={.status.readyReplicas}=${replicas}`;
  await lab.kubectlOk(['wait', ready, 'deployments', '--all', `--timeout=${WAIT_MS}ms`], {
    timeoutMs: WAIT_MS,
  });

  await using page = await open(browser, lab);
  const board = `document.querySelectorAll('.node .cell').length >= ${replicas * DEPLOYMENTS}`;
  const rows = [
    await view(page, 'the board', 'board', board),
    await click(page, 'a pod on the board', '.node .cell', exists('.pick'), '.pick [aria-label=Close]'),
    await click(page, 'a workload', '.workload', exists('.is-lighting'), '.workload'),
    await click(page, "a node's menu", '.node .menu button', exists('.menu-list'), '.node .menu button'),
    await click(page, 'zoom in', '[aria-label="Zoom in"]', exists('.is-tiles'), '[aria-label="Zoom out"]'),
    await click(
      page,
      'from the board to etcd',
      '[href="#/store"]',
      exists('.store-page'),
      '[href="#/board"]',
    ),
    await view(page, 'etcd', 'store', exists('.raft')),
    await click(page, 'from etcd to the board', '[href="#/board"]', exists('.board'), '[href="#/store"]'),
    await view(page, 'the list of pods', 'objects/-/v1/pods', says('.objects-main', 'Running')),
    await click(
      page,
      'a pod in the list',
      '.objects-main [href*="/default/web-"]',
      exists('.object'),
      '.crumbs a',
    ),
    await view(page, 'the list of events', 'objects/-/v1/events', exists('.collection tbody tr')),
    await view(
      page,
      'a Deployment',
      'objects/apps/v1/deployments/default/web-0',
      says('.object', 'ReplicaSet'),
    ),
    await view(page, 'its YAML', 'objects/apps/v1/deployments/default/web-0?tab=yaml', exists('.cm-line')),
  ];
  await lab.remove();
  return rows;
}

async function longLog(context: BenchContext, browser: Browser): Promise<Row[]> {
  const what = 'a log of 100,000 lines';
  const driver = realDriver(context.drivers);
  if (driver === undefined)
    return [{ what: `view: ${what}`, unit: 'ms', skipped: 'no driver runs containers' }];

  const started = await startLab(context, driver, SMALL_LAB);
  const { lab } = started;
  const script = `seq ${LOG_LINES} | sed 's/.*/request & was served/'; sleep 3600`;
  await lab.kubectlOk([
    'run',
    'noisy',
    `--image=${await loadImage(started)}`,
    '--command',
    '--',
    'sh',
    '-c',
    script,
  ]);
  await lab.kubectlOk(['wait', '--for=condition=Ready', 'pod/noisy', '--timeout=120s']);

  await using page = await open(browser, lab);
  const route = 'objects/-/v1/pods/default/noisy?tab=logs';
  const newest = await view(page, `${what}, at its end`, route, says('.logs', `request ${LOG_LINES} `));
  const whole = await rowOf('view', `${what}, with all earlier lines`, async () => {
    await page.reload();
    await page.click('.log-start button');
    await page.waitForSelector('.log-start:has-text("20,000") [aria-busy=false]');
    return timeClick(page, '.log-start button', says('.log-box pre', 'request 1 '));
  });
  return [newest, whole];
}

async function open(browser: Browser, lab: TestLab): Promise<Page> {
  return openPage(browser, (await lab.ok(['open'])).trim());
}

/** Returns a script that resolves with the page's time after the first frame that shows `condition`. */
function painted(condition: string): string {
  return `new Promise((done, fail) => {
    setTimeout(() => fail(new Error(${JSON.stringify(`never true: ${condition}`)})), 30000);
    const look = () => requestAnimationFrame(() => (${condition} ? setTimeout(() => done(performance.now())) : look()));
    look();
  })`;
}

/** Times a reload, which includes starting the script and reading all data. */
async function view(page: Page, what: string, route: string, condition: string): Promise<Row> {
  await page.evaluate(`location.hash = '#/${route}'`);
  return rowOf('view', what, async () => {
    await page.reload({ waitUntil: 'commit' });
    const ms = await page.evaluate<number>(painted(condition));
    await page.waitForTimeout(500);
    return ms;
  });
}

/** `undo` selects what to click in order to return to the state before. */
function click(page: Page, what: string, target: string, condition: string, undo: string): Promise<Row> {
  return rowOf('click', what, async () => {
    const ms = await timeClick(page, target, condition);
    await page.waitForTimeout(500);
    await page.evaluate(press(undo));
    await page.waitForTimeout(500);
    return ms;
  });
}

async function timeClick(page: Page, target: string, condition: string): Promise<number> {
  await page.waitForSelector(target, { state: 'attached' });
  return page.evaluate<number>(`(async () => {
    const startMs = performance.now();
    ${press(target)};
    return (await ${painted(condition)}) - startMs;
  })()`);
}

async function rowOf(type: 'view' | 'click', what: string, sample: () => Promise<number>): Promise<Row> {
  const samples: number[] = [];
  try {
    for (let round = 0; round < ROUNDS; round++) samples.push(await sample());
  } catch (error) {
    return { what: `${type}: ${what}`, unit: 'ms', failed: errorMessage(error).split('\n')[0] ?? '' };
  }
  return { what: `${type}: ${what}`, unit: 'ms', value: median(samples), atMost: TARGET_MS[type], samples };
}
