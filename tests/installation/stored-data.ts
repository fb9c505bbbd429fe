/**
 * Tests that today's kubelab opens what a released commit stored. That commit's own code writes the files,
 * in a hollow lab. `released-containers.long.test.ts` covers labs with containers.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { join } from 'node:path';
import { after, before, suite, test, type TestContext } from 'node:test';
import { LabFolder } from '@kubelab/lab';
import { writeClaim } from '@kubelab/lab/folder';
import { crashtest, create, operator, withoutKubectl } from '../crashtest/support.ts';
import { execute, must, ROOT, TestLab } from '../support/lab.ts';
import { namesIn, readRecording } from '../support/recording.ts';
import { claim, podSpec, usesClaim, workload } from '../why/objects.ts';
import { commitMissing, extractCommit, type Format, RELEASES } from './check-out.ts';
import { assertConverted, createRemovedVersions, REMOVED_SETTINGS, WITH_1_36 } from './kubernetes-1.36.ts';

const MAIN = 'packages/cli/src/main.ts';
const SLOW = { timeoutMs: 600_000 };

/**
 * Runs in a release's `packages/learn/src`. It passes every step of the course, and prints the number of
 * steps in each lesson.
 */
const PASS_COURSE = `
import { withStep } from './core/progress.ts';
import { lessonFolders, readLesson } from './lesson.ts';
import { changeProgress } from './records.ts';
const counts = {};
for (const { id, pages } of lessonFolders().map((folder) => readLesson(folder)))
  for (const page of pages.filter(({ kind }) => kind === 'step')) {
    changeProgress((progress) => withStep(progress, id, page, { passedAt: new Date().toISOString(), seconds: 1 }));
    counts[id] = (counts[id] ?? 0) + 1;
  }
console.log(JSON.stringify(counts));`;

/**
 * Extracts a commit into `folder/checkout`. It uses today's dependencies and build tools, unless it needs a
 * package that is missing.
 */
async function checkOut(commit: string, folder: string): Promise<string> {
  const checkout = join(folder, 'checkout');
  const shell = async (script: string) =>
    must(script, await execute('sh', ['-ec', `cd "$0"; ${script}`, checkout], SLOW));
  await extractCommit(commit, checkout);
  await symlink(join(ROOT, 'node_modules'), join(folder, 'node_modules'));
  const { packages } = JSON.parse(await readFile(join(checkout, 'package-lock.json'), 'utf8')) as {
    packages: Record<string, { dev?: true; optional?: true; link?: true }>;
  };
  const lacksPackage = Object.entries(packages).some(
    ([path, { dev, optional, link }]) =>
      path.startsWith('node_modules/') && !(dev ?? optional ?? link) && !existsSync(join(ROOT, path)),
  );
  await shell(
    lacksPackage
      ? 'npm ci --omit=dev --omit=optional --ignore-scripts --prefer-offline --no-audit --no-fund'
      : 'mkdir -p node_modules/@kubelab; ln -s "$PWD"/packages/* node_modules/@kubelab/',
  );
  return checkout;
}

async function wordIn(lab: TestLab): Promise<string> {
  return lab.kubectlOk(['get', 'configmap/state', '-o=jsonpath={.data.word}']);
}

/**
 * Checks that the lab's controllers, scheduler and node work, by scaling the Deployment that the release
 * created.
 */
async function scale(lab: TestLab, replicas: number): Promise<void> {
  await lab.kubectlOk(['scale', 'deployment/x', `--replicas=${replicas}`]);
  await lab.kubectlOk([
    'wait',
    'deployment/x',
    `--for=jsonpath={.status.readyReplicas}=${replicas}`,
    '--timeout=100s',
  ]);
}

/** Checks that the lab has what a new one has, although the first releases did not. */
async function assertMigrated(lab: TestLab): Promise<void> {
  const { plan } = (await new LabFolder(lab.name, lab.home).read()) ?? assert.fail('the lab has no state');
  const [scheduler, balancer] = ['scheduler', 'lb'].map((name) =>
    plan.members.find(({ kind }) => kind === name),
  );
  for (const port of [scheduler?.published.https, balancer?.published.metrics]) {
    const socket = connect(port ?? assert.fail('a member lacks a port'), '127.0.0.1');
    await once(socket, 'connect');
    socket.destroy();
  }
}

