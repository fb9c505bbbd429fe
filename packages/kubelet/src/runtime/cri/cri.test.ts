import assert from 'node:assert/strict';
import { appendFile, mkdtemp, rename, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Writable } from 'node:stream';
import { after, before, describe, test } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { hostsFile, kernelHostname } from '../../core/hosts-file.ts';
import type { ContainerConfig, NamespaceOptions, PodSandboxConfig } from '../../core/runtime.ts';
import { isCriEndpoint } from '../create-runtime.ts';
import { JSON_LOGS } from '../docker/json-logs.ts';
import { containerMessage, sandboxMessage } from './configs.ts';
import { parseLogLine, type ReadLogOptions, readLog } from './log-file.ts';
import { containerRecord } from './records.ts';

const namespaces: NamespaceOptions = { hostNetwork: false, hostPid: false, hostIpc: false, sharePid: false };
const config: ContainerConfig = {
  pod: { name: 'p', namespace: 'd', uid: 'u' },
  name: 'app',
  attempt: 2,
  image: 'i',
  hash: 'h',
  command: undefined,
  args: ['a'],
  env: ['A=b=c'],
  workingDir: undefined,
  mounts: [],
  stdin: false,
  stdinOnce: false,
  tty: false,
  namespaces,
  resources: { oomScoreAdj: 0, cpuQuotaUs: 50_000 },
  security: {
    groups: ['5'],
    capabilitiesAdd: [],
    capabilitiesDrop: ['ALL'],
    privileged: false,
    user: 'app:3000',
    readOnlyRootFilesystem: false,
    noNewPrivileges: false,
    seccomp: { type: 'unconfined' },
  },
};

test('runtimes are detected by their socket names', () => {
  const cases = [
    'unix:///run/containerd/containerd.sock',
    'unix:///var/run/crio/crio.sock',
    'unix:///run/docker.sock',
  ];
  assert.deepEqual(cases.map(isCriEndpoint), [true, true, false]);
});

test("userSpecifiedImage is set for a container's image and for image volumes, because CRI-O checks signatures against it", () => {
  const image = { name: 'files:1', subPath: 'etc' };
  const mounts = [
    { hostPath: '', image, containerPath: '/files', readOnly: true, propagation: 'private' as const },
  ];
  const message = containerMessage({ ...config, mounts }, 'node-1');
  assert.deepEqual(message.image, { image: 'i', userSpecifiedImage: 'i' });
  assert.deepEqual(message.mounts[0]?.image, { image: 'files:1', userSpecifiedImage: 'files:1' });
  assert.equal(message.mounts[0]?.imageSubPath, 'etc');
});

test('the CRI config sets user and group separately, and splits env variables at the first "="', () => {
  const message = containerMessage(config, 'node-1');
  const { securityContext, resources } = message.linux;
  assert.equal(securityContext.runAsUsername, 'app');
  assert.deepEqual(securityContext.runAsGroup, { value: 3000 });
  assert.deepEqual(message.envs, [{ key: 'A', value: 'b=c' }]);
  assert.equal(message.logPath, 'app/2.log');
  assert.equal(resources.cpuQuota, 50_000);
  const debug = containerMessage({ ...config, targetContainerId: 'x' }, 'node-1');
  assert.deepEqual(debug.linux.securityContext.namespaceOptions, {
    network: 0,
    pid: 3,
    ipc: 0,
    targetId: 'x',
  });
});

test("a sandbox has both the pod’s labels and the kubelet's", () => {
  const { pod, namespaces: shared } = config;
  const labels = { app: 'web', 'io.kubernetes.pod.uid': 'forged' };
  const message = sandboxMessage(
    {
      pod,
      labels,
      annotations: { note: 'x' },
      attempt: 1,
      hostname: 'p',
      dns: undefined,
      hostAliases: [],
      namespaces: shared,
      sysctls: {},
    },
    { logRoot: '/var/log/pods', cgroupParent: undefined, nodeName: 'node-1' },
  );
  assert.equal(message.labels['app'], 'web');
  assert.equal(message.labels['io.kubernetes.pod.uid'], 'u');
  assert.deepEqual(message.annotations, { note: 'x' });
  assert.equal(containerMessage(config, 'node-1').annotations['io.kubernetes.container.restartCount'], '2');
  assert.equal(message.linux.securityContext.privileged, false);
});

test('a container that could not start is reported as exited, with the runtime’s message', () => {
  const record = containerRecord(
    {
      id: 'c',
      metadata: { name: 'app', attempt: 0 },
      state: 2,
      createdAt: 5_000_000,
      startedAt: 0,
      finishedAt: 0,
      exitCode: 128,
      image: { image: 'i' },
      imageRef: 'sha256:1',
      reason: 'StartError',
      message: 'no such program',
      labels: {},
      annotations: {},
      logPath: '',
    },
    's',
  );
  assert.equal(record.imageId, 'sha256:1');
  assert.deepEqual([record.state, record.exitCode, record.error], ['exited', 128, 'no such program']);
});

test("the pod's hosts file contains its hostname and hostAliases", () => {
  const hostAliases = [{ ip: '1.2.3.4', hostnames: ['a', 'b'] }];
  const text = hostsFile({ ips: ['10.0.0.2'], hostname: 'db-0', domainname: 'db.shop.svc', hostAliases });
  assert.match(text, /^10\.0\.0\.2\tdb-0\.db\.shop\.svc\tdb-0$/m);
  assert.match(text, /^1\.2\.3\.4\ta\tb$/m);
  const names = { hostname: 'db-0', domainname: 'db.shop.svc' } as PodSandboxConfig;
  assert.equal(kernelHostname(names), 'db-0');
  assert.equal(kernelHostname({ ...names, hasFullHostname: true }), 'db-0.db.shop.svc');
});

