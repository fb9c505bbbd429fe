import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import type { Node } from '@kubelab/api';
import { decodeRecording } from '@kubelab/inspect/recording';
import { packRecording, unpackedText } from '@kubelab/inspect/recording-file';
import type { Page } from 'playwright-core';
import { buildTemplate } from '../packages/dashboard/page/build-template.ts';
import { findBrowser, launchBrowser, openPage } from '../tests/support/browser.ts';
import { ROOT, TestLab } from '../tests/support/lab.ts';
import { lessonsUnavailable } from '../tests/support/lessons.ts';

/**
 * `npm run screenshots` starts its own labs and takes the manual's screenshots. Pass `board` or `lesson` to
 * take only that set.
 * - `board`: a healthy cluster, that cluster ten seconds after a node was killed, and a recording. Hollow
 *   nodes are sufficient.
 * - `lesson`: a lesson step next to the board. The lesson's terminal needs a driver with containers.
 */
const TARGET = resolve(import.meta.dirname, '../docs/images');
const RECORDING = resolve(import.meta.dirname, '../docs/node-death.html');
const RECORDING_BYTES_MAX = 700_000;
const SIZE = { width: 1280, height: 760 };
const AFTER_KILL_MS = 10_000;

const browserPath = findBrowser();
if (browserPath === undefined)
  throw new Error('Chromium not found on PATH; set KUBELAB_BROWSER to use another browser');
await mkdir(TARGET, { recursive: true });
const browser = await launchBrowser(browserPath);
try {
  for (const [part, name, make] of [
    ['board', 'lab', takeBoard],
    ['lesson', 'learn', takeLesson],
  ] as const) {
    if (process.argv.length > 2 && !process.argv.includes(part)) continue;
    const lab = new TestLab('screenshots', name);
    try {
      await make(lab);
    } finally {
      await lab.remove();
    }
  }
} finally {
  await browser.close();
}

async function takeBoard(lab: TestLab): Promise<void> {
  await lab.ok(['up', '--driver', 'hollow']);
  for (const [name, replicas] of [
    ['web', 6],
    ['api', 4],
    ['worker', 3],
  ] as const) {
    await lab.kubectlOk(['create', 'deployment', name, `--image=${name}:1`, `--replicas=${replicas}`]);
    await lab.kubectlOk(['rollout', 'status', `deployment/${name}`, '--timeout=60s']);
  }
  await lab.kubectlOk(['expose', 'deployment', 'web', '--port=80']);
  const page = await openPage(browser, (await lab.ok(['open'])).trim(), { viewport: SIZE });
  await delay(2000);
  await take(page, 'board.png');
  await page.click('[data-node=node-2] >> text=Kill');
  await delay(AFTER_KILL_MS);
  await take(page, 'board-after-kill.png');
  await record(lab);
}

async function takeLesson(lab: TestLab): Promise<void> {
  const driver = (await lessonsUnavailable()) === false ? 'netns' : 'docker';
  await lab.ok(['learn', '--driver', driver, 'replicas'], { timeoutMs: 900_000 });
  await lab.ok(['learn', 'next']);
  const page = await openPage(browser, (await lab.ok(['open'])).trim(), { viewport: SIZE });
  await page.locator('.lesson-dock').getByText('controlplane:').waitFor();
  await page.keyboard.type('kubectl get pods\n');
  await page.locator('.lesson-dock').getByText('RESTARTS').waitFor();
  await delay(1000);
  await page.keyboard.type('kubectl scale deployment/web --replicas=2\n');
  await page.locator('.lesson-check.tone-ready').waitFor({ timeout: 120_000 });
  await delay(3000);
  await take(page, 'lesson.png');
}

/** The recording is committed, so it contains no libraries, and must not reveal details of this machine. */
async function record(lab: TestLab): Promise<void> {
  const file = join(lab.home, 'run.html');
  await lab.ok(['record', file]);
  const { nodeInfo } = (await lab.json<Node>(['get', 'node/node-1'])).status ?? {};
  const standIns = [
    [lab.home, '~/.kubelab'],
    [process.execPath, 'node'],
    [ROOT, '~/kubelab'],
    [`${homedir()}/`, '~/'],
    [nodeInfo?.kernelVersion, '6.0.0'],
    [nodeInfo?.osImage, 'Linux'],
  ] as const;
  let text = unpackedText(await readFile(file, 'utf8')).replaceAll(
    /("(?:bootID|machineID|systemUUID)":\[?)"[^"]*"/g,
    '$1""',
  );
  for (const [own, standIn] of standIns) if (own) text = text.replaceAll(own, standIn);
  await writeFile(
    RECORDING,
    packRecording(await buildTemplate('sample'), decodeRecording(text), RECORDING_BYTES_MAX).html,
  );
  process.stdout.write(`${RECORDING}\n`);
}

async function take(page: Page, name: string): Promise<void> {
  const path = join(TARGET, name);
  await rm(path, { force: true });
  await page.screenshot({ path, animations: 'disabled' });
  process.stdout.write(`${path}\n`);
}
