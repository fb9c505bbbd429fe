import assert from 'node:assert/strict';
import { mkdir, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { text } from 'node:stream/consumers';
import { after, before, suite, test } from 'node:test';
import { demuxer } from '../../runtime/docker/demux.ts';
import { resolveWithin } from './archive-routes.ts';
import { signalNumber } from './container-routes.ts';
import { containerOf } from './container.ts';
import {
  durationWords,
  inspectedContainer,
  isWanted,
  listedContainer,
  statusText,
} from './container-views.ts';
import { parseFilters } from './filters.ts';
import { isWantedImage, type NodeImage } from './image.ts';
import { muxed } from './mux.ts';
import { fullName, shortName } from './names.ts';
import { processTable } from './usage-routes.ts';
import { userOf } from './user.ts';

const SECOND = 1e9;
const LABELS = {
  'io.kubernetes.pod.name': 'web-0',
  'io.kubernetes.pod.namespace': 'shop',
  'io.kubernetes.pod.uid': 'u1',
  'io.kubernetes.container.name': 'web',
};

const containerWith = (change: object = {}, info: object = {}) =>
  containerOf(
    {
      id: 'abcdef',
      metadata: { name: 'web', attempt: 2 },
      state: 1,
      exitCode: 0,
      createdAt: 100 * SECOND,
      startedAt: 101 * SECOND,
      finishedAt: 0,
      reason: '',
      message: '',
      image: { image: 'docker.io/library/nginx:1' },
      imageRef: 'sha256:12',
      logPath: '/var/log/x',
      labels: LABELS,
      annotations: {},
      ...change,
    },
    {
      sandboxID: 'box',
      pid: 7,
      runtimeSpec: {
        process: { args: ['sh', '-c', 'x'], cwd: '/', user: { uid: 0, gid: 0 }, env: ['A=b'] },
        mounts: [
          { destination: '/proc', type: 'proc' },
          { destination: '/data', type: 'bind', source: '/on/node', options: ['rbind', 'rslave', 'ro'] },
        ],
      },
      ...info,
    },
  );

suite('the Docker API for containerd', () => {
  test('containers are named k8s_<container>_<pod>_..., as on a Docker node', () => {
    const shown = listedContainer(containerWith(), 161_000) as Record<string, unknown>;
    assert.deepEqual(shown['Names'], ['/k8s_web_web-0_shop_u1_2']);
    assert.deepEqual(
      [shown['Image'], shown['Command'], shown['Status']],
      ['nginx:1', 'sh -c x', 'Up About a minute'],
    );
  });

  test('an exited container shows its exit code and exit time', () => {
    const ended = containerWith({ state: 2, exitCode: 3, finishedAt: 110 * SECOND });
    assert.equal(statusText(ended, 140_000), 'Exited (3) 30 seconds ago');
    const { State } = inspectedContainer(ended) as { State: Record<string, unknown> };
    assert.deepEqual(
      [State['Running'], State['Pid'], State['FinishedAt']],
      [false, 0, '1970-01-01T00:01:50.000Z'],
    );
  });

  test("inspect shows the pod's mounts, but not system mounts", () => {
    const { Mounts, HostConfig } = inspectedContainer(containerWith()) as {
      Mounts: object[];
      HostConfig: { Binds: string[]; NetworkMode: string };
    };
    assert.equal(Mounts.length, 1);
    assert.deepEqual(HostConfig.Binds, ['/on/node:/data:ro']);
    assert.equal(HostConfig.NetworkMode, 'container:box');
  });

  const filterCases: readonly (readonly [object, boolean])[] = [
    [{ name: { 'k8s_web_.*_shop': true } }, true],
    [{ name: ['^k8s_db'] }, false],
    [{ label: { 'io.kubernetes.pod.name=web-0': true, 'io.kubernetes.pod.uid': true } }, true],
    [{ label: { 'io.kubernetes.pod.name=web-1': true } }, false],
    [{ ancestor: { nginx: true } }, true],
    [{ status: { exited: true, running: true } }, true],
    [{ exited: { '0': true } }, false],
  ];
  for (const [given, want] of filterCases)
    test(`ps --filter ${JSON.stringify(given)}`, () => {
      const known = ['name', 'label', 'ancestor', 'status', 'exited'];
      const one = containerWith();
      assert.equal(isWanted(one, parseFilters(JSON.stringify(given), known), [one]), want);
    });

  test('an unknown filter is reported by name', () => {
    assert.throws(() => parseFilters('{"colour":{"red":true}}', ['name']), /invalid filter 'colour'/);
  });

  test('durations are formatted as in docker ps', () => {
    const hour = 3_600_000;
    const cases: readonly (readonly [number, string])[] = [
      [10, 'Less than a second'],
      [59_000, '59 seconds'],
      [5 * 60_000, '5 minutes'],
      [hour + 60_000, 'About an hour'],
      [26 * hour, '26 hours'],
      [3 * 24 * hour, '3 days'],
      [21 * 24 * hour, '3 weeks'],
    ];
    for (const [ms, words] of cases) assert.equal(durationWords(ms), words);
  });

  test('image names are expanded for containerd and shortened for users', () => {
    for (const [short, full] of [
      ['busybox:latest', 'docker.io/library/busybox:latest'],
      ['me/app:1', 'docker.io/me/app:1'],
      ['localhost:5000/web:1', 'localhost:5000/web:1'],
    ] as const) {
      assert.equal(fullName(short), full);
      assert.equal(shortName(full), short);
    }
    assert.equal(fullName('busybox'), 'docker.io/library/busybox:latest');
  });

  test('images can be filtered by name patterns', () => {
    const image: NodeImage = {
      id: 'sha256:1',
      names: ['docker.io/me/app:1'],
      digests: [],
      sizeBytes: 1,
      createdAtMs: 1,
      config: {},
    };
    const fits = (reference: string) => isWantedImage(image, { reference: [reference] }, [image]);
    assert.deepEqual(['me/*', 'me/app', 'me/app:2', '*'].map(fits), [true, true, false, false]);
  });

  test('userOf resolves a user name or UID to its UID, GID and supplementary groups from /etc/passwd and /etc/group', () => {
    const passwd = 'root:x:0:0::/root:/bin/sh\npostgres:x:70:71::/:/bin/sh\n';
    const group = 'staff:x:50:postgres,me\npostgres:x:71:\n';
    assert.deepEqual(userOf('postgres', passwd, group), { uid: 70, gid: 71, additionalGids: [50] });
    assert.deepEqual(userOf('70:staff', passwd, group), { uid: 70, gid: 50, additionalGids: [] });
    assert.deepEqual(userOf('12', '', ''), { uid: 12, gid: 0, additionalGids: [] });
    assert.throws(() => userOf('nobody', passwd, group), /unable to find user nobody/);
  });

  test('signals can be given by name or number', () => {
    assert.deepEqual(['HUP', 'sigterm', '9'].map(signalNumber), [1, 15, 9]);
    assert.throws(() => signalNumber('LOUD'), /Invalid signal: LOUD/);
  });

  test("top only lists the container's processes", () => {
    const output = 'UID   PID  PPID CMD\nroot    1     0 init\nroot   42     1 httpd -f  -p 80\n';
    assert.deepEqual(processTable(output, new Set(['42'])).Processes, [
      ['root', '42', '1', 'httpd -f -p 80'],
    ]);
  });

  test('a client can demultiplex stdout and stderr', async () => {
    const wire = new PassThrough();
    muxed(wire, 1).write('out');
    muxed(wire, 2).write('err');
    wire.end();
    const [stdout, stderr] = [new PassThrough(), new PassThrough()];
    wire.pipe(demuxer(stdout, stderr)).once('finish', () => {
      stdout.end();
      stderr.end();
    });
    assert.deepEqual(await Promise.all([text(stdout), text(stderr)]), ['out', 'err']);
  });

  suite('paths in a container', () => {
    let root: string;
    before(async () => {
      root = await mkdtemp(join(tmpdir(), 'docker-api-'));
      await mkdir(join(root, 'run/app'), { recursive: true });
      await writeFile(join(root, 'run/app/pid'), '1');
      await mkdir(join(root, 'var'));
      await symlink('/run', join(root, 'var/run'));
      await symlink('../../../..', join(root, 'var/up'));
      await symlink('loop', join(root, 'loop'));
    });
    after(() => rm(root, { recursive: true }));

    test("symlinks are resolved inside the container's root", async () => {
      assert.equal(await resolveWithin(root, '/var/run/app/pid'), join(root, 'run/app/pid'));
      assert.equal(await resolveWithin(root, '/var/up/run'), join(root, 'run'));
      await assert.rejects(resolveWithin(root, '/loop'), /too many levels of symbolic links/);
      await assert.rejects(resolveWithin(root, '/none'), /Could not find the file/);
    });
  });
});
