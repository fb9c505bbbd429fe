// needs: engine
/** Checks that pods keep running, however a save ends, and that other commands wait for a reset. */
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, before, suite, test, type TestContext } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { reserveEngine, startEngine } from '../support/engine.ts';
import { TestLab } from '../support/lab.ts';
import { findBusybox, TEST_IMAGE, writeTestImage } from '../support/test-image.ts';

const busybox = findBusybox();
const skip =
  (process.getuid?.() !== 0 && 'needs root') ||
  (!busybox && 'needs a static BusyBox') ||
  (await reserveEngine());

const SAVE_COUNT = Number(process.env.KUBELAB_SAVE_COUNT ?? 20);
const IS_V1 = existsSync('/sys/fs/cgroup/freezer');

/** `xargs` starts its programs with `vfork`, which cgroup v1 cannot always freeze at the first request. */
const WRITE = `trap 'exit 0' TERM; n=0
while :; do n=$((n + 1)); echo $n >/own/new; echo /own/count | xargs mv /own/new; sleep 0.01; done`;
const WRITER = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'writer' },
  spec: {
    volumes: [{ name: 'own', hostPath: { path: '/srv/writer', type: 'DirectoryOrCreate' } }],
    containers: [
      {
        name: 'main',
        image: TEST_IMAGE,
        command: ['sh', '-c', WRITE],
        readinessProbe: { exec: { command: ['true'] }, periodSeconds: 1, timeoutSeconds: 5 },
        volumeMounts: [{ name: 'own', mountPath: '/own' }],
      },
    ],
  },
};

function descendantsOf(pid: number): number[] {
  const children = readdirSync(`/proc/${pid}/task`).flatMap(
    (thread) => readFileSync(`/proc/${pid}/task/${thread}/children`, 'utf8').match(/\d+/g) ?? [],
  );
  return children.map(Number).flatMap((child) => {
    // A stopped process cannot reap its children or start others.
    process.kill(child, 'SIGSTOP');
    return [child, ...descendantsOf(child)];
  });
}

