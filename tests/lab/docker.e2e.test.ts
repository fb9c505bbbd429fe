// needs: engine
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { after, before, suite, type TestContext } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { watchGracefulStop } from '../support/graceful-stop.ts';
import { checkAgreement, checkControl } from '../support/control.ts';
import { engineMiscounted, reserveEngine, startEngine } from '../support/engine.ts';
import { checkKubectlOfImage } from '../support/kubectl-command.ts';
import { execute, installedKubectls, must, NOT_READY_MS_MAX, TestLab } from '../support/lab.ts';
import { checkLocalhostPorts } from '../support/localhost-ports.ts';
import type { Node, Pod } from '../support/objects.ts';
import { namesIn, recordLab } from '../support/recording.ts';
import { checkReset } from '../support/reset-steps.ts';
import { prerequisite, test } from '../support/story.ts';
import { findBusybox, TEST_IMAGE, writeTestImage } from '../support/test-image.ts';

/**
 * Tests a small lab with the `docker` driver: each component is a container, and each node runs its own
 * engine.
 */
const kubectl = [...installedKubectls(['1.30', '1.31', '1.32', '1.33']).values()].at(-1);
const busybox = findBusybox();

async function unavailable(): Promise<string | false> {
  if (kubectl === undefined) return 'no kubectl is installed';
  if (busybox === undefined) return 'no static busybox is installed';
  return reserveEngine();
}

