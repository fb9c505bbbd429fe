import assert from 'node:assert/strict';
import { mkdtempSync } from 'node:fs';
import { rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { eventually, ownNumber } from '@kubelab/component-base/testing';
import { execute, installedKubectls, type Outcome, ownName, ROOT, TestLab } from '../support/lab.ts';
import type { Pod } from '../support/objects.ts';
import { findBusybox, TEST_IMAGE, writeTestImage } from '../support/test-image.ts';
import { labTraces } from '../support/traces.ts';

/**
 * Tests joining a node with containers from another machine, which is simulated by a network namespace with
 * one veth link to the host.
 */
const kubectl = [...installedKubectls(['1.30', '1.31', '1.32', '1.33']).values()].at(-1);
const busybox = findBusybox();
const MACHINE = ownName('kubelab-test-machine');
const CABLE = ownName('cable');
const FAR = ownName('far');
const NETWORK = 4 * (await ownNumber());
/** These addresses are reserved for documentation, so no real network uses them. */
const [HERE, THERE] = [`198.51.100.${NETWORK + 1}`, `198.51.100.${NETWORK + 2}`];

function unavailable(): string | false {
  if (process.getuid?.() !== 0) return 'nodes in namespaces need root';
  if (kubectl === undefined) return 'no kubectl is installed';
  return busybox === undefined ? 'no static busybox is installed' : false;
}

const webOn = (name: string, nodeName: string) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, labels: { app: 'web' } },
  spec: { nodeName, containers: [{ name: 'web', image: TEST_IMAGE }] },
});