/**
 * Declares the tests for one of `RELEASES`. `nodeFor` returns the Node.js that runs that release's checkout.
 */
export async function testStoredData(
  commit: string,
  nodeFor = (_checkout: string) => Promise.resolve(process.execPath),
): Promise<void> {
  const formats = RELEASES[commit] ?? assert.fail(`${commit} is not a release`);
  const skip = withoutKubectl || (await commitMissing(commit));

  // A crash test mostly waits, so it runs in parallel with the work on the lab.
  suite(`what commit ${commit} stored`, { skip, concurrency: 2, timeout: 1_800_000 }, () => {
    const lab = new TestLab('released');
    const env = {
      KUBELAB_HOME: lab.home,
      KUBELAB_SOURCES: '1',
      NODE_COMPILE_CACHE: join(lab.home, '.compiled'),
    };
    let releasedNode = '';
    const node = (...words: string[]) => execute(releasedNode, words, { env, ...SLOW });
    const fileOf = (name: string) => join(lab.home, name);
    const formatTest = (format: Format, title: string, body: (t: TestContext) => Promise<void>) => {
      if (formats.includes(format)) test(title, body);
    };
    let stepCounts: Record<string, number> = {};
    /** The path of a file in a volume, relative to the lab's folder. */
    let rows = '';

    async function fillLab(released: (...words: string[]) => Promise<void>): Promise<void> {
      await released(
        'up',
        '--driver=hollow',
        '--nodes=1',
        '--etcd=1',
        '--apiservers=1',
        '--timings=kubernetes',
        ...(commit === WITH_1_36 ? REMOVED_SETTINGS : []),
      );
      if (commit === WITH_1_36) await createRemovedVersions(lab);
      const hasVolume = formats.includes('backup');
      const spec = hasVolume
        ? podSpec(
            { volumeMounts: [{ name: 'd', mountPath: '/d' }], livenessProbe: { httpGet: { port: 80 } } },
            usesClaim,
          )
        : podSpec();
      for (const object of [
        ...(hasVolume ? [claim({ storageClassName: 'standard' })] : []),
        workload('Deployment', spec),
      ])
        await lab.kubectlOk(['create', '--validate=false', '-f-'], { input: JSON.stringify(object) });
      await lab.kubectlOk(['create', 'configmap', 'state', `--from-literal=word=${commit}`]);
      await scale(lab, 1);
      if (hasVolume) {
        const volume = await lab.kubectlOk(['get', 'pvc/x', '-o=jsonpath={.spec.volumeName}']);
        rows = `data/node-1/kubelet/volumes/${volume}/rows`;
        await writeFile(join(lab.folder, rows), commit);
      }
      if (formats.includes('save')) await released('save', 'old');
      if (formats.includes('recording')) await released('record', fileOf('old.html'));
      if (formats.includes('backup')) await released('backup', fileOf('old.tar.gz'));
      // The first release does not claim its API port, so another test's lab could take it while this one is
      // stopped.
      if (commit === '944ecd7') {
        const server = await lab.kubectlOk(['config', 'view', '-o=jsonpath={.clusters[0].cluster.server}']);
        await writeClaim({ folder: lab.folder, ports: [Number(new URL(server).port)], subnet: 0 });
      }
      // Users update kubelab while the lab runs.
      assert.ok((await lab.status()).members.every(({ state }) => state === 'running'));
      assert.notEqual(await lab.ok(['logs', 'node-1']), '');
      assert.match(
        (await lab.kubelab(['kill', 'node-1'])).stderr,
        /is running .*\nHint: run ".*kubelab start/,
      );
      await lab.ok(['stop']);
    }

    /** A whole crash test takes minutes, so the release only replays the fault that reveals the bug. */
    async function writeReplay(checkout: string): Promise<void> {
      const at = { action: 'create', resource: 'secrets', object: 'Secret db-tls', fields: '', nth: 1 };
      const start = {
        kind: 'CrashtestReplay',
        format: 1,
        operator: operator('crash'),
        workload: create(),
        fault: { type: 'crash', at },
      };
      await writeFile(fileOf('start.json'), JSON.stringify(start));

      // The later releases repeat a replay five times by default.
      const repeats = existsSync(join(checkout, 'packages/crashtest/src/replay.ts'));
      const found = await node(
        join(checkout, MAIN),
        'crashtest',
        '--replay',
        fileOf('start.json'),
        '--settle=2s',
        ...(repeats ? ['--attempts=1'] : []),
        '--report',
        fileOf('report'),
      );
      assert.equal(found.code, 1, found.stdout + found.stderr);
    }

    async function assertState(of: TestLab): Promise<void> {
      assert.equal(await wordIn(of), commit);
      if (rows !== '') assert.equal(await readFile(join(of.folder, rows), 'utf8'), commit);
      await scale(of, 2);
      if (commit === WITH_1_36) await assertConverted(of);

      // New defaults must not change the pod template, which would start a rollout.
      const sets = await of.kubectlOk(['get', 'replicasets', '-o=name']);
      assert.equal(sets.trim().split('\n').length, 1, sets);
    }

    before(async () => {
      const folder = fileOf('.release');
      const checkout = await checkOut(commit, folder);
      releasedNode = await nodeFor(checkout);
      const main = join(checkout, MAIN);
      const released = async (...words: string[]) =>
        void must(words.join(' '), await node(main, ...words, '--name', lab.name));
      await Promise.all([
        formats.includes('lab') ? fillLab(released) : undefined,
        formats.includes('replay') ? writeReplay(checkout) : undefined,
      ]);
      if (formats.includes('progress')) {
        const script = join(checkout, 'packages/learn/src/pass-course.js');
        await writeFile(script, PASS_COURSE);
        stepCounts = JSON.parse(must('pass the course', await node(script))) as typeof stepCounts;
      }
      // Nothing that was stored may depend on the release's code.
      await rm(folder, { recursive: true });
    });
    after(() => lab.remove());

    suite('the lab', { concurrency: 1 }, () => {
      formatTest('lab', 'its lab starts, and keeps its data', async () => {
        await lab.ok(['start'], SLOW);
        await assertState(lab);
        await assertMigrated(lab);
      });

      formatTest('save', 'its save is restored', async () => {
        await lab.kubectlOk(['delete', 'configmap/state']);
        await writeFile(join(lab.folder, rows), 'today');
        await lab.ok(['reset', 'old'], SLOW);
        await assertState(lab);
      });

      formatTest('backup', 'its backup is restored', async (t) => {
        await lab.ok(['stop']);
        const copy = new TestLab('restored');
        t.after(() => copy.remove());
        await copy.ok(['restore', fileOf('old.tar.gz')], SLOW);
        await assertState(copy);
        await assertMigrated(copy);
      });
    });

    formatTest('recording', 'its recording is read', async () => {
      const recording = await readRecording(fileOf('old.html'));
      assert.deepEqual(namesIn(recording, '/apis/apps/v1/namespaces/default/deployments'), ['x']);
    });

    formatTest('progress', 'every step that a learner passed still counts', async () => {
      const { lessons } = JSON.parse(
        must('learn', await lab.bare(['learn', '--report', '--format=json'])),
      ) as {
        lessons: { name: string; steps: { isPassed: boolean }[] }[];
      };
      const passed = lessons.map(
        ({ name, steps }) => [name, steps.filter(({ isPassed }) => isPassed).length] as const,
      );
      assert.ok(Object.keys(stepCounts).length > 0);
      assert.deepEqual(Object.fromEntries(passed.filter(([, count]) => count > 0)), stepCounts);
    });

    formatTest('replay', 'its replay file reproduces the finding', async () => {
      const replay = fileOf('report/finding-1/replay.json');
      const { code, stdout, stderr } = await crashtest(lab.home, '--replay', replay, '--attempts=1');
      assert.equal(code, 1, stdout + stderr);
      assert.match(stdout, /Secret db-tls-internal was never created/);
    });
  });
}
