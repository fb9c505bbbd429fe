// needs: engine
/** Checks that every command agrees on what a lab's data is, with real containers on both drivers. */
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { reserveEngine, startEngine } from '../support/engine.ts';
import { TestLab } from '../support/lab.ts';
import { findBusybox, TEST_IMAGE, writeTestImage } from '../support/test-image.ts';

const busybox = findBusybox();
const skip =
  (process.getuid?.() !== 0 && 'needs root') ||
  (!busybox && 'needs a static BusyBox') ||
  (await reserveEngine());

/** Writes the same number to two files in turn, so a copy from one point in time has them at most 1 apart. */
const COUNTER = `trap 'exit 0' TERM; n=$(cat /own/z 2>/dev/null || echo 0); [ -e /own/fill ] || head -c 20000000 /dev/urandom >/own/fill
echo $(( $(cat /own/a 2>/dev/null || echo 0) - n )) >/tmp/skew
while :; do n=$((n + 1)); for f in a z; do echo $n >/own/$f.new; mv /own/$f.new /own/$f; done; sleep 0.01; done`;

const pod = (
  name: string,
  nodeName: string,
  volumes: Record<string, object>,
  script = "trap 'exit 0' TERM; sleep 9999 & wait",
) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name },
  spec: {
    nodeSelector: { 'kubernetes.io/hostname': nodeName },
    volumes: Object.entries(volumes).map(([volume, source]) => ({ name: volume, ...source })),
    containers: [
      {
        name: 'main',
        image: TEST_IMAGE,
        command: ['sh', '-c', script],
        volumeMounts: Object.keys(volumes).map((volume) => ({ name: volume, mountPath: `/${volume}` })),
      },
    ],
  },
});
const at = (path: string, type = 'DirectoryOrCreate') => ({ hostPath: { path, type } });
const claim = (name: string, spec: object = {}) => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { name },
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } }, ...spec },
});
const hostPathVolume = (name: string, path: string) => [
  {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name },
    spec: { accessModes: ['ReadWriteOnce'], capacity: { storage: '1Gi' }, ...at(path) },
  },
  claim(name, { storageClassName: '', volumeName: name }),
];
const from = (claimName: string) => ({ persistentVolumeClaim: { claimName } });

