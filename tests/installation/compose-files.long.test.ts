// needs: engine
/**
 * Follows the manual's upgrade step for a Compose lab of version 0.5.0, and then has Compose replace the
 * nodes again.
 */
import assert from 'node:assert/strict';
import { mkdtempSync } from 'node:fs';
import { copyFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { eventually, freePort } from '@kubelab/component-base/testing';
import { reserveEngine, startEngine } from '../support/engine.ts';
import { execute, must, ownName, ROOT } from '../support/lab.ts';
import { findBusybox, writeTestImage } from '../support/test-image.ts';
import { object, podSpec } from '../why/objects.ts';
import { commitMissing, extractCommit, WITHOUT_KEPT_FOLDERS } from './check-out.ts';
import { fillNode, type LabTools, pathWithFault } from './node-files.ts';

const busybox = findBusybox();
const skip =
  (busybox === undefined && 'no static busybox is installed') ||
  (await commitMissing(WITHOUT_KEPT_FOLDERS)) ||
  (await reserveEngine());

suite("a node's files with Compose", { skip, timeout: 3_600_000 }, () => {
  const folder = mkdtempSync(join(tmpdir(), 'kubelab-compose-files-'));
  const env: Record<string, string> = { KUBELAB_HOME: join(folder, 'home') };
  const PROJECT = ownName('kubelabfiles');
  const COMPOSE = ['docker', 'compose', '-p', PROJECT];
  /** The checkout whose `kubelab` matches the running lab. */
  let checkout = folder;
  let stopEngine = () => Promise.resolve();
  let checkFiles = (): Promise<void> => assert.fail('the lab was not filled');

  const attempt = (words: readonly string[], input = '') =>
    execute('env', [`--chdir=${folder}`, ...words], { env, input, timeoutMs: 1_200_000 });
  const run = async (words: readonly string[], input = '') =>
    must(words.join(' '), await attempt(words, input));
  const tools: LabTools = {
    kubelab: (words) => run([join(checkout, 'kubelab'), ...words]),
    kubectl: (words, input) => run(['kubectl', '--kubeconfig=lab/kubeconfig', ...words], input),
  };
  const onNode2 = (script: string) => tools.kubelab(['shell', 'node-2', '--', 'sh', '-ec', script]);
  const keepFiles = ['sh', join(ROOT, 'scripts/keep-compose-files.sh'), ...COMPOSE];

  before(async () => {
    stopEngine = await startEngine();
    env.DOCKER_SOCKET = process.env.DOCKER_HOST?.replace('unix://', '') ?? '/var/run/docker.sock';
    for (const name of ['PORT', 'DASHBOARD_PORT', 'WEB_PORT', 'WEB_TLS_PORT', 'REGISTRY_PORT'])
      env[`KUBELAB_${name}`] = String(await freePort());

    await extractCommit(WITHOUT_KEPT_FOLDERS, folder);
    // The installation puts the release's own Node.js on npm's PATH.
    await tools.kubelab(['help']);
    await run(['npm', 'run', 'images']);
    await run([...COMPOSE, 'up', '--detach']);
    await tools.kubelab(['start']);
    await writeTestImage(join(folder, 'web.tar'), busybox ?? '');
    await tools.kubelab(['load', 'web.tar']);
    checkFiles = await fillNode(tools, join(ROOT, 'NOTICE'), { isCompose: true });
    await onNode2('mkdir -p /opt/mine/inner; touch /mnt/journal /var/journal');
    await onNode2('echo linked >/srv/a; ln /srv/a /tmp/b; ln /srv/a "/var/c d"');
  });
  after(async () => {
    await attempt([...COMPOSE, 'down', '--volumes']);
    await stopEngine();
    await rm(folder, { recursive: true, force: true });
  });

  test('the current kubelab shows the running lab of an earlier version, and says how to update it', async () => {
    checkout = ROOT;
    assert.match(await tools.kubelab(['status']), /node-2 +running/);
    await tools.kubelab(['logs', 'scheduler-1']);
    const { code, stderr } = await attempt([join(ROOT, 'kubelab'), 'start']);
    assert.equal(code, 2);
    assert.match(stderr, /earlier version[^]*up -d" to update/);
  });

  test('the upgrade step copies the files into volumes, and lists those that it cannot keep', async () => {
    assert.match((await attempt(keepFiles)).stderr, /update your clone first/);
    await copyFile(join(ROOT, 'docker-compose.yml'), join(folder, 'docker-compose.yml'));
    assert.deepEqual((await run(keepFiles)).match(/^.*: not kept: .*$/gm), ['node-2: not kept: /opt/mine']);
  });

  test('a failed step leaves no partial copy, and a repeated one brings no deleted file back', async () => {
    const volumesOfNode1 = () =>
      run(['docker', 'volume', 'ls', '--quiet', `--filter=name=${PROJECT}_node-1_`]);
    assert.notEqual(await volumesOfNode1(), '');
    const PATH = await pathWithFault(join(folder, 'programs'), 'cp*:/tmp*', 'false');
    assert.match((await attempt([`PATH=${PATH}`, ...keepFiles])).stderr, /\/tmp of node-1 was not copied/);
    assert.equal(await volumesOfNode1(), '');

    const node2 = (await run([...COMPOSE, 'ps', '--all', '--quiet', 'node-2'])).trim();
    await run(['docker', 'start', node2]);
    await run(['docker', 'exec', node2, 'rm', '/mnt/journal', '/var/journal']);
    await run(keepFiles);

    await run([process.execPath, join(ROOT, 'images/build.ts')]);
    await run([...COMPOSE, 'up', '--detach']);
    await checkFiles();
    assert.equal(await onNode2('cat /srv/a /tmp/b "/var/c d"'), 'linked\n'.repeat(3));
    assert.doesNotMatch(await onNode2('ls /mnt /var'), /journal/);
  });

  test('they outlast a repeated upgrade step, and "docker compose down"', async () => {
    assert.match(await run(keepFiles), /node-1 already has its volumes/);
    await run([...COMPOSE, 'down']);
    await run([...COMPOSE, 'up', '--detach']);
    await checkFiles();
  });

  test('a hostPath volume outside the kept folders outlasts "docker compose down"', async () => {
    const volumes = [{ name: 'own', hostPath: { path: '/pv/own' } }];
    const spec = podSpec(
      { volumeMounts: [{ name: 'own', mountPath: '/own' }] },
      { volumes, nodeName: 'node-2' },
    );
    await tools.kubectl(['create', '-f-'], JSON.stringify(object('v1', 'Pod', 'writer', { spec })));
    await tools.kubectl(['wait', 'pod/writer', '--for=condition=Ready', '--timeout=120s']);
    await tools.kubectl(['exec', 'writer', '--', 'sh', '-c', 'echo kept >/own/file']);

    await run([...COMPOSE, 'down']);
    await run([...COMPOSE, 'up', '--detach']);
    const read = () => tools.kubectl(['exec', 'writer', '--', 'cat', '/own/file']);
    assert.equal(await eventually('the pod runs again', read, 120_000), 'kept\n');
    assert.equal(await onNode2('cat /pv/own/file'), 'kept\n');
  });
});
