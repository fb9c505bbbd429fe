/** The steps of `changing-network.long.test.ts`. They run in namespaces that have no route out. */
import assert from 'node:assert/strict';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { eventually } from '@kubelab/component-base/testing';
import { decode, encode } from 'dns-packet';
import { execute, must, TestLab } from '../support/lab.ts';
import { findBusybox, TEST_IMAGE, writeTestImage } from '../support/test-image.ts';

const SLOW = { timeoutMs: 300_000 };
const HOME = { server: '127.0.0.53', answer: '192.0.2.1' };
const OFFICE = { server: '127.0.0.54', answer: '192.0.2.2' };

for (const { server, answer } of [HOME, OFFICE]) {
  const socket = createSocket('udp4', (message, { port, address }) => {
    const { id, questions = [] } = decode(message);
    const answers = questions.flatMap(({ name, type }) => (type === 'A' ? { type, name, data: answer } : []));
    socket.send(encode({ type: 'response', id, questions, answers }), port, address);
  });
  socket.bind(53, server).unref();
}

const lab = new TestLab('roaming');
const ip = async (line: string) => must(line, await execute('ip', line.split(' ')));
const routeToService = () => ip('route get 10.96.5.5');

async function assertAnswer(name: string, answer: string): Promise<void> {
  const lookUp = ['--', 'busybox', 'nslookup', '-type=a', name];
  assert.ok((await lab.ok(['shell', 'node-1', ...lookUp])).includes(answer), 'on the node');
  for (const pod of ['cluster-dns', 'node-dns'])
    assert.ok((await lab.kubectlOk(['exec', pod, ...lookUp])).includes(answer), `in the pod ${pod}`);
}

async function doctor(check: string, ...flags: string[]): Promise<string | undefined> {
  const { stdout } = await lab.kubelab(['doctor', '--json', ...flags], SLOW);
  const { rows } = JSON.parse(stdout) as { rows: { name: string; level: string }[] };
  return rows.find(({ name }) => name === check)?.level;
}

try {
  await lab.ok(['up', '--driver=netns', '--light', '--nodes=1'], SLOW);
  await writeTestImage(join(lab.home, 'web.tar'), findBusybox() ?? '');
  await lab.ok(['load', join(lab.home, 'web.tar')]);
  await lab.kubectlOk(['run', 'cluster-dns', `--image=${TEST_IMAGE}`]);
  await lab.kubectlOk([
    'run',
    'node-dns',
    `--image=${TEST_IMAGE}`,
    '--overrides={"spec":{"dnsPolicy":"Default"}}',
  ]);
  await lab.kubectlOk(['wait', '--for=condition=Ready', 'pods', '--all', '--timeout=240s'], SLOW);

  // Nodes and running pods use the host's new name server at once.
  await assertAnswer('first.test', HOME.answer);
  await writeFile('/etc/resolv.conf', `nameserver ${OFFICE.server}\n`);
  await assertAnswer('second.test', OFFICE.answer);
  assert.equal(await doctor('dns'), 'ok');

  // The lab's routes give way to a VPN's, and return when it is gone.
  const [, gateway] = /dev kubelab\d+ src (\S+)/.exec(await routeToService()) ?? [];
  assert.ok(gateway !== undefined);
  await ip('link add vpn up type bridge');
  await ip('route add 10.0.0.0/8 dev vpn');
  await eventually(
    "the VPN's route is used",
    async () => /dev vpn/.test(await routeToService()),
    30_000,
    200,
  );
  assert.equal(await doctor('routes', '--offline'), 'note');
  await lab.kubectlOk(['get', '--raw', '/api/v1/namespaces/default/pods/cluster-dns:8080/proxy/']);
  await lab.kubectlOk(['exec', 'cluster-dns', '--', 'sh', '-c', 'nc -w 20 10.96.0.1 443 -e true']);
  await assertAnswer('third.test', OFFICE.answer);
  await ip('link delete vpn');
  const hasRoute = async () => (await ip('route show 10.96.0.0/16')) !== '';
  await eventually("the lab's route is back", hasRoute, 30_000, 200);

  // If port 53 is taken, the lab still starts, but its nodes cannot reach a name server on the host's
  // loopback.
  await lab.ok(['stop'], SLOW);
  await once(createServer().listen(53, gateway).unref(), 'listening');
  await lab.ok(['start'], SLOW);
  assert.equal(await doctor('dns'), 'warning');
  assert.equal(await doctor('dns', '--offline'), undefined);
} finally {
  await lab.remove();
}
