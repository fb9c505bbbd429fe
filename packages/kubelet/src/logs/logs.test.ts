import assert from 'node:assert/strict';
import { mkdir, mkdtemp, readdir, readFile, readlink, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { silentLogger } from '@kubelab/component-base';
import { eventually, FakeClock } from '@kubelab/component-base/testing';
import { containerLogPath } from '../core/names.ts';
import type { ContainerRecord, Runtime } from '../core/runtime.ts';
import { CONFIG_SOURCE } from '../core/static-pod.ts';
import type { PodObject } from '../core/types.ts';
import { HollowRuntime } from '../runtime/hollow/hollow-runtime.ts';
import { criLines } from './log-copy.ts';
import { LogFiles, type LogFilesOptions, readsLogs } from './log-files.ts';
import { linkingLogs } from './log-links.ts';
import { rotate } from './rotate.ts';

let folder: string;
before(async () => {
  folder = await mkdtemp(join(tmpdir(), 'kubelet-logs-'));
});
after(() => rm(folder, { recursive: true, force: true }));

const identity = { name: 'web', namespace: 'shop', uid: 'u1' };
const record: ContainerRecord = {
  id: 'c1',
  pod: identity,
  name: 'app',
  attempt: 0,
  sandboxId: 's',
  hash: '',
  state: 'exited',
  image: '',
  imageId: '',
  tty: false,
  createdAtMs: 1,
  startedAtMs: 1,
};

function pod(name: string, path?: string): PodObject {
  const volumes = path === undefined ? [] : [{ name: 'logs', hostPath: { path } }];
  return {
    metadata: {
      name,
      namespace: 'shop',
      uid: name === 'web' ? 'u1' : name,
      resourceVersion: '',
      creationTimestamp: '',
    },
    spec: { containers: [], volumes },
  };
}

const time = (second: number) => `2026-01-01T00:00:0${second}.123456789Z`;

test('Docker log lines are converted to the CRI format exactly once, and long ones are split', () => {
  const long = 'x'.repeat(16 * 1024);
  const lines = Buffer.from(`${time(1)} one\n${time(2)} ${long}${time(3)} rest\n${time(4)} \n`);
  assert.equal(
    criLines(lines, 'stdout').toString(),
    `${time(1)} stdout F one\n${time(2)} stdout P ${long}\n${time(3)} stdout F rest\n${time(4)} stdout F \n`,
  );
  assert.equal(criLines(lines, 'stderr', time(3)).toString(), `${time(4)} stderr F \n`);
});

test("a long line from a CRI runtime is split into pieces that all get the line's single timestamp", () => {
  const piece = 'x'.repeat(16 * 1024);
  assert.equal(
    criLines(Buffer.from(`${time(1)} ${piece}${piece}a b\n`), 'stdout').toString(),
    `${time(1)} stdout P ${piece}\n${time(1)} stdout P ${piece}\n${time(1)} stdout F a b\n`,
  );
});

test('detects pods that mount the log folder, a parent or a subfolder', () => {
  const paths = [
    '/var/log',
    '/var/log/',
    '/var/log/pods',
    '/var/log/containers/x',
    '/var/log/pods/x/app/0.log',
    '/',
    '/var/lib',
    '/var/logs',
  ];
  assert.deepEqual(
    paths.map((path) => readsLogs(pod('agent', path), '/var/log/pods')),
    [true, true, true, true, true, true, false, false],
  );
});

test('container logs are copied to the pod log folder only while a pod mounts it, and deleted with their pod', async () => {
  const podDir = join(folder, 'pods');
  const runtime = new (class extends HollowRuntime {
    override async logs(_id: string, _options: unknown, out: { readonly stdout: NodeJS.WritableStream }) {
      out.stdout.write('2026-01-01T00:00:01Z hello\n');
    }
  })({ clock: new FakeClock(), podCidr: () => undefined });
  let pods = [pod('web')];
  let containers = [record];
  const workers = { knowsAllPods: true, pods: () => pods, containers: () => containers };
  const flags = { 'pod-logs-dir': podDir };
  const files = new LogFiles({ runtime, clock: new FakeClock(), log: silentLogger, flags, workers });
  await files.sync();
  await assert.rejects(readdir(podDir), 'nobody reads them');
  pods = [pod('web'), pod('agent', folder)];
  await files.sync();
  const path = join(podDir, 'shop_web_u1/app/0.log');
  await eventually(
    'the copy',
    async () => (await readFile(path, 'utf8')) === '2026-01-01T00:00:01Z stdout F hello\n',
  );
  assert.equal(await readlink(join(folder, 'containers/web_shop_app-c1.log')), path);
  containers = [];
  pods = [pod('agent', folder)];
  await files.sync();
  assert.deepEqual([await readdir(podDir), await readdir(join(folder, 'containers'))], [[], []]);

  // If no pod mounts the log folder, only the logs of static pods are copied.
  const web = pod('web');
  const uid = 'a'.repeat(32);
  pods = [{ ...web, metadata: { ...web.metadata, uid, annotations: { [CONFIG_SOURCE]: 'file' } } }];
  containers = [
    { ...record, pod: { ...identity, uid } },
    { ...record, id: 'c2', pod: { ...identity, name: 'other', uid: 'u2' } },
  ];
  await files.sync();
  await eventually('the copy', async () =>
    (await readFile(join(podDir, `shop_web_${uid}/app/0.log`), 'utf8')).includes('hello'),
  );
  assert.deepEqual(await readdir(join(folder, 'containers')), ['web_shop_app-c1.log']);
});

test("a Docker container's log file exists from its start, and gets a last line that has no newline", async () => {
  const podDir = join(folder, 'short/pods');
  const exit = Promise.withResolvers<void>();
  const inner = {
    startContainer: async () => undefined,
    containerStatus: async () => ({ ...record, state: 'running' }),
    async logs(_id: string, _options: unknown, out: { readonly stdout: NodeJS.WritableStream }) {
      await exit.promise;
      for (const text of [`${time(1)} one\n`, `${time(2)} tw`, 'o']) out.stdout.write(text);
    },
  } as unknown as Runtime;
  const workers = {
    knowsAllPods: true,
    pods: () => [pod('web'), pod('agent', folder)],
    containers: () => [],
  };
  const flags = { 'pod-logs-dir': podDir };
  const files = new LogFiles({ runtime: inner, clock: new FakeClock(), log: silentLogger, flags, workers });
  const read = () => readFile(join(folder, 'short/containers/web_shop_app-c1.log'), 'utf8');

  await files.copyingLogs().startContainer('c1');
  assert.equal(await read(), '');

  // The kubelet has not cached the container yet.
  await files.sync();
  exit.resolve();
  await eventually(
    'the copy',
    async () => (await read()) === `${time(1)} stdout F one\n${time(2)} stdout P two\n`,
  );
});

test('only the copied logs of the last two runs of a crash-looping container are kept', async () => {
  const podDir = join(folder, 'crashing/pods');
  const logFolder = join(podDir, 'shop_web_u1/app');
  await mkdir(logFolder, { recursive: true });
  for (const name of ['8.log', '9.log', '9.log.20260101-000000', '10.log', '11.log'])
    await writeFile(join(logFolder, name), '');

  const runtime = { logs: async () => undefined } as unknown as Runtime;
  const workers = {
    knowsAllPods: true,
    pods: () => [pod('web'), pod('agent', folder)],
    containers: () => [{ ...record, attempt: 11 }],
  };
  const flags = { 'pod-logs-dir': podDir };
  await new LogFiles({ runtime, clock: new FakeClock(), log: silentLogger, flags, workers }).sync();
  assert.deepEqual(await readdir(logFolder), ['10.log', '11.log']);
});

/** The files of a runtime that writes logs itself, as containerd does. */
function criFiles(name: string, known: Partial<LogFilesOptions['workers']>) {
  const places = { podDir: join(folder, name, 'pods'), containerDir: join(folder, name, 'containers') };
  const workers = { knowsAllPods: true, pods: () => [], containers: () => [], ...known };
  const runtime = { writesLogFiles: true } as Runtime;
  const files = new LogFiles(
    { runtime, clock: new FakeClock(), log: silentLogger, flags: { 'pod-logs-dir': places.podDir }, workers },
    { fileBytesMax: 4, filesMax: 2 },
  );
  const logFolder = join(places.podDir, 'shop_web_u1/app');
  const fill = () =>
    mkdir(logFolder, { recursive: true }).then(() => writeFile(join(logFolder, '0.log'), 'a full log'));
  return { ...places, files, workers, logFolder, fill };
}

test('LOG-1 a restarted kubelet removes no logs before it has listed its pods', async () => {
  const { files, podDir, workers, fill } = criFiles('restart', { knowsAllPods: false });
  await fill();
  await files.sync();
  assert.deepEqual(await readdir(podDir), ['shop_web_u1']);
  workers.knowsAllPods = true;
  await files.sync();
  assert.deepEqual(await readdir(podDir), []);
});

test("a container's symlink is created when it starts, and removed with it", async () => {
  const { files, podDir, containerDir, fill } = criFiles('links', { pods: () => [pod('web')] });
  const inner = Object.assign(new HollowRuntime({ clock: new FakeClock(), podCidr: () => undefined }), {
    writesLogFiles: true,
    startContainer: fill,
    containerStatus: async () => record,
    removeContainer: async () => undefined,
  });
  const runtime = linkingLogs(inner, podDir, silentLogger);
  await runtime.startContainer('c1');
  const link = join(containerDir, 'web_shop_app-c1.log');
  await eventually('the link', () => readlink(link));
  await files.sync();
  assert.equal(
    await readFile(link, 'utf8'),
    'a full log',
    "the link stays while the pod's containers are unknown",
  );
  await runtime.removeContainer('c1');
  assert.deepEqual(await readdir(containerDir), []);
});

test('a removed container has no symlink, even if it is still cached', async () => {
  const { files, containerDir, logFolder, fill } = criFiles('stale', { containers: () => [record] });
  await fill();
  await files.sync();
  assert.deepEqual(await readdir(containerDir), ['web_shop_app-c1.log']);
  await rm(join(logFolder, '0.log'));
  for (const pass of ['removes the link', 'does not recreate it']) {
    await files.sync();
    assert.deepEqual(await readdir(containerDir), [], pass);
  }
});

test('log symlink names are truncated to 255 characters, and a failed symlink does not stop log rotation', async () => {
  const long = {
    ...record,
    id: 'c'.repeat(64),
    name: 'n'.repeat(63),
    pod: { ...identity, name: 'p'.repeat(150), uid: 'u2' },
  };
  const { files, podDir, containerDir, logFolder, fill } = criFiles('long', {
    containers: () => [long, { ...record, state: 'running' }],
  });
  await fill();
  await mkdir(containerLogPath(podDir, long), { recursive: true });
  await mkdir(join(containerDir, 'web_shop_app-c1.log'), { recursive: true });
  await files.sync();
  const [cut = ''] = (await readdir(containerDir)).toSorted();
  assert.deepEqual([cut.length, cut.slice(-5)], [255, 'c.log']);
  assert.match((await readdir(logFolder)).join(), /^0\.log\.\d/);
});

test('a full log is rotated, and only the configured number of files is kept', async () => {
  const path = join(folder, '0.log');
  for (const second of [1, 2, 3]) {
    await writeFile(path, String(second));
    await rotate(path, 3, Date.UTC(2026, 0, 1, 0, 0, second));
  }
  const kept = (await readdir(folder)).filter((name) => name.startsWith('0.log')).toSorted();
  assert.deepEqual(kept, ['0.log.20260101-000002', '0.log.20260101-000003']);
});

test('the runtime is told to reopen the deleted log file of a running container', async () => {
  const clock = new FakeClock();
  const reopened: string[] = [];
  const runtime = Object.assign(new HollowRuntime({ clock, podCidr: () => undefined }), {
    writesLogFiles: true,
    reopenLog: async (id: string) => void reopened.push(id),
  });
  const running: ContainerRecord = { ...record, id: 'c2', attempt: 1, state: 'running' };
  const workers = { knowsAllPods: true, pods: () => [pod('web')], containers: () => [record, running] };
  const flags = { 'pod-logs-dir': join(folder, 'deleted/pods') };
  await new LogFiles({ runtime, clock, log: silentLogger, flags, workers }).sync();
  assert.deepEqual(reopened, ['c2']);
});
