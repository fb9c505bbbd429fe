/**
 * The steps of `host-protections.long.test.ts`. They run in namespaces that have no route out, and that play
 * a laptop with a LAN and a VPN.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { eventually } from '@kubelab/component-base/testing';
import { execute, must, ROOT, TestLab } from '../support/lab.ts';
import { findBusybox, TEST_IMAGE, writeTestImage } from '../support/test-image.ts';

const SLOW = { timeoutMs: 300_000 };
const [OPEN, CLOSED] = [18_081, 18_080];
const [LAN, VPN, LATER] = [1, 2, 3];

const folder = process.argv[2] ?? '';
const hasNftables = process.env.KUBELAB_TEST_FILTER === 'nftables';
const tools = ['iptables', 'ip6tables'].map((name) => (hasNftables ? name : `${name}-legacy`));
const busybox = findBusybox() ?? '';
const sh = async (script: string) => must(script, await execute('sh', ['-ec', script]));
const soon = (what: string, check: () => Promise<unknown>) => eventually(what, check, 30_000, 200);

/** Attaches a network with one machine, which has a web server and routes everything through the host. */
async function attach(n: number): Promise<void> {
  await sh(`ip netns add net${n}
    ip link add net${n} up type veth peer name eth0 netns net${n}
    ip address add 198.18.${n}.1/24 dev net${n}; ip address add 2001:db8:${n}::1/64 dev net${n} nodad
    ip netns exec net${n} sh -ec 'ip link set eth0 up
      ip address add 198.18.${n}.2/24 dev eth0; ip address add 2001:db8:${n}::2/64 dev eth0 nodad
      ip route add default via 198.18.${n}.1; ip route add default via 2001:db8:${n}::1
      ${busybox} httpd -h ${folder}/www >/dev/null 2>&1'`);
}

type Client = readonly string[];
const machine = (n: number): Client => ['ip', 'netns', 'exec', `net${n}`, busybox];
const pod = ({ kubeconfig }: TestLab): Client => [
  'kubectl',
  `--kubeconfig=${kubeconfig}`,
  'exec',
  'web',
  '--',
];

async function reaches([command = '', ...words]: Client, host: string): Promise<boolean> {
  const { stdout } = await execute(command, [
    ...words,
    'timeout',
    '2',
    'wget',
    '-Y',
    'off',
    '-qO-',
    `http://${host}/`,
  ]);
  return stdout === 'hello';
}

async function assertNoRouter(when: string, other = VPN): Promise<void> {
  const tries = [
    reaches(machine(LAN), `198.18.${other}.2`),
    reaches(machine(other), `198.18.${LAN}.2`),
    reaches(machine(LAN), `[2001:db8:${other}::2]`),
  ];
  assert.deepEqual(await Promise.all(tries), [false, false, false], `the host is a router ${when}`);
}

const reachesOutside = (client: Client, n = LAN) =>
  soon(`${client.join(' ')} reaches network ${n}`, () => reaches(client, `198.18.${n}.2`));

const hostState = () =>
  sh(`grep . /proc/sys/net/ipv[46]/conf/*/forwarding | grep -v /kubelab
    ${tools.map((tool) => `${tool} -S; ${tool} -t nat -S`).join('; ')}; nft list tables | grep kubelab || true`);

async function newLab(purpose: string): Promise<TestLab> {
  const lab = new TestLab(purpose);
  if (!hasNftables) {
    const script = `#!/bin/sh\nexec perl ${ROOT}/tests/support/without-netfilter.pl '' ${ROOT}/kubelab "$@"\n`;
    await writeFile(join(folder, 'kubelab'), script, { mode: 0o755 });
    lab.checkout = folder;
  }
  return lab;
}

async function checkFirewall(lab: TestLab): Promise<void> {
  const [, n] = /kubelab(\d+)/.exec(await sh('ip link')) ?? [];
  const hosts = [`10.89.${n}.1`, `10.89.${n}.31`, `198.18.${LAN}.1`, `[fd00:10:89:${n}::1]`];
  for (const host of hosts) await soon(`${host} answers`, () => reaches(pod(lab), `${host}:${OPEN}`));
  // The load balancer's port 80 is in the plan, but here it belongs to another program.
  const closed = [...hosts.map((host) => `${host}:${CLOSED}`), `10.89.${n}.31:80`, `198.18.${VPN}.2`];
  const reached = await Promise.all(closed.map((host) => reaches(pod(lab), host)));
  assert.deepEqual(
    closed.filter((_, index) => reached[index]),
    [],
  );

  await lab.kubectlOk(['exec', 'web', '--', 'sh', '-c', 'nc -w 20 kubernetes.default 443 -e true']);
  await lab.ok(['shell', 'node-1', '--', busybox, 'nc', '-w', '20', `10.89.${n}.1`, '53', '-e', 'true']);
}

/** Reads the environment of every process on the node, including a shell, as a monitoring agent can. */
async function checkVariables(lab: TestLab): Promise<void> {
  const shell = lab.ok(['shell', 'node-1', '--', 'sh', '-c', 'until [ -e /run/done ]; do sleep 0.2; done'], {
    env: { KUBELAB_IN_SHELL: 'yes' },
  });
  const read = async () =>
    (await lab.kubectl(['exec', 'web', '--', 'sh', '-c', 'cat /proc/*/environ'])).stdout;
  await soon('the pod sees the shell', async () => (await read()).includes('KUBELAB_IN_SHELL=yes'));
  const seen = await read();
  await lab.ok(['shell', 'node-1', '--', 'touch', '/run/done']);
  await shell;

  assert.ok(seen.includes('KUBELAB_AT_START=yes'));
  assert.ok(!seen.includes('PLANTED_API_TOKEN'));
}

