// needs: machine
/** Labs whose time passes quickly. They are light, because a leader would lose its Lease, and a restart hides age. */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { eventually } from '@kubelab/component-base/testing';
import { LabFolder, openFolder, requireMember } from '@kubelab/lab';
import { fromHost } from '@kubelab/lab/plan';
import { AgingLab, HOUR, MINUTE } from '../support/aging-lab.ts';
import { checkGarbageCollection } from '../support/garbage-collection.ts';
import { execute, must } from '../support/lab.ts';
import { expectWarnings, repeatedWarnings } from '../support/logged-errors.ts';
import { doEverydayWork, moveIn, unavailable, WAIT_MS } from './everyday-work.ts';

const options = { skip: await unavailable(), timeout: 3_600_000 };

// A request times out if it is under way during a step, or if the machine cannot keep up with the speed.
expectWarnings(/lost contact with the server|connection was lost|deadline exceeded|RST_STREAM|ETIMEDOUT/);

const STEP = 5 * MINUTE;
const WORK_HOURS = [1.5, 3, 6, 12, 18, 25];
/** These controllers act only in a new cluster. */
const INSTALLERS = ['storage-class-installer', 'gateway-api-installer'];
const MEMORY_GROWTH_MAX = 1.25;
/** etcd's log may need two more files of 8 MiB, and the kept logs of deleted pods have not reached their limit. */
const DISK_GROWTH_MB_MAX = 24;

/** Returns how many keys each controller has been given. */
async function workCounts(lab: AgingLab): Promise<Map<string, string>> {
  const { plan } = await openFolder(new LabFolder(lab.name, lab.home));
  const address = fromHost(plan, requireMember(plan, 'controller-manager-1'), 'https');
  const identity = ['--cert', join(lab.folder, 'pki/admin.crt'), '--key', join(lab.folder, 'pki/admin.key')];
  const text = must('curl', await execute('curl', ['-fsSk', ...identity, `https://${address}/metrics`]));
  const lines = text.matchAll(/^workqueue_adds_total\{name="(.+)"\} (\d+)/gm);
  return new Map(lines.map(([, name = '', count = '']) => [name, count]));
}

/** Returns the IDs of the lab's Node.js processes. */
async function pidsOf(lab: AgingLab): Promise<string[]> {
  const { stdout } = await execute('ps', ['-eww', '-o', 'pid=,args=']);
  const own = stdout.split('\n').filter((line) => line.includes(lab.name) && /\.js\b/.test(line));
  assert.match(own.join('\n'), /supervisor\.js/, 'the process of the control plane is included');
  return own.map((line) => line.trim().split(' ')[0] ?? '');
}

/** Fails if one of the processes has exited. */
const statusesOf = (pids: readonly string[]) =>
  Promise.all(pids.map((pid) => readFile(`/proc/${pid}/status`, 'utf8')));

/** Waits until the work that a step has made due is done, so that the next step does not make it time out. */
async function settle(pids: readonly string[]): Promise<void> {
  let idleCount = 0;
  const isIdle = async () => {
    const isBusy = (await statusesOf(pids)).some((status) => /^State:\s+[RD]/m.test(status));
    idleCount = isBusy ? 0 : idleCount + 1;
    return idleCount >= 5;
  };
  await eventually('the lab is idle', isIdle, WAIT_MS, 30);
}

async function measure(lab: AgingLab, pids: readonly string[]) {
  const sizes = (await statusesOf(pids)).map((status) => Number(/^RssAnon:\s+(\d+)/m.exec(status)?.[1]));
  const { stdout } = await execute('du', ['-sxm', lab.folder]);
  return { memoryMb: Math.round(sizes.reduce((a, b) => a + b) / 1024), diskMb: Number.parseInt(stdout, 10) };
}

// Steps can break connections, and a new connection has new credentials. At a steady speed, connections get old.
test(
  'a lab that runs 20 times as fast collects garbage after two hours, and no watch is rejected',
  options,
  async (t) => {
    const lab = new AgingLab('fast', { advancesTimers: true });
    t.after(() => lab.remove());
    await lab.ok(['up', '--light', '--driver=hollow', '--timings=kubernetes']);

    lab.setSpeed(20);
    await delay(6 * 60_000);
    lab.setSpeed(1);

    await checkGarbageCollection(lab, 'default');
    const created = ['get', 'events', '-A', '-o', 'jsonpath={.items[*].reason}'];
    assert.doesNotMatch(await lab.kubectlOk(created), /RegisteredNode/, 'the first events have expired');
    assert.deepEqual(await repeatedWarnings(lab.folder), []);
  },
);

test('a lab works throughout a day, and its memory and disk use level off', options, async (t) => {
  const lab = new AgingLab('day', { advancesTimers: true });
  t.after(() => lab.remove());
  await lab.ok(['up', '--light', '--driver=netns', '--yes', '--nodes=2'], { timeoutMs: 2 * WAIT_MS });
  await moveIn(lab, '*/15 * * * *');
  const pids = await pidsOf(lab);

  let age = 0;
  const uses = [];
  for (const [index, hour] of WORK_HOURS.entries()) {
    const before = await workCounts(lab);
    for (; age < hour * HOUR; age += STEP) {
      await lab.advance(STEP);
      await settle(pids);
    }

    await doEverydayWork(lab, `round-${index}`);
    const idle = [...(await workCounts(lab))].filter(([name, count]) => count === before.get(name));
    assert.ok(before.size > 40, 'the controllers report their work');
    assert.deepEqual(
      idle.filter(([name]) => !INSTALLERS.includes(name)),
      [],
    );

    uses.push(await measure(lab, pids));
    t.diagnostic(`hour ${hour}: ${JSON.stringify(uses.at(-1))}`);
  }

  const [first, last] = [uses[0], uses.at(-1)];
  assert.ok(first && last && last.memoryMb <= MEMORY_GROWTH_MAX * first.memoryMb, JSON.stringify(uses));
  assert.ok(last.diskMb <= first.diskMb + DISK_GROWTH_MB_MAX, JSON.stringify(uses));
});