for (const driver of ['netns', 'docker'])
  suite(`the data of a ${driver} lab`, { skip, timeout: 1_500_000 }, () => {
    const lab = new TestLab(`data-${driver}`);
    const host = join(lab.home, 'host');
    const FILES = ['standard/f', 'pv/f', 'opt/f', 'inner/f', 'etcapp/f', 'single', 'data/f'];
    let stopEngine = async () => {};

    const sh = (name: string, script: string) => lab.kubectlOk(['exec', name, '--', 'sh', '-ec', script]);
    const onNode = (node: string, script: string) => lab.ok(['shell', node, '--', 'sh', '-ec', script]);
    const write = (text: string) => sh('app', FILES.map((file) => `echo ${text} >/${file}`).join('\n'));
    const expect = (text: string) =>
      eventually(
        `all files contain "${text}"`,
        async () =>
          assert.equal(await sh('app', `cd /; cat ${FILES.join(' ')}`), `${text}\n`.repeat(FILES.length)) ??
          true,
        90_000,
        1000,
      );
    const run = async (...items: object[]) => {
      await lab.kubectlOk(['apply', '-f', '-'], {
        input: JSON.stringify({ apiVersion: 'v1', kind: 'List', items }),
      });
      await lab.kubectlOk(['wait', '--for=condition=Ready', 'pod', '--all', '--timeout=110s']);
    };

    before(async () => {
      if (driver === 'docker') stopEngine = await startEngine();
      mkdirSync(host);
      const config = join(lab.home, 'lab.json');
      const nodes = [{}, { mounts: [{ hostPath: host, containerPath: '/data/app/host' }] }];
      writeFileSync(config, JSON.stringify({ nodes }));
      const flags = ['--driver', driver, '--light', '--config', config];
      await lab.ok(['up', ...flags], { timeoutMs: 900_000 });
      await writeTestImage(join(lab.home, 'image.tar'), busybox ?? '');
      await lab.ok(['load', join(lab.home, 'image.tar')]);

      await run(
        claim('standard'),
        ...hostPathVolume('manual', '/pv/manual'),
        pod('app', 'node-2', {
          standard: from('standard'),
          pv: from('manual'),
          opt: at('/opt'),
          inner: at('/opt/app/inner'),
          etcapp: at('/etc/shop'),
          single: at('/shop.db', 'FileOrCreate'),
          data: at('/data/app'),
          node: at('/', 'Directory'),
          nodeetc: at('/etc', 'Directory'),
        }),
      );
    });
    after(async () => {
      await lab.remove();
      await stopEngine();
    });

    test("a reset restores every kind of volume, and leaves the node and the host's mounts alone", async () => {
      await write('saved');
      await lab.ok(['save', 'one']);
      await write('damaged');
      await sh('app', 'echo later >/data/host/f; echo later >/nodeetc/probe; echo later >/node/probe');
      const manifest = JSON.stringify(
        pod('static', 'node-1', { own: at('/later') }, 'while :; do echo x >/own/f; sleep 0.1; done'),
      );
      await lab.ok([
        'shell',
        'node-1',
        '--',
        'sh',
        '-c',
        'printf %s "$0" >/etc/kubernetes/manifests/static.json',
        manifest,
      ]);
      await eventually('the static pod writes', () => onNode('node-1', 'cat /later/f'), 90_000, 1000);

      await lab.ok(['reset', 'one']);
      await expect('saved');
      assert.equal(await onNode('node-2', 'cat /etc/probe /probe'), 'later\nlater\n');
      assert.equal(readFileSync(join(host, 'f'), 'utf8'), 'later\n');
      assert.equal(await onNode('node-1', 'find /etc/kubernetes/manifests /later -mindepth 1'), '');

      await lab.ok(['reset', 'before-reset']);
      await expect('damaged');
      assert.equal(await onNode('node-1', 'ls /etc/kubernetes/manifests'), 'static.json\n');
      await lab.ok(['reset', 'one']);
    });

    test('the data of a node that is down is saved, and blocks its removal', async () => {
      await write('offline');
      await lab.ok(['kill', 'node-2']);
      await lab.ok(['save', 'two']);
      const { code, stderr } = await lab.kubelab(['remove', 'node-2']);
      assert.equal(code, 2);
      assert.match(
        stderr,
        /default\/manual.*\/data\/app, \/etc\/shop, \/opt, \/shop.db is stored only on node-2/,
      );

      await lab.ok(['reset', 'one']);
      await expect('saved');
      await lab.ok(['reset', 'two']);
      await expect('offline');
    });

    test('an undo restores the data of a node that the reset removed, even if its pod was gone', async () => {
      await lab.ok(['up', '--nodes', '3'], { timeoutMs: 300_000 });
      await run(pod('late', 'node-3', { own: at('/pv/late') }));
      await sh('late', 'echo only >/own/f');
      await lab.kubectlOk(['delete', 'pod', 'late']);

      await lab.ok(['reset', 'two']);
      await lab.ok(['reset', 'before-reset'], { timeoutMs: 300_000 });
      assert.equal(await onNode('node-3', 'cat /pv/late/f'), 'only\n');
      assert.match(
        (await lab.kubelab(['remove', 'node-3'])).stderr,
        /the data of \/pv\/late is stored only on node-3/,
      );
      await lab.ok(['remove', 'node-3', '--delete-data']);
    });

    test("a folder that the user filled below /usr is data, but one with the system's files is not", async () => {
      const page = join(lab.home, 'page');
      const copy = (text: string, target: string) => {
        writeFileSync(page, text);
        return lab.ok(['cp', page, `node-1:${target}`]);
      };
      await lab.ok(['save', 'without-site']);
      await copy('first', '/usr/share/site/pages/');
      await copy('first', '/app.conf');
      const volumes = {
        site: at('/usr/share/site'),
        conf: at('/app.conf', 'File'),
        usrbin: at('/usr/bin'),
        ssl: at('/etc/ssl'),
      };
      await run(pod('site', 'node-1', volumes));
      await lab.ok(['save', 'site']);

      await copy('second', '/app.conf');
      await sh('site', 'printf second >/site/pages/page');
      assert.equal(await sh('site', 'cat /conf'), 'second');
      await onNode('node-1', 'printf kept >/usr/bin/later; printf too >/etc/ssl/later');
      await lab.ok(['reset', 'site']);
      assert.equal(
        await onNode('node-1', 'cat /usr/share/site/pages/page /usr/bin/later /etc/ssl/later'),
        'firstkepttoo',
      );
      await lab.ok(['reset', 'without-site']);
    });

    test('a backup of a pod that keeps writing shows one point in time, and has all data', async () => {
      await run(pod('counter', 'node-1', { own: at('/srv/counter') }, COUNTER));
      await eventually('the pod counts', () => sh('counter', 'cat /own/z'), 30_000, 500);
      const file = join(lab.home, 'lab.backup');
      await lab.ok(['backup', file]);
      assert.match(
        await lab.ok(['down']),
        /including the data of default\/standard, .*node-1:\/srv\/counter/,
      );

      await lab.ok(['restore', file], { timeoutMs: 600_000 });
      await expect('offline');
      const skew = await eventually(
        'the pod has started',
        () => sh('counter', 'cat /tmp/skew'),
        90_000,
        1000,
      );
      assert.match(skew, /^[01]\n$/);
      await lab.ok(['reset', 'one']);
      await expect('saved');
    });
  });
