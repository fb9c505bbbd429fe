// needs: engine
/** Checks that every command agrees on what a lab's data is, with real containers on both drivers. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, utimesSync, writeFileSync } from 'node:fs';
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
        volumeMounts: Object.keys(volumes).map((volume) => ({
          name: volume,
          mountPath: `/${volume}`,
          readOnly: volume.startsWith('read'),
        })),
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

/** Makes a folder like a container's home folder, which cannot hold another overlay. */
const MOUNT_OVERLAY =
  'cd "$0"; mkdir l u w; mount -t overlay -o lowerdir=l,upperdir=u,workdir=w overlay "$0"';
/** Creates 21 nested folders with names of 200 characters. */
const LONG_PATH = 'for _ in $(seq 21); do mkdir $(printf %0200d 0); cd -P 0*; done; echo deep >file';

for (const [driver, isOnOverlay] of [
  ['netns', false],
  ['netns', true],
  ['docker', false],
] as const)
  suite(`the data of a ${driver} lab${isOnOverlay ? ' on an overlay' : ''}`, {
    skip,
    timeout: 1_500_000,
  }, () => {
    const lab = new TestLab(`data-${isOnOverlay ? 'overlay' : driver}`);
    const host = join(lab.home, 'host');
    const FILES = 'standard/f pv/f opt/f inner/f etcapp/f single data/f logs/f desktop/f odd'.split(' ');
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
      if (isOnOverlay) execFileSync('sh', ['-ec', MOUNT_OVERLAY, lab.home]);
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
        ...hostPathVolume('logs', '/var/log/webapp'),
        ...hostPathVolume('desktop', '/run/desktop/mnt/host/c/data'),
        pod('app', 'node-2', {
          logs: from('logs'),
          desktop: from('desktop'),
          odd: at('/srv/one\\tfile', 'FileOrCreate'),
          nodelogs: at('/var/log', 'Directory'),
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
      if (isOnOverlay) {
        await lab.kubelab(['down']);
        execFileSync('umount', [lab.home]);
      }
      await lab.remove();
      await stopEngine();
    });

    test("a reset restores every kind of volume, and leaves the node and the host's mounts alone", async () => {
      await write('saved');
      await lab.ok(['save', 'one']);
      await write('damaged');
      await sh('app', 'echo later >/data/host/f; echo later >/nodeetc/probe; echo later >/node/probe');
      await sh('app', 'echo later >/nodelogs/probe');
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
      assert.equal(await onNode('node-2', 'cat /etc/probe /probe /var/log/probe'), 'later\n'.repeat(3));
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
        /default\/desktop, default\/logs, default\/manual.*\/data\/app, \/etc\/shop, \/opt, \/shop.db, .* only on node-2/,
      );

      await lab.ok(['reset', 'one']);
      await expect('saved');
      await lab.ok(['reset', 'two']);
      await expect('offline');
    });

    test('an undo restores the data of a node that the reset removed, even if its pod was gone', async () => {
      await lab.ok(['up', '--nodes', '3'], { timeoutMs: 300_000 });
      await lab.ok(['remove', 'node-3']);
      await lab.ok(['up', '--nodes', '3'], { timeoutMs: 300_000 });
      await onNode('node-3', 'echo mine >/root/notes.yaml');
      assert.match((await lab.kubelab(['remove', 'node-3'])).stderr, /the data of \/root is stored only/);
      await run(pod('late', 'node-3', { own: at('/pv/late') }));
      await sh('late', 'echo only >/own/f');
      await lab.kubectlOk(['delete', 'pod', 'late']);

      await lab.ok(['reset', 'two']);
      await lab.ok(['reset', 'before-reset'], { timeoutMs: 300_000 });
      assert.equal(await onNode('node-3', 'cat /pv/late/f /root/notes.yaml'), 'only\nmine\n');
      assert.match(
        (await lab.kubelab(['remove', 'node-3'])).stderr,
        /the data of \/pv\/late, \/root is stored only on node-3/,
      );
      await lab.ok(['remove', 'node-3', '--delete-data']);
    });

    test("what the user created in a volume is data, but the system's files beside it are not", async () => {
      const page = join(lab.home, 'page');
      const files = [
        '/usr/share/site/pages/page',
        '/app.conf',
        '/etc/app.conf',
        '/srv/site/page',
        '/usr/local/bin/mine',
      ];
      const copy = async (text: string) => {
        writeFileSync(page, text);
        utimesSync(page, 0, 0);
        for (const file of files) await lab.ok(['cp', page, `node-1:${file}`]);
      };
      await lab.ok(['save', 'without-site']);
      await onNode('node-1', 'mkdir -p /usr/share/site/pages /srv/site');
      await copy('first');
      const site = pod('site', 'node-1', {
        site: at('/usr/share/site'),
        conf: at('/app.conf', 'File'),
        etcconf: at('/etc/app.conf', 'File'),
        programs: at('/usr/local/bin'),
        readsite: at('/srv/site'),
        readssl: at('/etc/ssl'),
      });
      await run(site);
      await lab.ok(['save', 'site']);

      await copy('second');
      assert.equal(await sh('site', 'cat /conf /etcconf'), 'secondsecond');
      const system = (
        await sh('site', 'cd /programs; find . -type f ! -name mine ! -name kubectl | head -n 1')
      ).trim();
      await onNode(
        'node-1',
        `printf kept >/etc/ssl/later; touch -d @7 /usr/local/bin/${system}; : >/usr/local/bin/later`,
      );
      await lab.ok(['reset', 'site']);
      assert.equal(
        await onNode('node-1', `cat ${files.join(' ')} /etc/ssl/later`),
        `${'first'.repeat(5)}kept`,
      );
      assert.equal(
        await onNode('node-1', `[ ! -e /usr/local/bin/later ]; stat -c %Y /usr/local/bin/${system}`),
        '7\n',
      );

      const { stderr } = await lab.kubelab(['reset', 'without-site']);
      assert.match(stderr, /Files in .*node-1:\/srv\/site.* were left as they are/);
      assert.equal(await onNode('node-1', `cat ${files.join(' ')}`), 'first'.repeat(5));
    });

    test('a path that is too long fails a save by name, and does not stop a reset without an undo', async () => {
      await lab.ok(['save', 'short']);
      await onNode('node-2', `cd /pv/manual; ${LONG_PATH}`);
      assert.match((await lab.kubelab(['save', 'long'])).stderr, /node-2:\/pv\/manual.*cannot copy "\.\/000/);
      assert.match((await lab.kubelab(['reset', 'short'])).stderr, /cannot copy .* Nothing was reset/s);

      await lab.ok(['reset', 'short', '--no-undo']);
      assert.equal(await onNode('node-2', 'ls /pv/manual'), 'f\n');
    });

    test("volumes and the user's files outlast a stop", async () => {
      await onNode('node-1', 'mkdir -p /mnt/prepared; echo mine | tee /root/notes.yaml /mnt/prepared/page');
      await lab.ok(['stop']);
      await lab.ok(['start'], { timeoutMs: 300_000 });
      await expect('offline');
      assert.equal(await onNode('node-1', 'cat /root/notes.yaml /mnt/prepared/page'), 'mine\nmine\n');
    });

    test('a backup of a pod that keeps writing shows one point in time, and has all data', async () => {
      await run(pod('counter', 'node-1', { own: at('/srv/counter') }, COUNTER));
      await eventually('the pod counts', () => sh('counter', 'cat /own/z'), 30_000, 500);
      const file = join(lab.home, 'lab.backup');
      await lab.ok(['backup', file]);
      await onNode('node-1', `cd /srv/counter; ${LONG_PATH}`);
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