for (const driver of ['netns', 'docker'])
  suite(`commands that are interrupted or overlap in a ${driver} lab`, { skip, timeout: 3_000_000 }, () => {
    const lab = new TestLab(`frozen-${driver}`);
    let stopEngine = async () => {};
    let cgroup = '';

    const inWriter = (script: string) => lab.kubectlOk(['exec', 'writer', '--', 'sh', '-ec', script]);
    const keepsWriting = () =>
      inWriter('n=$(cat /own/count); while [ "$(cat /own/count)" = "$n" ]; do sleep 0.02; done');
    const isFrozen = () =>
      readFileSync(join(cgroup, IS_V1 ? 'freezer.self_freezing' : 'cgroup.freeze'), 'utf8') === '1\n';
    const thawed = () => eventually('the pod is thawed', () => !isFrozen(), 60_000, 200);

    function begin(t: TestContext, ...words: string[]) {
      const child = spawn(join(lab.checkout, 'kubelab'), [...words, '--name', lab.name], {
        env: { ...process.env, KUBELAB_HOME: lab.home },
        stdio: ['ignore', 'ignore', 'pipe'],
      });
      t.after(() => child.kill('SIGKILL'));
      const ended = Promise.all([once(child, 'exit'), text(child.stderr)]).then(([[code], stderr]) => ({
        code: code as number | null,
        stderr,
      }));
      return { child, pid: child.pid ?? assert.fail('the command did not start'), ended };
    }

    /** Starts a command, and suspends it while it has frozen the pod. */
    async function suspended(t: TestContext, ...words: string[]) {
      const command = begin(t, ...words);
      await eventually('the pod is frozen', isFrozen, 120_000, 2);
      command.child.kill('SIGSTOP');
      return command;
    }

    before(async () => {
      if (driver === 'docker') stopEngine = await startEngine();
      await lab.ok(['up', '--driver', driver, '--light', '--nodes=1'], { timeoutMs: 1_500_000 });
      await writeTestImage(join(lab.home, 'image.tar'), busybox ?? '');
      await lab.ok(['load', join(lab.home, 'image.tar')]);
      await lab.kubectlOk(['create', '-f-'], { input: JSON.stringify(WRITER) });
      await lab.kubectlOk(['wait', '--for=condition=Ready', 'pod/writer', '--timeout=110s']);

      const uid = await lab.kubectlOk(['get', 'pod/writer', '-o=jsonpath={.metadata.uid}']);
      const words = [
        `/sys/fs/cgroup/${IS_V1 ? 'freezer' : ''}`,
        '-ignore_readdir_race',
        '-name',
        `pod${uid}`,
      ];
      cgroup = execFileSync('find', [...words, '-print', '-quit'], { encoding: 'utf8' }).trim();
    });
    after(async () => {
      await lab.remove();
      await stopEngine();
    });

    test(`a pod keeps writing after each of ${SAVE_COUNT} saves`, async (t) => {
      let slowestMs = 0;
      for (let count = 1; count <= SAVE_COUNT; count++) {
        const startMs = performance.now();
        await lab.ok(['save', 'again', '--yes']);
        slowestMs = Math.max(slowestMs, performance.now() - startMs);
        assert.ok(!isFrozen(), `the pod is frozen after save ${count}`);
        await keepsWriting();
      }
      t.diagnostic(`the slowest save took ${Math.round(slowestMs)} ms`);
    });

    test('FREEZE-1 a pod is thawed if a save is killed with all its children', async (t) => {
      await inWriter('head -c 50000000 /dev/zero >/own/large');
      const { pid } = await suspended(t, 'save', 'killed');
      for (const each of [...descendantsOf(pid), pid]) process.kill(each, 'SIGKILL');

      await thawed();
      await keepsWriting();
    });

    test('FREEZE-1 a suspended save keeps its lock, but not the freeze, and then fails clearly', async (t) => {
      const first = await suspended(t, 'save', 'first');
      const second = begin(t, 'save', 'second');
      const explained = async () => /Pod writer is frozen/.test(await lab.ok(['why', 'writer']));
      await eventually('why names the frozen pod', explained, 30_000, 500);

      await thawed();
      await keepsWriting();
      await eventually('why finds no frozen pod', async () => !(await explained()), 30_000, 500);
      assert.equal(second.child.exitCode, null, 'the second save waits');

      first.child.kill('SIGCONT');
      assert.match((await first.ended).stderr, /^Error: the pods on node-1 did not stay frozen/);
      assert.deepEqual(await second.ended, {
        code: 0,
        stderr: `Waiting for process ${first.pid}, which is saving lab "${lab.name}"\n`,
      });
      assert.doesNotMatch(await lab.ok(['saves']), /^(first|killed) /m);
    });

    test('an interrupted backup leaves no files, and no frozen pod', async (t) => {
      const { child, ended } = await suspended(t, 'backup', join(lab.home, 'lab.backup'));
      const parts = () => readdirSync(lab.home).filter((name) => name.includes('lab.backup'));
      assert.equal(parts().length, 1);
      child.kill('SIGINT');
      child.kill('SIGCONT');
      await ended;

      assert.deepEqual(parts(), []);
      await thawed();
    });

    test('FREEZE-1 a node can be killed while one of its pods is frozen', async (t) => {
      const { pid } = await suspended(t, 'save', 'killed');
      const [writer] = execFileSync('find', [cgroup, '-name', 'cgroup.procs', '-exec', 'cat', '{}', '+'])
        .toString()
        .split('\n');
      await lab.ok(['kill', 'node-1']);
      await eventually('the pod has exited', () => !existsSync(`/proc/${writer}`), 30_000);
      process.kill(pid, 'SIGKILL');

      await lab.ok(['start', 'node-1']);
      await eventually('the pod writes', () => keepsWriting().then(() => true), 120_000, 1000);
    });

    for (const words of [['stop'], ['up', '--nodes=2'], ['down', '--yes']])
      test(`LOCK-2 "${words.join(' ')}" waits for a running reset`, async (t) => {
        const reset = begin(t, 'reset', 'second', '--restart-pods', '--no-undo');
        const lock = join(lab.folder, 'images/saves/.lock');
        const holds = () => existsSync(lock) && readFileSync(lock, 'utf8').startsWith(`${reset.pid} `);
        await eventually('the reset runs', holds, 60_000, 10);

        // Before a `down`, `lab.kubelab` records the lab, which can take longer than the reset.
        const { code, stdout, stderr } = await (words[0] === 'down'
          ? lab.bare([...words, '--name', lab.name])
          : lab.kubelab(words, { timeoutMs: 600_000 }));
        assert.equal(code, 0, stderr);
        assert.match(stdout + stderr, new RegExp(`Waiting for process ${reset.pid}, which is resetting`));
        const outcome = await reset.ended;
        assert.equal(outcome.code, 0, outcome.stderr);
        assert.equal(existsSync(lab.folder), words[0] !== 'down');
      });
  });