suite('a lab with the docker driver', { skip: await unavailable(), timeout: 1_200_000 }, () => {
  const lab = new TestLab('dockertest');
  lab.kubectlPath = kubectl ?? '';
  let stopEngine = () => Promise.resolve();
  let containersBefore: string[] = [];
  let volumesBefore: string[] = [];

  const docker = async (...words: string[]) => must(`docker ${words[0]}`, await execute('docker', words));
  const lines = async (...words: string[]) => (await docker(...words)).split('\n').filter(Boolean);
  const seconds = (t: TestContext, what: string, fromMs: number) => {
    t.diagnostic(`${what}: ${((performance.now() - fromMs) / 1000).toFixed(1)} s`);
  };
  const stateOf = async (member: string) =>
    (await lab.status()).members.find(({ name }) => name === member)?.state;
  const nodeReady = async (name: string) => {
    const node = await lab.json<Node>(['get', 'node', name]);
    return node.status.conditions.find(({ type }) => type === 'Ready')?.status === 'True';
  };
  const addresses = async () => {
    const { items } = await lab.json<{ items: Node[] }>(['get', 'nodes']);
    return items.map(({ status }) => status.addresses.find(({ type }) => type === 'InternalIP')?.address);
  };
  const isReady = ({ status }: Pod) =>
    status.conditions?.some(({ type, status: value }) => type === 'Ready' && value === 'True') === true;
  const readyPods = (count: number, where: (pod: Pod) => boolean = () => true) =>
    eventually(
      `${count} pods are Ready`,
      async () => {
        const { items } = await lab.json<{ items: Pod[] }>(['get', 'pods', '-l', 'app=web']);
        const alive = items.filter((pod) => pod.metadata.deletionTimestamp === undefined && where(pod));
        return alive.length === count && alive.every(isReady) ? alive : undefined;
      },
      60_000,
    );
  const fromPod = async (pod: Pod | undefined, url: string) =>
    (
      await lab.kubectl(['exec', pod?.metadata.name ?? '', '--', 'timeout', '3', 'wget', '-qO-', url])
    ).stdout.trim();

  before(async () => {
    stopEngine = await startEngine();
    containersBefore = await lines('ps', '--all', '--quiet');
    volumesBefore = await lines('volume', 'ls', '--quiet');
  });
  after(async () => {
    await lab.remove();
    await stopEngine();
  });

  prerequisite('kubelab up builds the image and starts a container for each component', async (t) => {
    const words = ['up', '--driver', 'docker', '--nodes', '2', '--apiservers', '1'];
    const buildMs = performance.now();
    t.diagnostic(await lab.ok(words, { timeoutMs: 300_000 }));
    seconds(t, 'image and lab', buildMs);
    const names = await lines('ps', '--filter', `label=kubelab.lab=${lab.name}`, '--format', '{{.Names}}');
    const { members } = await lab.status();
    assert.equal(members.length, 11);
    assert.deepEqual(names.toSorted(), members.map(({ name }) => `${lab.name}-${name}`).toSorted());
    for (const member of members) {
      assert.equal(member.state, 'running');
      assert.equal(member.container, `${lab.name}-${member.name}`);
    }
    for (const name of ['node-1', 'node-2']) assert.ok(await nodeReady(name), name);
  });

  prerequisite(
    "a Deployment runs in the nodes' engines, and is reachable by address and by name",
    async (t) => {
      const archive = join(lab.home, 'web.tar');
      await writeTestImage(archive, busybox ?? '');
      assert.match(await lab.ok(['load', archive]), /kubelab-test\/web:1 loaded/);
      const startMs = performance.now();
      await lab.kubectlOk(['create', 'deployment', 'web', `--image=${TEST_IMAGE}`, '--replicas=4']);
      await lab.kubectlOk(['expose', 'deployment', 'web', '--port=80', '--target-port=8080']);
      const pods = await readyPods(4);
      seconds(t, 'four pods Ready', startMs);
      assert.equal(new Set(pods.map(({ spec }) => spec.nodeName)).size, 2);
      assert.match(
        await lab.ok(['docker', 'node-2', '--', 'ps', '--format', '{{.Names}}']),
        /^k8s_web_web-/m,
      );
      const [from] = pods;
      const to = pods.find(({ spec }) => spec.nodeName !== from?.spec.nodeName);
      const answer = await fromPod(from, `http://${to?.status.podIP}:8080/cgi-bin/who`);
      assert.equal(answer, `${to?.metadata.name} ${from?.status.podIP}`);
      await eventually(
        'the Service answers by name',
        async () => (await fromPod(from, 'http://web/cgi-bin/who')) !== '',
      );
    },
  );

  test('node ports respond on localhost, and load balancer ports on request', (t) =>
    checkLocalhostPorts(t, lab));

  test('kubectl exec works in a container that does not run as root', async () => {
    const overrides = JSON.stringify({
      spec: { securityContext: { runAsUser: 1000 }, terminationGracePeriodSeconds: 0 },
    });
    await lab.kubectlOk([
      'run',
      'user',
      `--image=${TEST_IMAGE}`,
      `--overrides=${overrides}`,
      '--command',
      '--',
      'sleep',
      '300',
    ]);
    await lab.kubectlOk(['wait', '--for=condition=Ready', 'pod/user', '--timeout=60s']);
    assert.equal(await lab.kubectlOk(['exec', 'user', '--', 'id', '-u']), '1000\n');
    await lab.kubectlOk(['delete', 'pod', 'user']);
  });

  test("OpenID discovery points to a name in the API server's certificate", async () => {
    const discovery = await lab.kubectlOk(['get', '--raw', '/.well-known/openid-configuration']);
    assert.match(
      discovery,
      /"jwks_uri":"https:\/\/kubernetes\.default\.svc\.cluster\.local\/openid\/v1\/jwks"/,
    );
  });

  test("the API server's certificate is valid for the endpoint of the kubernetes Service", async () => {
    const field = (object: string, path: string) => lab.kubectlOk(['get', object, `-o=jsonpath={${path}}`]);
    const ip = await field('endpointslice/kubernetes', '.endpoints[0].addresses[0]');
    const ca = await field('configmap/kube-root-ca.crt', '.data.*');
    const script = `echo '${ca}' > /tmp/ca.crt && curl -sS --cacert /tmp/ca.crt https://${ip}:6443/livez`;
    assert.equal(await lab.ok(['shell', 'node-1', '--', 'sh', '-c', script]), 'ok');
  });

  test('the demo works without a registry, and kubelab kubectl works without an installed kubectl', async () => {
    assert.match(
      await lab.ok(['demo']),
      /the frontend on node-1, node-2,[^]*http:\/\/demo\.kubelab\.localhost:\d+\//,
    );
    await checkKubectlOfImage(lab);
    await lab.ok(['demo', '--remove']);
  });

  test('components appear as pods in kube-system, and kubectl shows their logs', async () => {
    const names = async () =>
      (await lab.json<{ items: Pod[] }>(['get', 'pods', '-n', 'kube-system'])).items.map(
        ({ metadata }) => metadata.name,
      );
    await eventually('all of them are there', async () => (await names()).length === 10, 30_000);
    const log = await lab.kubectlOk(['logs', '-n', 'kube-system', 'kube-apiserver-1', '--tail=1']);
    assert.match(log, /^\{.*"component":"apiserver".*\}\n$/);
    const ofNode = await lab.kubectlOk(['logs', '-n', 'kube-system', 'kube-proxy-node-1']);
    assert.match(ofNode, /"component":"kube-proxy"/);
    assert.doesNotMatch(ofNode, /"component":"kubelet"/);
  });

  test("the dashboard can kill and start a component's container in a lab with the docker driver", async () => {
    const address = (await lab.ok(['open', '--no-browser'])).trim();
    await checkControl(address, 'controller-manager-1');
  });

  test('a recording contains the pods, the logs of pods and components, and the faults injected from the dashboard', async () => {
    const recording = await recordLab(lab);
    const [pod] = namesIn(recording, '/api/v1/namespaces/default/pods');
    for (const name of [`default/${pod}/`, 'etcd-1'])
      assert.ok(
        recording.logs.some((log) => log.name.startsWith(name)),
        name,
      );
    assert.ok(recording.faults.some(({ members }) => members.includes('controller-manager-1')));
  });

  test('the commands and the dashboard agree on faults, and undo each other', () =>
    checkAgreement((...words) => lab.ok(words), 'scheduler-1'));

  test('the CLI and the dashboard restore a saved state with its volume data, and a full etcd is rebuilt', () =>
    checkReset(
      { kubelab: (...words) => lab.ok(words), kubectl: (...words) => lab.kubectlOk(words) },
      lab.home,
    ));

  test('a component can be paused and resumed', async () => {
    await lab.ok(['pause', 'scheduler-1']);
    assert.equal(await stateOf('scheduler-1'), 'paused');
    await lab.ok(['resume', 'scheduler-1']);
    assert.equal(await stateOf('scheduler-1'), 'running');
  });

  test('Docker restarts a crashed component, but not one that was stopped with "kubelab kill"', async () => {
    const crash = ['exec', `${lab.name}-node-1`, 'sh', '-c', 'kill -9 $(pidof node)'];
    const startedAt = () => docker('inspect', '--format', '{{.State.StartedAt}}', `${lab.name}-node-1`);
    const before = await startedAt();
    await execute('docker', crash);
    await eventually('node-1 runs again', async () => (await startedAt()) !== before, 20_000);
    await lab.ok(['kill', 'scheduler-1']);
    assert.equal(await stateOf('scheduler-1'), 'down');
    await lab.ok(['start', 'scheduler-1']);
    assert.equal(await stateOf('scheduler-1'), 'running');
    await eventually('node-1 is Ready', () => nodeReady('node-1'), 30_000);
    await readyPods(4);
  });

  test("Docker answers for a killed member's name itself, instead of asking the machine's DNS server", async () => {
    await lab.ok(['kill', 'scheduler-1']);
    // A forwarded query would end with ENOTFOUND, ESERVFAIL or a timeout.
    const script = `dns.resolve4('scheduler-1', (error) => console.log(error?.code))`;
    const answer = await docker('exec', `${lab.name}-node-1`, 'node', '-e', script);
    await lab.ok(['start', 'scheduler-1']);
    assert.equal(answer, 'ENODATA\n');
  });

  // Do not run this test directly after the one that kills the controller manager. A newly elected controller
  // manager must first observe the nodes' heartbeats for a while before it marks a node NotReady.
  test('a node that is cut off becomes NotReady, and stays cut off across a restart until it is reconnected', async () => {
    const isCut = async () =>
      (await lab.status()).members.find(({ name }) => name === 'node-2')?.isCut === true;
    await lab.ok(['cut', 'node-2']);
    assert.ok(await isCut());
    await eventually('node-2 is not Ready', async () => !(await nodeReady('node-2')), 60_000);
    await lab.ok(['stop', 'node-2']);
    await lab.ok(['start', 'node-2']);
    assert.ok(await isCut());
    await execute('docker', [
      'exec',
      `${lab.name}-node-2`,
      'nft',
      'list',
      'table',
      'inet',
      'kubelab_cut',
    ]).then(({ code }) => assert.equal(code, 0));
    await lab.ok(['reconnect', 'node-2']);
    assert.ok(!(await isCut()));
    await eventually('node-2 is Ready', () => nodeReady('node-2'), 60_000);
    await readyPods(4);
  });

  prerequisite('docker kill of a node moves its pods, and start makes it Ready again', async (t) => {
    const startMs = performance.now();
    await docker('kill', `${lab.name}-node-2`);
    await eventually('node-2 is not Ready', async () => !(await nodeReady('node-2')), NOT_READY_MS_MAX, 100);
    seconds(t, 'node NotReady', startMs);
    await readyPods(4, ({ spec }) => spec.nodeName === 'node-1');
    seconds(t, 'all pods on the other node', startMs);
    assert.equal(await stateOf('node-2'), 'down');
    const backMs = performance.now();
    await lab.ok(['start', 'node-2']);
    await eventually('node-2 is Ready', () => nodeReady('node-2'), 30_000, 100);
    seconds(t, 'node back', backMs);
  });

  test('up recreates containers that were removed by hand', async () => {
    await docker('rm', '--force', `${lab.name}-lb-1`, `${lab.name}-controller-manager-1`);
    await lab.ok(['up', '--nodes', '2', '--apiservers', '1'], { timeoutMs: 240_000 });
    assert.ok((await lab.status()).members.every(({ state }) => state === 'running'));
  });

  test('every helper container has the label by which kubelab down finds it', async (t) => {
    const filters = ['--filter=type=container', '--filter=event=create'];
    const events = spawn('docker', ['events', ...filters, '--format={{json .Actor.Attributes}}']);
    t.after(() => events.kill());
    const labels: (string | undefined)[] = [];
    createInterface(events.stdout).on('line', (line) =>
      labels.push((JSON.parse(line) as Record<string, string>)['kubelab.helper']),
    );

    // Helpers set the host's routes, read a stopped node's volumes, and change a paused node's rules.
    for (const verb of ['kill', 'start']) await lab.ok([verb, 'images-1']);
    await eventually('the routes are set', () => labels.length > 0, 30_000);
    await lab.ok(['kill', 'node-2']);
    await lab.ok(['save', 'without-node-2']);
    for (const words of ['start node-2', 'pause node-2', 'cut node-2', 'reconnect node-2', 'resume node-2'])
      await lab.ok(words.split(' '));

    assert.ok(labels.length >= 4, `${labels.length} helpers`);
    assert.deepEqual(new Set(labels), new Set([lab.folder]));
  });

  test('a node can be cut off and reconnected while it is paused or killed', async () => {
    const hasRules = async () =>
      (await docker('exec', `${lab.name}-node-2`, 'nft', 'list', 'tables')).includes('kubelab_cut');
    for (const [fault, mend] of [
      ['pause', 'resume'],
      ['kill', 'start'],
    ] as const) {
      for (const cable of ['cut', 'reconnect']) {
        for (const verb of [fault, cable, mend]) await lab.ok([verb, 'node-2']);
        assert.equal(await hasRules(), cable === 'cut', `${cable} after ${fault}`);
      }
    }

    // Until its kubelet is back, the node can still show Ready, and then evict the pods of the next test.
    const backMs = Date.now();
    const renewTime = ['get', 'lease', '-n', 'kube-node-lease', 'node-2', '-o', 'jsonpath={.spec.renewTime}'];
    const isRenewed = async () => Date.parse(await lab.kubectlOk(renewTime)) > backMs;
    await eventually('node-2 renews its Lease', isRenewed, 60_000);
    await eventually('node-2 is Ready', () => nodeReady('node-2'), 60_000);
  });

  test('kubelab stop and start bring back the same cluster even if the containers get new IP addresses', async (t) => {
    const pods = new Set((await readyPods(4)).map(({ metadata }) => metadata.uid));
    const before = await addresses();
    const checkGracefulStop = await watchGracefulStop(lab);
    await lab.ok(['stop'], { timeoutMs: 120_000 });
    assert.ok(
      namesIn(await recordLab(lab), '/api/v1/namespaces/default/pods').length >= 4,
      'a stopped lab is recorded',
    );
    // While the lab is down, start containers until one of them has taken a node's address.
    const [image = ''] = await lines('images', '--format', '{{.Repository}}:{{.Tag}}', 'kubelab');
    const squat = ['--detach', '--rm', '--network', `kubelab-${lab.name}`, '--entrypoint', 'sleep', image];
    const format = '--format={{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}';
    const squatters: string[] = [];
    for (let address = ''; !before.includes(address);) {
      assert.ok(squatters.length < 30, `no container got one of the addresses ${before.join(', ')}`);
      const id = (await docker('run', ...squat, '600')).trim();
      squatters.push(id);
      address = (await docker('inspect', format, id)).trim();
    }
    const startMs = performance.now();
    await lab.ok(['start'], { timeoutMs: 240_000 });
    const after = await readyPods(4);
    seconds(t, 'whole lab back', startMs);
    await docker('rm', '--force', ...squatters);
    await checkGracefulStop();
    assert.ok(
      !(await addresses()).every((address, i) => address === before[i]),
      'the addresses have changed',
    );
    assert.deepEqual(new Set(after.map(({ metadata }) => metadata.uid)), pods);
    const [from] = after;
    const to = after.find(({ spec }) => spec.nodeName !== from?.spec.nodeName) ?? from;
    await eventually(
      'pods reach each other again',
      async () => (await fromPod(from, `http://${to?.status.podIP}:8080/cgi-bin/who`)) !== '',
    );
    await eventually(
      'the Service answers',
      async () => (await fromPod(from, 'http://web/cgi-bin/who')) !== '',
    );
  });

  test('kubelab down leaves no container, network or volume', async (t) => {
    // This is what remains of a helper whose client was killed before it started the container.
    const node = `${lab.name}-node-1`;
    const image = (await docker('inspect', '--format={{.Image}}', node)).trim();
    await docker('create', '--rm', `--label=kubelab.helper=${lab.folder}`, `--volumes-from=${node}`, image);

    const outcome = await lab.kubelab(['down'], { timeoutMs: 120_000 });
    const fault = outcome.code !== 0 && (await engineMiscounted(`kubelab-${lab.name}`));
    if (fault !== false) return t.skip(fault);
    must('down', outcome);
    assert.deepEqual(await lines('ps', '--all', '--quiet'), containersBefore);
    assert.deepEqual(await lines('network', 'ls', '--quiet', '--filter', `name=kubelab-${lab.name}`), []);
    assert.deepEqual(await lines('volume', 'ls', '--quiet'), volumesBefore);
    assert.ok(!existsSync(lab.folder));
  });
});
