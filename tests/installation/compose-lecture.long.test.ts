// needs: engine
/** Gives a lecture as a teacher who has only Docker and Compose. No image comes from a registry. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { cp, readFile, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { after, before, suite } from 'node:test';
import { eventually, freePort } from '@kubelab/component-base/testing';
import { releaseOf } from '../../packages/cli/src/kubectl/releases.ts';
import { canListen } from '../../packages/lab/src/folder/allocate.ts';
import { buildComposeImage, ComposeLab, composeUnavailable } from '../support/compose-lab.ts';
import { reserveEngine, startEngine } from '../support/engine.ts';
import { execute, ROOT } from '../support/lab.ts';
import { prerequisite, test } from '../support/story.ts';
import { findBusybox, writeTestImage } from '../support/test-image.ts';

const IMAGE = 'kubelab-test/lecture';
const WAIT = '--timeout=240s';
const HELM = join(ROOT, '.cache/helm/bin/helm');
/** If the test runs as root, the clone belongs to a user who has no account. */
const OWNER = process.getuid?.() || 4321;

const busybox = findBusybox();
const skip =
  (busybox === undefined && 'no static busybox is installed') ||
  (await reserveEngine()) ||
  (await composeUnavailable());

suite('a lecture with only Docker and Compose', { skip, timeout: 3_600_000 }, () => {
  let lab: ComposeLab;
  let stopEngine = () => Promise.resolve();
  let visitsAtSave = '';

  const tryKubelab = (...words: string[]) =>
    lab.attempt(['docker', 'compose', 'run', '--rm', 'kubelab', ...words]);
  const inShell = (input: string, env = {}) =>
    lab.run(['docker', 'compose', 'run', '--rm', '-T', 'shell', 'bash', '-ie'], { input, env });
  const rolledOut = (what = 'deployment/web') => lab.kubectl('rollout', 'status', what, WAIT);
  const visits = () => lab.kubectl('exec', 'db-0', '--', 'wget', '-qO-', 'http://127.0.0.1:5000/');
  const webNodes = async (): Promise<string[]> =>
    (await lab.kubectl('get', 'pods', '-l', 'app=web', '-o', 'wide')).match(
      /(?<= 1\/1 +Running .*)node-\d/g,
    ) ?? [];
  /** Returns the load pod's results, such as `200 1 57` for the 57th visit, which version 1 served. */
  const responses = async () => (await lab.kubectl('logs', 'load')).trim().split('\n');
  /** Waits until the last 25 responses came from this version, and returns all responses. */
  const served = (version: number) =>
    eventually(
      `version ${version} serves all requests`,
      async () => {
        const all = await responses();
        return all.length >= 25 && all.slice(-25).every((line) => line.startsWith(`200 ${version} `))
          ? all
          : undefined;
      },
      120_000,
      2000,
    );

  before(async () => {
    stopEngine = await startEngine();
    await buildComposeImage();
    lab = await ComposeLab.create();
    await cp(join(import.meta.dirname, 'lecture'), lab.folder, { recursive: true });
    await writeTestImage(join(lab.folder, 'web.tar'), busybox ?? '');
    await lab.run(['chown', '-R', String(OWNER), '.']);
    await lab.run(['docker', 'load', '--input=web.tar']);
    for (const version of [1, 2])
      await lab.run(['docker', 'build', `--build-arg=VERSION=${version}`, `--tag=${IMAGE}:${version}`, '.']);
  });
  after(async () => {
    await lab.remove();
    await execute('docker', ['rmi', `${IMAGE}:1`, `${IMAGE}:2`]);
    await stopEngine();
  });

  prerequisite('the application runs on three nodes, and is saved with its database', async () => {
    await lab.compose('up', '-d');
    await lab.nodesReady(3);
    await lab.kubectl('apply', '-f', 'app.yaml');
    await rolledOut('statefulset/db');
    await rolledOut();

    const visit = () => lab.kubectl('exec', 'db-0', '--', 'wget', '-qO-', 'http://web/cgi-bin/visit');
    await eventually('a visit is counted', visit, 60_000);
    visitsAtSave = await visits();
    assert.match(
      await lab.kubelab('save', 'start'),
      /"docker compose run --rm kubelab reset start" restores/,
    );

    await lab.kubectl('apply', '-f', 'load.yaml');
    await served(1);
  });

  prerequisite(
    'the pods of a killed node are replaced, and the advice names a command that works',
    async () => {
      assert.match(await lab.kubelab('kill', 'node-3', '--watch'), /NotReady/);
      await eventually(
        'all pods run elsewhere',
        async () => {
          const nodes = await webNodes();
          return nodes.length === 3 && !nodes.includes('node-3');
        },
        120_000,
      );
      await served(1);

      const advice = (await lab.kubelab('why', 'node/node-3')).replaceAll(/\s+/g, ' ');
      const command = /`(docker compose run --rm kubelab start node-3)`/.exec(advice)?.[1];
      assert.ok(command, advice);
      await lab.run(command.split(' '));
      await lab.nodesReady(3);
    },
  );

  prerequisite('a fourth node joins and gets pods', async () => {
    await lab.compose('up', '-d', 'node-4');
    await lab.nodesReady(4);
    assert.match(await lab.kubelab('status'), /node-4 +running[^]*node-4 {2}Ready/);

    await lab.kubectl('scale', 'deployment/web', '--replicas=5');
    await rolledOut();
    assert.ok((await webNodes()).includes('node-4'));
    await lab.kubectl('scale', 'deployment/web', '--replicas=3');
  });

  test('no request fails during a rolling update and its rollback', async (t) => {
    const before = (await served(1)).length;
    await lab.kubectl('set', 'image', 'deployment/web', `web=${IMAGE}:2`);
    await rolledOut();
    await served(2);
    assert.match(await lab.kubelab('trace', 'deployment/web'), /replicaset controller creates pod/);

    await lab.kubectl('rollout', 'undo', 'deployment/web');
    await rolledOut();
    const during = (await served(1)).slice(before);
    t.diagnostic(`${during.length} requests`);
    assert.deepEqual(
      during.filter((line) => !/^200 [12] \d+$/.test(line)),
      [],
    );
  });

  test('the autoscaler adds pods under the load', async () => {
    await lab.kubectl('autoscale', 'deployment/web', '--min=3', '--max=5', '--cpu-percent=20');
    await lab.kubectl('wait', 'deployment/web', '--for=jsonpath={.status.readyReplicas}=5', WAIT);
    assert.match(await lab.kubectl('describe', 'hpa', 'web'), /cpu resource utilization .* above target/);
  });

  prerequisite('a reset restores the application and its data, and keeps the fourth node', async () => {
    assert.notEqual(await visits(), visitsAtSave);
    await lab.kubelab('reset', 'start');
    assert.equal(await visits(), visitsAtSave);
    assert.doesNotMatch(await lab.kubectl('get', 'pods,hpa'), /load|autoscal/);
    assert.equal((await webNodes()).length, 3);
    await lab.nodesReady(4);
  });

  test('the shell has kubectl, kubelab and their completion', async () => {
    const output = await inShell(`
      kubectl get node node-4 -o name
      kubelab save in-shell
      complete_last() {
        COMP_WORDS=("$@") COMP_CWORD=$(($# - 1)) COMP_LINE="$*" && COMP_POINT=\${#COMP_LINE}
        "$(complete -p "$1" | sed 's/.*-F \\([^ ]*\\).*/\\1/')" "$1" "\${COMP_WORDS[-1]}" || true
        echo "completed: \${COMPREPLY[*]}"
      }
      complete_last kubelab kill sched
      complete_last kubectl logs db-
    `);
    assert.match(output, /^node\/node-4\n.*"kubelab reset in-shell"/);
    assert.match(output, /^completed: scheduler-1 scheduler-2\ncompleted: db-0$/m);
  });

  test('Helm is downloaded once, and installs a chart', {
    skip: !existsSync(HELM) && 'no Helm',
  }, async () => {
    const { entry = '' } = releaseOf('helm', {}, process);
    await lab.run(['tar', '-czf', 'helm.tgz', `--transform=s,.*,${entry},`, HELM]);
    const archive = await readFile(join(lab.folder, 'helm.tgz'));
    await rm(join(lab.folder, 'helm.tgz'));
    const checksum = createHash('sha256').update(archive).digest('hex');
    const port = await freePort();
    {
      await using mirror = createServer(({ url = '' }, response) =>
        response.end(url.endsWith('.sha256') ? checksum : archive),
      );
      await once(mirror.listen(port, '127.0.0.1'), 'listening');
      await inShell('kubelab helm --yes create chart', { KUBELAB_HELM_MIRROR: `http://127.0.0.1:${port}` });
    }

    await lab.kubelab('helm', 'install', 'shop', './chart', '--set=replicaCount=0');
    assert.match(await inShell('helm list'), /^shop\s.*deployed/m);
  });

  test('the other commands work, or say what to do instead', async () => {
    assert.match(await lab.kubelab('demo'), /^ +docker compose run --rm kubelab kill node-\d --watch/m);
    assert.match(await lab.kubelab('logs', 'scheduler-1'), /"component":"scheduler"/);
    assert.match(await lab.kubelab('record', 'lecture.html'), /recorded in lecture\.html/);
    assert.equal((await fetch((await lab.kubelab('open')).trim())).status, 200);
    for (const [fault, repair] of [
      ['pause', 'resume'],
      ['cut', 'reconnect'],
    ] as const) {
      assert.match(await lab.kubelab(fault, 'node-4', '--watch'), /NotReady/);
      await lab.kubelab(repair, 'node-4');
      await lab.nodesReady(4);
    }

    for (const [command, hint] of [
      ['up', /"docker compose up -d"/],
      ['learn', /install Node\.js/],
    ] as const) {
      const { code, stderr } = await tryKubelab(command);
      assert.equal(code, 2);
      assert.match(stderr, hint);
    }
  });

  test('a command does not write files that would be deleted with its container', async () => {
    for (const words of [['export'], ['export-logs'], ['record'], ['cp', 'node-1:/etc/hostname']])
      assert.match((await tryKubelab(...words, '/tmp/out')).stderr, /would be deleted with this container/);
  });

  test('an interrupted reset starts the controller managers again', async () => {
    const name = `${lab.project}-interrupted`;
    const isDown = async () => /controller-manager-\d +(?! |running)/.test(await lab.kubelab('status'));
    const running = () =>
      lab.run(['docker', 'ps', '--quiet', `--filter=name=${lab.project}-controller-manager`]);
    await lab.kubelab('save', 'now');
    await lab.kubectl('scale', 'deployment/web', '--replicas=1');
    const reset = lab.attempt([
      'docker',
      'compose',
      'run',
      '--rm',
      '--name',
      name,
      'kubelab',
      'reset',
      'now',
    ]);
    await eventually('the reset stops them', async () => (await running()) === '', 120_000, 50);
    await lab.run(['docker', 'kill', '--signal=INT', name]);

    assert.notEqual((await reset).code, 0);
    assert.equal(await isDown(), false);
    await lab.kubelab('reset', 'now');
  });

  test('the files that the tools wrote belong to the owner of the clone', async () => {
    // The image server runs as root, and has its own folders.
    const own = ['-path', './lab/image*', '-prune', '-o'];
    assert.equal(await lab.run(['find', '.', ...own, '!', '-uid', String(OWNER), '-print']), '');
  });

  test('--scale cannot start a second copy of a node', async () => {
    const { code } = await lab.attempt(['docker', 'compose', 'up', '-d', '--scale', 'node-2=2', 'node-2']);
    assert.notEqual(code, 0);
    assert.match(await lab.compose('ps', '--all', '--quiet', 'node-2'), /^\w+\n$/);
  });

  test('a killed node gets its published port back, although a Service has that node port', async () => {
    const port = Number(await lab.kubectl('get', 'service', 'web', '-o', 'jsonpath={..nodePort}'));
    const responds = async () => (await fetch(`http://127.0.0.1:${port}/`)).ok;
    await eventually('the publisher has the port', responds, 30_000);
    const override = { services: { 'node-5': { ports: [`127.0.0.1:${port}:${port}`] } } };
    await writeFile(join(lab.folder, 'docker-compose.override.yml'), JSON.stringify(override));
    await lab.compose('up', '-d', 'node-5');
    await lab.nodesReady(5);

    await lab.compose('kill', 'node-5');
    await lab.nodesReady(4);
    assert.equal(await canListen(port), true);
    await lab.compose('start', 'node-5');
    await eventually('the node has the port', responds, 120_000);
  });

  test('a removed node stays away, and a save that needs it is not restored without it', async () => {
    await lab.kubelab('save', 'larger');
    assert.match(await lab.kubelab('remove', 'node-4'), /node-4 removed/);
    await lab.compose('up', '-d');
    assert.doesNotMatch(await lab.kubectl('get', 'nodes'), /node-4/);
    assert.doesNotMatch(await lab.run(['docker', 'volume', 'ls']), new RegExp(`${lab.project}_node-4`));
    assert.match((await tryKubelab('reset', 'larger')).stderr, /up -d node-4", and then reset again/);

    await lab.compose('up', '-d', 'node-4');
    await lab.kubectl('wait', '--for=create', 'node/node-4', WAIT);
    await lab.kubelab('reset', 'larger');
    await rolledOut();
  });

  test('"down -v" also removes the added nodes', async () => {
    await lab.compose('down', '-v');
    for (const list of [
      ['ps', '--all'],
      ['volume', 'ls'],
    ])
      assert.doesNotMatch(await lab.run(['docker', ...list]), new RegExp(lab.project));
  });
});
