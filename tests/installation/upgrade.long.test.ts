// needs: engine
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync } from 'node:fs';
import { rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { eventually, freePort } from '@kubelab/component-base/testing';
import { reserveEngine, startEngine } from '../support/engine.ts';
import { execute, must, ownName, ROOT, TestLab } from '../support/lab.ts';
import { findBusybox, TEST_IMAGE, writeTestImage } from '../support/test-image.ts';

/**
 * Tests that container labs created by this released version keep working with the current image. The
 * released version's image contains the Docker package from Debian 12.
 */
const RELEASED = 'f39ed481';
const BUILD_MS = 900_000;
const busybox = findBusybox();

const KEEPER = JSON.stringify({
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  metadata: { name: 'keeper' },
  spec: {
    selector: { matchLabels: { app: 'keeper' } },
    template: {
      metadata: { labels: { app: 'keeper' } },
      spec: {
        containers: [
          { name: 'web', image: TEST_IMAGE, volumeMounts: [{ name: 'data', mountPath: '/data' }] },
        ],
      },
    },
    volumeClaimTemplates: [
      {
        metadata: { name: 'data' },
        spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Mi' } } },
      },
    ],
  },
});

async function unavailable(): Promise<string | false> {
  if (busybox === undefined) return 'no static busybox is installed';
  if ((await execute('git', ['-C', ROOT, 'cat-file', '-e', RELEASED])).code !== 0)
    return `this clone does not have the commit ${RELEASED}`;
  return reserveEngine();
}

/** Runs kubectl against one lab, and returns what it prints. */
type Kubectl = (words: readonly string[], input?: string) => Promise<string>;

function kubectlOf(kubeconfig: string): Kubectl {
  return async (words, input = '') =>
    must(words.join(' '), await execute('kubectl', ['--kubeconfig', kubeconfig, ...words], { input }));
}

const inKeeper = (kubectl: Kubectl, script: string) =>
  eventually(
    script,
    () => kubectl(['exec', 'keeper-0', '--', 'sh', '-ec', script]).catch(() => undefined),
    180_000,
    1000,
  );
const uidOfClaim = (kubectl: Kubectl) =>
  kubectl(['get', 'pvc', 'data-keeper-0', '-o=jsonpath={.metadata.uid}']);

/**
 * Creates an object, a claim, and a file in the claim's volume. Returns a function that checks that all three
 * still exist and that the node runs the current Docker.
 */
async function fill(kubectl: Kubectl): Promise<() => Promise<void>> {
  await eventually(
    'the API accepts objects',
    () => kubectl(['apply', '-f-'], KEEPER).catch(() => undefined),
    180_000,
    1000,
  );
  await inKeeper(kubectl, 'echo precious >/data/note; sync; echo written');
  const uid = await uidOfClaim(kubectl);
  return async () => {
    assert.equal(await inKeeper(kubectl, 'cat /data/note'), 'precious\n');
    assert.equal(await uidOfClaim(kubectl), uid);
    const engines = ['get', 'nodes', '-o=jsonpath={.items[*].status.nodeInfo.containerRuntimeVersion}'];
    await eventually(
      'the nodes have the new engine',
      async () => !/20\.10|1\.6\./.test(await kubectl(engines)),
      60_000,
      1000,
    );
  };
}

suite(`a lab created by ${RELEASED}`, { skip: await unavailable(), timeout: 3_000_000 }, () => {
  const folder = mkdtempSync(join(tmpdir(), 'kubelab-upgrade-'));
  const old = join(folder, 'checkout');
  const archive = join(folder, 'web.tar');
  let stopEngine = () => Promise.resolve();
  const run = async (command: string, args: readonly string[], env: Record<string, string> = {}) =>
    must(`${command} ${args.join(' ')}`, await execute(command, args, { env, timeoutMs: BUILD_MS }));
  const pins: string[] = [];

  /**
   * Protects the base images from deletion by creating a stopped container for each, because the engine keeps
   * images that are in use. Otherwise each version's build would delete the other version's base image, and
   * recreating that image invalidates the whole build cache.
   */
  async function pinBaseImages(): Promise<void> {
    const images = await run('docker', ['images', '--quiet', 'kubelab-base']);
    for (const image of images.split('\n').filter(Boolean))
      pins.push((await run('docker', ['create', image, 'true'])).trim());
  }

  before(async () => {
    stopEngine = await startEngine();
    await pinBaseImages();
    mkdirSync(old);
    await run('sh', ['-ec', 'git -C "$1" archive "$2" | tar -x -C "$3"', 'sh', ROOT, RELEASED, old]);
    await writeTestImage(archive, busybox ?? '');
  });
  after(async () => {
    if (pins.length > 0) await execute('docker', ['rm', ...pins]);
    await stopEngine();
    await rm(folder, { recursive: true, force: true });
  });

  for (const runtime of ['docker', 'containerd'])
    test(`a lab from an older release with ${runtime} keeps its objects, PVCs and loaded images after an upgrade`, async (t) => {
      const lab = new TestLab('upgrade');
      t.after(() => lab.remove());
      const released = (...words: string[]) =>
        run(join(old, 'kubelab'), [...words, '--name', lab.name], { KUBELAB_HOME: lab.home });
      await released(
        'up',
        '--driver=docker',
        `--runtime=${runtime}`,
        '--nodes=1',
        '--etcd=1',
        '--apiservers=1',
      );
      await pinBaseImages();
      await released('load', archive);
      const check = await fill(kubectlOf(lab.kubeconfig));
      await released('stop');
      await lab.ok(['start'], { timeoutMs: BUILD_MS });
      await check();
    });

  test('a Compose lab from an older release keeps its objects, PVCs and loaded images after an upgrade', async (t) => {
    const socket = process.env.DOCKER_HOST?.replace('unix://', '') ?? '/var/run/docker.sock';
    const env: Record<string, string> = { DOCKER_SOCKET: socket };
    // Use free ports, because another lab on this machine may be using the default ports.
    for (const name of ['PORT', 'DASHBOARD_PORT', 'WEB_PORT', 'WEB_TLS_PORT', 'REGISTRY_PORT'])
      env[`KUBELAB_${name}`] = String(await freePort());
    const compose = (...words: string[]) =>
      run(
        'docker',
        ['compose', '-p', ownName('kubelabupgrade'), '-f', join(old, 'docker-compose.yml'), ...words],
        env,
      );
    t.after(() => compose('down', '--volumes'));
    // The installation puts the release's own Node.js on npm's PATH.
    await run(join(old, 'kubelab'), ['help']);
    await run('npm', ['--prefix', old, 'run', 'images']);
    await compose('up', '--detach');
    // Load the test image only temporarily. After `docker rmi` below, it exists only on the nodes.
    await run('docker', ['load', '--input', archive]);
    const check = await fill(kubectlOf(join(old, 'lab/kubeconfig')));
    await run('docker', ['rmi', TEST_IMAGE]);
    await compose('stop');

    await writeFile(join(old, 'docker-compose.yml'), await run('cat', [join(ROOT, 'docker-compose.yml')]));
    await run(process.execPath, [join(ROOT, 'images/build.ts')]);
    await compose('up', '--detach');
    await check();
  });
});