describe('logs on disk', () => {
  let folder: string;
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'kubelet-logs-'));
  });
  after(() => rm(folder, { recursive: true, force: true }));

  const line = (second: number, text: string, stream = 'stdout', tag = 'F') =>
    `2026-01-01T00:00:0${second}.000000000Z ${stream} ${tag} ${text}\n`;

  function reader(path: string, more: Partial<ReadLogOptions> = {}) {
    let text = '';
    const sink = () =>
      new Writable({
        write(chunk: Buffer, _encoding, done) {
          text += chunk.toString('utf8');
          done();
        },
      });
    const options = {
      follow: false,
      timestamps: false,
      tailLines: undefined,
      sinceMs: undefined,
      tty: false,
      isRunning: () => Promise.resolve(false),
      ...more,
    };
    const stop = new AbortController();
    const done = readLog(path, options, { stdout: sink(), stderr: sink() }, stop.signal);
    return { done, stop, text: () => text };
  }
  const read = async (path: string, more: Partial<ReadLogOptions> = {}) => {
    const { done, text } = reader(path, more);
    await done;
    return text();
  };

  test('partial CRI log lines are joined, and the tail and since options apply to the joined lines', async () => {
    const path = join(folder, '0.log');
    await writeFile(
      path,
      line(1, 'one') + line(2, 'long ', 'stdout', 'P') + line(2, 'line') + line(3, 'bad', 'stderr'),
    );
    assert.equal(await read(path), 'one\nlong line\nbad\n');
    assert.equal(await read(path, { tailLines: 2 }), 'long line\nbad\n');
    assert.equal(await read(path, { tailLines: 0 }), '');
    assert.equal(await read(path, { sinceMs: Date.parse('2026-01-01T00:00:03Z') }), 'bad\n');
    assert.match(await read(path, { tailLines: 2, timestamps: true }), /^2026\S+ long line\n2026\S+ bad\n$/);
    assert.equal(await read(join(folder, 'none.log')), '');
    assert.equal(parseLogLine(Buffer.from('nonsense')), undefined);
  });

  test('tail returns no more lines than requested, even if the container is still writing', async () => {
    const path = join(folder, 'busy.log');
    const texts = Array.from({ length: 5_000 }, (_, i) => `${i} ${'x'.repeat(i % 70)}`);
    await writeFile(path, texts.map((text) => line(1, text)).join(''));
    let text = '';
    const stdout = new Writable({
      highWaterMark: 1,
      write(chunk: Buffer, _encoding, done) {
        text += chunk.toString();
        appendFile(path, line(2, 'later')).then(() => done(), done);
      },
    });
    const options = { follow: false, timestamps: false, sinceMs: undefined, tty: false };
    const isRunning = () => Promise.resolve(true);
    const { signal } = new AbortController();
    await readLog(path, { ...options, tailLines: 3, isRunning }, { stdout, stderr: stdout }, signal);
    assert.equal(text, `${texts.slice(-3).join('\n')}\n`);
    for (const count of [1, 2_000, 5_100])
      assert.equal((await read(path, { tailLines: count })).split('\n').length - 1, Math.min(count, 5_001));
  });

  test("the log reader supports Docker's JSON log files, including rotated files with numeric suffixes", async () => {
    const path = join(folder, 'x-json.log');
    const entry = (log: string, second: number, stream = 'stdout') =>
      `${JSON.stringify({ log, stream, time: `2026-01-01T00:00:0${second}.5Z` })}\n`;
    await writeFile(`${path}.2`, entry('one\n', 1));
    await writeFile(`${path}.1`, `${entry('long ', 2)}${entry('line\n', 2)}{"log":"cut`);
    await writeFile(path, entry('ü\n', 3, 'stderr'));
    assert.equal(await read(path, { format: JSON_LOGS }), 'one\nlong line\nü\n');
    const tail = { format: JSON_LOGS, tailLines: 2, timestamps: true };
    assert.equal(
      await read(path, tail),
      '2026-01-01T00:00:02.500000000Z long line\n2026-01-01T00:00:03.500000000Z ü\n',
    );
  });

  test('a log is followed across rotations until the container exits', async () => {
    const path = join(folder, '1.log');
    await writeFile(path, line(1, 'one'));
    let isRunning = true;
    const { done, text } = reader(path, { follow: true, isRunning: () => Promise.resolve(isRunning) });
    await eventually('the first line', () => text() === 'one\n');
    await appendFile(path, line(2, 'two'));
    await eventually('the second line', () => text() === 'one\ntwo\n');
    // Simulate two rotations in quick succession. The runtime appends to the old file once more after the rename. The new file is already
    // longer than the old one when the reader first sees it.
    await rename(path, `${path}.20260101-000002`);
    await appendFile(`${path}.20260101-000002`, line(3, '3'));
    await writeFile(path, line(4, '4'.repeat(500)));
    await rename(path, `${path}.20260101-000004`);
    await writeFile(path, line(5, '5'));
    const whole = `one\ntwo\n3\n${'4'.repeat(500)}\n5\n`;
    await eventually('the new files', () => text() === whole);
    isRunning = false;
    await done;
    assert.equal(text(), whole);
    assert.equal(await read(path), whole, 'rotated files come first');
    assert.equal(await read(path, { tailLines: 1 }), '5\n');
  });
});
