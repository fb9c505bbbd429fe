// needs: machine
/**
 * Labs whose time passes quickly. They are light, because a leader would lose its Lease, and a restart hides
 * age.
 */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { suite, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { eventually } from '@kubelab/component-base/testing';
import { LabFolder, openFolder, requireMember } from '@kubelab/lab';
import { fromHost } from '@kubelab/lab/plan';
import { AgingLab, HOUR, MINUTE } from '../support/aging-lab.ts';
import { checkGarbageCollection } from '../support/garbage-collection.ts';
import { execute, must } from '../support/lab.ts';
import { liveMemoryOf, probeEnvironment } from '../support/live-memory.ts';
import { expectWarnings, repeatedWarnings } from '../support/logged-errors.ts';
import { doEverydayWork, moveIn, unavailable, WAIT_MS } from './everyday-work.ts';

const options = { skip: await unavailable(), timeout: 3_600_000 };

// A request times out if it is under way during a step, or if the machine cannot keep up with the speed.
expectWarnings(/lost contact with the server|connection was lost|deadline exceeded|RST_STREAM|ETIMEDOUT/);

const STEP = 5 * MINUTE;
const WORK_HOURS = [1.5, 3, 6, 12, 18, 25];
/** The installers act only in a new cluster, and the reporter does not use its queue. */
const ALWAYS_IDLE = ['storage-class-installer', 'gateway-api-installer', 'addon-edit-reporter'];
/** Resident memory includes compiled code and free heap space, which V8 adds slowly. */
const MEMORY_GROWTH_MAX = 1.25;
/** How much more data a process may keep than after the first hour. Two samples can differ by 0.5 MB. */
const DATA_GROWTH_MB_MAX = 1.5;
/**
 * A step skips the periodic writes of its five minutes, so the control plane's buffers are still filling
 * after the first hour. The largest are the trace buffer (4 MiB) and the watch history.
 */
const BUFFERS_MB = 10;
/**
 * etcd's log may need two more files of 8 MiB, and the kept logs of deleted pods have not reached their
 * limit.
 */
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

/** Maps the IDs of the lab's Node.js processes to their programs. */
async function processesOf(lab: AgingLab): Promise<Map<number, string>> {
  const { stdout } = await execute('ps', ['-eww', '-o', 'pid=,args=']);
  // The processes that hold a node's namespaces have the same arguments as its init process.
  const isNodeJs = (line: string) => /\.js\b/.test(line) && !/^\s*\d+ (\S*\/)?(sh|unshare) /.test(line);
  const own = stdout.split('\n').filter((line) => line.includes(lab.name) && isNodeJs(line));
  assert.match(own.join('\n'), /supervisor\.js/, 'the process of the control plane is included');
  return new Map(own.map((line) => [Number.parseInt(line, 10), /([\w-]+)\.js\b/.exec(line)?.[1] ?? '']));
}

/** Returns the megabytes of live data in each process, without compiled code. */
async function dataOf(lab: AgingLab, processes: Map<number, string>): Promise<Record<string, number>> {
  const data: Record<string, number> = {};
  for (const [pid, program] of processes) {
    const { totalMb, codeMb } = await liveMemoryOf(pid, lab.home);
    data[`${program} ${pid}`] = Number((totalMb - codeMb).toFixed(2));
  }
  return data;
}

function assertLevel(before: Record<string, number>, after: Record<string, number>, buffersMb: number): void {
  for (const [name, megabytes] of Object.entries(after)) {
    const allowed = DATA_GROWTH_MB_MAX + (name.startsWith('supervisor') ? buffersMb : 0);
    assert.ok(
      megabytes - (before[name] ?? 0) <= allowed,
      `${name} grew from ${before[name]} to ${megabytes} MB`,
    );
  }
}

/** Fails if one of the processes has exited. */
const statusesOf = (pids: readonly number[]) =>
  Promise.all(pids.map((pid) => readFile(`/proc/${pid}/status`, 'utf8')));

/** Waits until the work that a step has made due is done, so that the next step does not make it time out. */
async function settle(pids: readonly number[]): Promise<void> {
  let idleCount = 0;
  const isIdle = async () => {
    const isBusy = (await statusesOf(pids)).some((status) => /^State:\s+[RD]/m.test(status));
    idleCount = isBusy ? 0 : idleCount + 1;
    return idleCount >= 5;
  };
  await eventually('the lab is idle', isIdle, WAIT_MS, 30);
}

async function measure(lab: AgingLab, processes: Map<number, string>) {
  const dataMb = await dataOf(lab, processes);
  const pids = [...processes.keys()];
  const sizes = (await statusesOf(pids)).map((status) => Number(/^RssAnon:\s+(\d+)/m.exec(status)?.[1]));
  const { stdout } = await execute('du', ['-sxm', lab.folder]);
  return {
    memoryMb: Math.round(sizes.reduce((a, b) => a + b) / 1024),
    diskMb: Number.parseInt(stdout, 10),
    dataMb,
  };
}

// Both labs spend most of their time waiting.
suite('aging labs', { concurrency: 2 }, () => {
  // Steps can break connections, and a new connection has new credentials. At a steady speed, connections get
  // old.
  test(
    'a lab that runs 20 times as fast collects garbage after two hours, keeps its size, and has no rejected watch',
    options,
    async (t) => {
      const lab = new AgingLab('fast', { advancesTimers: true });
      t.after(() => lab.remove());
      await lab.ok(['up', '--light', '--driver=hollow', '--timings=kubernetes'], {
        env: probeEnvironment(lab.home),
      });
      const processes = await processesOf(lab);

      lab.setSpeed(20);
      await delay(3.5 * 60_000);
      const afterFirstHour = await dataOf(lab, processes);
      await delay(3 * 60_000);
      const afterSecondHour = await dataOf(lab, processes);
      lab.setSpeed(1);

      t.diagnostic(JSON.stringify({ afterFirstHour, afterSecondHour }));
      // A light lab writes so little that its trace buffer is still filling.
      assertLevel(afterFirstHour, afterSecondHour, 1);

      await checkGarbageCollection(lab, 'default');
      const created = ['get', 'events', '-A', '-o', 'jsonpath={.items[*].reason}'];
      assert.doesNotMatch(await lab.kubectlOk(created), /RegisteredNode/, 'the first events have expired');
      assert.deepEqual(await repeatedWarnings(lab.folder), []);
    },
  );

  test('a lab works throughout a day, and its memory and disk use level off', options, async (t) => {
    const lab = new AgingLab('day', { advancesTimers: true });
    t.after(() => lab.remove());
    await lab.upWithNodes(['--light'], { timeoutMs: 2 * WAIT_MS, env: probeEnvironment(lab.home) });
    await moveIn(lab, '*/15 * * * *');
    const processes = await processesOf(lab);
    const pids = [...processes.keys()];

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
        idle.filter(([name]) => !ALWAYS_IDLE.includes(name)),
        [],
      );

      uses.push(await measure(lab, processes));
      t.diagnostic(`hour ${hour}: ${JSON.stringify(uses.at(-1))}`);
    }

    const [first, last] = [uses[0], uses.at(-1)];
    assert.ok(first && last && last.memoryMb <= MEMORY_GROWTH_MAX * first.memoryMb, JSON.stringify(uses));
    assert.ok(last.diskMb <= first.diskMb + DISK_GROWTH_MB_MAX, JSON.stringify(uses));
    assertLevel(first.dataMb, last.dataMb, BUFFERS_MB);
  });
});