async function checkDocker(lab: TestLab): Promise<void> {
  const flags = [`--data-root=${folder}/data`, `--exec-root=/run/engine`, '--pidfile=/run/engine.pid'];
  const engine = spawn('dockerd', flags, { stdio: 'ignore' });
  try {
    await soon('Docker answers', async () => (await execute('docker', ['version'])).code === 0);
    await sh(`docker load -i ${folder}/web.tar
      docker run -d --name web -p 8080:80 -v ${folder}/www:/site ${TEST_IMAGE} httpd -f -h /site`);
    const assertWorks = async (when: string) => {
      await reachesOutside(['docker', 'exec', 'web']);
      await soon('the published port answers', () => reaches(machine(LAN), `198.18.${LAN}.1:8080`));
      await assertNoRouter(when);
    };
    assert.match(await sh('iptables -S FORWARD'), /^-P FORWARD DROP/);
    await assertWorks('with Docker');
    await reachesOutside(pod(lab));

    await lab.ok(['stop'], SLOW);
    await assertWorks('with Docker, after stop');
    await lab.ok(['start'], SLOW);
    await reachesOutside(pod(lab));
    await assertWorks('with Docker, after start');
    await sh('docker rm -f web');
  } finally {
    engine.kill();
    await once(engine, 'exit');
  }
}

// A new namespace inherits this setting from the machine.
await sh('echo 0 >/proc/sys/net/ipv4/ip_forward');
await mkdir(join(folder, 'www'));
await writeFile(join(folder, 'www/index.html'), 'hello');
await writeTestImage(join(folder, 'web.tar'), busybox);
for (const n of [LAN, VPN]) await attach(n);
for (const port of [OPEN, CLOSED, 80])
  createServer((_, response) => response.end('hello'))
    .listen(port)
    .unref();

// The firewall accepts nothing but loopback and one port, and keeps the lab out of the VPN.
for (const tool of tools)
  await sh(
    `${tool} -P INPUT DROP; ${tool} -A INPUT -i lo -j ACCEPT; ${tool} -A INPUT -p tcp --dport ${OPEN} -j ACCEPT`,
  );
await sh(
  `${tools[1]} -A INPUT -i net+ -p ipv6-icmp -j ACCEPT; ${tools[0]} -A FORWARD -i kubelab+ -o net${VPN} -j DROP`,
);
await assertNoRouter('at first');
const before = await hostState();

process.env.PLANTED_API_TOKEN = 'secret';
const [lab, second] = [await newLab('guarded'), await newLab('second')];
try {
  const up = ['up', '--driver=netns', '--light', '--nodes=1'];
  await lab.ok([...up, '--ip-family=dual'], { ...SLOW, env: { KUBELAB_AT_START: 'yes' } });
  await lab.ok(['load', join(folder, 'web.tar')]);
  const securityContext = { capabilities: { add: ['SYS_PTRACE'] } };
  const spec = { hostPID: true, containers: [{ name: 'web', image: TEST_IMAGE, securityContext }] };
  await lab.kubectlOk(['run', 'web', `--image=${TEST_IMAGE}`, `--overrides=${JSON.stringify({ spec })}`]);
  await lab.kubectlOk(['wait', '--for=condition=Ready', 'pod/web', '--timeout=240s'], SLOW);

  await reachesOutside(pod(lab));
  await assertNoRouter('after up');
  await checkFirewall(lab);
  await checkVariables(lab);

  // A network that appears later is reachable, and guarded too.
  await attach(LATER);
  await reachesOutside(pod(lab), LATER);
  await assertNoRouter('for a new network', LATER);
  await sh(`ip link delete net${LATER}`);

  // Two labs share the forwarding.
  await second.ok(up, SLOW);
  const node = [join(ROOT, 'kubelab'), 'shell', 'node-1', '--name', second.name, '--', busybox];
  await reachesOutside(['env', `KUBELAB_HOME=${second.home}`, ...node]);
  await second.ok(['down', '--yes'], SLOW);
  assert.ok(await reaches(pod(lab), `198.18.${LAN}.2`));
  await assertNoRouter('after another lab is gone');

  // The guard outlives a killed supervisor, and `stop` cleans up.
  const [{ pid }] = JSON.parse(await readFile(join(lab.folder, 'members/supervisor.json'), 'utf8')) as [
    { pid: number },
  ];
  process.kill(pid, 'SIGKILL');
  await assertNoRouter('after a kill');
  await lab.ok(['stop'], SLOW);
  await assertNoRouter('after stop');
  assert.doesNotMatch(await hostState(), /forwarding:[^0]|kubelab-forwarding/i);

  // Starting a lab replaces the rule with which 0.8.0 accepted everything.
  const [uplink] = /kubelab\d+/.exec(await sh('ip link')) ?? [];
  const comment = `kubelab_${lab.name.replaceAll('-', '_')}`;
  await sh(`${tools[0]} -I INPUT -i ${uplink} -m comment --comment ${comment} -j ACCEPT`);
  await lab.ok(['start'], SLOW);
  await reachesOutside(pod(lab));
  await checkFirewall(lab);

  await lab.ok(['down', '--yes'], SLOW);
  await assertNoRouter('after down');
  assert.equal(await hostState(), before);

  if (hasNftables) {
    await lab.ok(up, SLOW);
    await lab.ok(['load', join(folder, 'web.tar')]);
    await lab.kubectlOk(['run', 'web', `--image=${TEST_IMAGE}`]);
    await reachesOutside(pod(lab));
    await checkDocker(lab);
  }
} finally {
  await second.remove();
  await lab.remove();
}
