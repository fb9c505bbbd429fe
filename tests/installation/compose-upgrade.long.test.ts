// needs: engine
/** Opens and updates Compose labs that the last release created. */
import assert from 'node:assert/strict';
import { mkdtempSync } from 'node:fs';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, suite, test, type TestContext } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { baseImage } from '../../images/base.ts';
import { buildComposeImage, COMPOSE, ComposeLab, composeUnavailable } from '../support/compose-lab.ts';
import { checkAgreement } from '../support/control.ts';
import { reserveEngine, startEngine } from '../support/engine.ts';
import { execute, must, ROOT } from '../support/lab.ts';
import { findBusybox, writeTestImage } from '../support/test-image.ts';
import { object, podSpec } from '../why/objects.ts';
import { commitMissing, extractCommit } from './check-out.ts';

/** 0.8.0, the last release that stored neither a plan nor the MTU. */
const RELEASE = 'f24c7b40';
const busybox = findBusybox();
const skip =
  (busybox === undefined && 'no static busybox is installed') ||
  (await commitMissing(RELEASE)) ||
  (await reserveEngine()) ||
  (await composeUnavailable());

suite('a Compose lab of 0.8.0', { skip, timeout: 3_600_000 }, () => {
  const checkout = mkdtempSync(join(tmpdir(), 'kubelab-release-'));
  let stopEngine = () => Promise.resolve();

  before(async () => {
    stopEngine = await startEngine();
    await extractCommit(RELEASE, checkout);
    const options = { env: { NODE_BASE: await baseImage(() => undefined) }, timeoutMs: 1_200_000 };
    must('the build', await execute('npm', ['--prefix', checkout, 'run', 'images'], options));
    await buildComposeImage();
  });
  after(async () => {
    await stopEngine();
    await rm(checkout, { recursive: true, force: true });
  });

  async function releasedLab(t: TestContext) {
    const lab = await ComposeLab.create(checkout);
    t.after(() => lab.remove());
    const env = { KUBELAB_HOME: join(lab.folder, 'home') };
    const kubelab = (...words: string[]) => lab.run([join(ROOT, 'kubelab'), ...words], { env });
    return { lab, kubelab };
  }

  test('it opens, and "up -d" updates it with its objects and the volumes of an override', async (t) => {
    const { lab, kubelab } = await releasedLab(t);
    const shop = join(lab.folder, 'shop');
    await mkdir(shop);
    const override = {
      services: { 'node-1': { volumes: ['shop:/opt/shop', 'own:/opt/own'] } },
      volumes: { own: {}, shop: { driver_opts: { type: 'none', o: 'bind', device: shop } } },
    };
    await writeFile(join(lab.folder, 'docker-compose.override.yml'), JSON.stringify(override));
    await lab.compose('up', '-d');
    await lab.nodesReady(3);
    await writeTestImage(join(lab.folder, 'web.tar'), busybox ?? '');
    await lab.kubelab('load', 'web.tar');
    const volumes = ['shop', 'own'].map((name) => ({ name, hostPath: { path: `/opt/${name}` } }));
    const volumeMounts = volumes.map(({ name }) => ({ name, mountPath: `/${name}` }));
    const spec = podSpec({ volumeMounts }, { volumes, nodeName: 'node-1' });
    await writeFile(join(lab.folder, 'pod.json'), JSON.stringify(object('v1', 'Pod', 'writer', { spec })));
    await lab.kubectl('create', '-f', 'pod.json');
    const inPod = (script: string) =>
      eventually(
        'the pod runs',
        () => lab.kubectl('exec', 'writer', '--', 'sh', '-c', script),
        180_000,
        1000,
      );
    await inPod('echo saved | tee /shop/file /own/file');

    assert.match(await kubelab('status'), /etcd-\d +running +leader[^]*node-3 {2}Ready/);
    assert.match(await kubelab('logs', 'scheduler-1'), /"component":"scheduler"/);

    await lab.useFilesOf(ROOT);
    await lab.compose('up', '-d');
    assert.match(await kubelab('start'), /is ready/);
    assert.match(await inPod('cat /own/file'), /^saved/);

    // DATA-1: a volume that binds a folder of the host has the user's files.
    await kubelab('save', 'before');
    await inPod('echo changed | tee /shop/file /own/file');
    await kubelab('reset', 'before');
    assert.match(await inPod('cat /own/file'), /^saved/);
    assert.equal(await readFile(join(shop, 'file'), 'utf8'), 'changed\n');

    await lab.compose('up', '-d', 'node-4');
    await lab.nodesReady(4);
    await checkAgreement(kubelab, 'node-4');
  });

  test('it does not start without its MTU, and keeps it after the next "down" and "up -d"', async (t) => {
    const { lab } = await releasedLab(t);
    const files = ['-f', 'docker-compose.yml', '-f', 'docker-compose.mtu.yml'];
    await lab.run([...COMPOSE, ...files, 'up', '-d'], { env: { KUBELAB_MTU: '1380' } });
    const started = () =>
      lab.compose(...files, 'exec', '-T', 'node-1', 'docker', 'network', 'inspect', 'bridge');
    await eventually("the node's engine runs", started, 300_000, 1000);
    // Compose 2.31 and later would replace the network without this step.
    await lab.compose(...files, 'down');

    await lab.useFilesOf(ROOT);
    assert.notEqual((await lab.attempt([...COMPOSE, 'up', '-d'])).code, 0);
    assert.match(await lab.compose('logs', 'init'), /lacks docker-compose.mtu.yml/);

    await lab.compose('down');
    await lab.compose('up', '-d');
    await lab.nodesReady(3);
    assert.equal(await lab.compose('exec', '-T', 'node-1', 'cat', '/sys/class/net/eth0/mtu'), '1380\n');
  });
});