suite('a node on another machine that runs containers', { skip: unavailable(), timeout: 900_000 }, () => {
  const lab = new TestLab('wide');
  // A pod without a controller is evicted from the killed node, and `why` rightly reports that.
  lab.leavesFaults = true;
  lab.kubectlPath = kubectl ?? '';
  const home = mkdtempSync(join(tmpdir(), 'kubelab-test-'));
  const there = (words: readonly string[]): Promise<Outcome> =>
    execute('nsenter', [`--net=/run/netns/${MACHINE}`, join(ROOT, 'kubelab'), ...words], {
      env: { KUBELAB_HOME: home },
      timeoutMs: 240_000,
    });
  const ip = async (words: string) => {
    const { code, stderr } = await execute('ip', words.split(' '));
    assert.equal(code, 0, `ip ${words}: ${stderr}`);
  };
  const inPod = (pod: string, command: string) => lab.kubectlOk(['exec', pod, '--', 'sh', '-c', command]);
  const readiness = (node: string) =>
    lab.kubectlOk(['get', 'node', node, '-o', 'jsonpath={.status.conditions[?(@.type=="Ready")].status}']);

  before(async () => {
    await ip(`netns add ${MACHINE}`);
    await ip(`link add ${CABLE} type veth peer name eth0 netns ${MACHINE}`);
    await ip(`address add ${HERE}/30 dev ${CABLE}`);
    await ip(`link set ${CABLE} up`);
    await ip(`-n ${MACHINE} address add ${THERE}/30 dev eth0`);
    await ip(`-n ${MACHINE} link set eth0 up`);
    const few = ['--etcd', '1', '--apiservers', '1', '--nodes', '1', '--listen', HERE];
    await lab.ok(['up', '--driver', 'netns', '--yes', ...few], { timeoutMs: 400_000 });
    const archive = join(lab.home, 'web.tar');
    await writeTestImage(archive, busybox ?? '');
    await lab.ok(['load', archive]);
  });
  after(async () => {
    await there(['down', '--name', FAR]);
    await lab.remove();
    await execute('ip', ['link', 'delete', CABLE]);
    await execute('ip', ['netns', 'delete', MACHINE]);
    await rm(home, { recursive: true, force: true });
  });

  test('a remote node joins with the command from "kubelab token create", and runs pods from the lab\'s images', async () => {
    const command = (await lab.ok(['token', 'create'])).trim().split(' ').slice(1);
    assert.equal(command[1]?.startsWith(HERE), true);
    const joined = await there([...command, '--node-name', FAR]);
    assert.match(joined.stdout, new RegExp(`${FAR} has joined lab "${lab.name}"`), joined.stderr);
    const items = [webOn('near-web', 'node-1'), webOn('far-web', FAR)];
    const input = JSON.stringify({ apiVersion: 'v1', kind: 'List', items });
    await lab.kubectlOk(['apply', '-f', '-'], { input });
    await lab.kubectlOk(['wait', '--for=condition=Ready', 'pod', '-l', 'app=web', '--timeout=120s']);
  });

  test('pods reach each other without NAT, with packets of every size', async () => {
    const { items } = await lab.json<{ items: Pod[] }>(['get', 'pods', '-l', 'app=web']);
    const ipOf = (name: string) => items.find(({ metadata }) => metadata.name === name)?.status.podIP ?? '';
    for (const [from, to] of [
      ['near-web', 'far-web'],
      ['far-web', 'near-web'],
    ] as const) {
      const url = `http://${ipOf(to)}:8080`;
      assert.equal((await inPod(from, `wget -qO- ${url}/cgi-bin/who`)).trim(), `${to} ${ipOf(from)}`);
      await inPod(to, 'head -c 5000000 /dev/urandom > /www/large');
      const sum = (await inPod(to, 'sha256sum < /www/large')).trim();
      assert.equal((await inPod(from, `timeout 20 wget -qO- ${url}/large | sha256sum`)).trim(), sum);
    }
  });

  test('a Service is reached from both machines by its name', async () => {
    await lab.kubectlOk(['create', 'service', 'clusterip', 'web', '--tcp=80:8080']);
    const ask = 'for i in $(seq 20); do timeout 3 wget -qO- http://web/cgi-bin/who | cut -d" " -f1; done';
    for (const from of ['near-web', 'far-web'])
      await eventually(`${from} reaches both pods`, async () => {
        const names = new Set((await inPod(from, ask)).trim().split('\n'));
        return names.has('near-web') && names.has('far-web');
      });
  });

  test('when the remote node is killed, its pods are replaced on a local node, and the remote node can rejoin', async () => {
    const image = `--image=${TEST_IMAGE}`;
    await lab.kubectlOk(['create', 'deployment', 'moving', image, '--replicas=4']);
    await lab.kubectlOk(['rollout', 'status', 'deployment/moving', '--timeout=120s']);
    assert.equal((await there(['kill', FAR, '--name', FAR])).code, 0);
    await eventually(
      'all of them run in the lab',
      async () => {
        const { items } = await lab.json<{ items: Pod[] }>(['get', 'pods', '-l', 'app=moving']);
        const alive = items.filter(
          ({ status, spec }) =>
            spec.nodeName === 'node-1' &&
            status.conditions?.some((c) => c.type === 'Ready' && c.status === 'True'),
        );
        return alive.length === 4;
      },
      120_000,
    );
    assert.equal((await there(['start', FAR, '--name', FAR])).code, 0);
    await eventually('it is Ready again', async () => (await readiness(FAR)) === 'True', 120_000);
  });

  test("the other machine cannot reach pods or the registry by using this machine as a gateway to the lab's subnet", async () => {
    await lab.kubectlOk(['create', 'service', 'nodeport', 'moving', '--tcp=8080', '--node-port=30080']);
    const node = (await lab.kubectlOk(['get', 'pod/near-web', '-o=jsonpath={.status.hostIP}'])).trim();
    const subnet = node.replace(/\d+$/, '0/24');
    const { stdout } = await execute('ss', ['-Hltn', `src ${subnet} and sport = :5000`]);
    const registry = /\S+:5000/.exec(stdout)?.[0] ?? assert.fail('the registry is not listening');
    const urls = [`http://${node}:30080/cgi-bin/who`, `http://${registry}/v2/_catalog`];
    const wget = ['timeout', '3', busybox ?? '', 'wget', '-Y', 'off', '-qO-'];
    const reaches = (...from: string[]) =>
      Promise.all(urls.map(async (url) => (await execute('env', [...from, ...wget, url])).code === 0));
    const neighbour = ['nsenter', `--net=/run/netns/${MACHINE}`];
    await ip(`-n ${MACHINE} route add ${subnet} via ${HERE}`);
    // Forward the neighbour's packets, as a machine with Docker does.
    await writeFile(`/proc/sys/net/ipv4/conf/${CABLE}/forwarding`, '1');
    await eventually('this machine reaches both', async () => (await reaches()).every(Boolean), 60_000);
    assert.deepEqual(await reaches(...neighbour), [false, false]);
    // Add an exception to the lab's firewall rules. The same requests then succeed, which proves that those
    // rules blocked them.
    const chain = `ip kubelab_${lab.name.replaceAll('-', '_')} inbound`;
    assert.equal((await execute('nft', [`insert rule ${chain} iifname "${CABLE}" return`])).code, 0);
    await eventually('it reaches both', async () => (await reaches(...neighbour)).every(Boolean), 60_000);
  });

  test('removing a remote node deletes its Node and VXLAN link, and "kubelab down" cleans up the remote machine', async () => {
    await lab.ok(['remove', FAR, '--delete-data']);
    assert.equal((await lab.kubectl(['get', 'node', FAR])).code, 1);
    await eventually('the lab has removed the link', async () => {
      const { stdout } = await execute('ip', ['-n', `kubelab-${lab.name}`, 'link', 'show', 'type', 'vxlan']);
      return stdout.trim() === '';
    });
    assert.equal((await there(['down', '--name', FAR])).code, 0);
    assert.deepEqual(await labTraces(FAR), []);
  });
});
