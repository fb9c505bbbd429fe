import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { after, before, suite, test } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import {
  Attach,
  CoreV1Api,
  Cp,
  KubeConfig,
  Log,
  makeInformer,
  PortForward,
  type V1ConfigMap,
} from '@kubernetes/client-node';
import { execWithClient, Sink } from '../support/javascript-client.ts';
import { TestLab } from '../support/lab.ts';
import { findBusybox, TEST_IMAGE, writeTestImage } from '../support/test-image.ts';

/** Tests features of JavaScript client libraries beyond reading and writing objects, with real containers. */
const busybox = findBusybox();

function unavailable(): string | false {
  if (process.getuid?.() !== 0) return 'needs root for network namespaces';
  if (busybox === undefined) return 'no static busybox is installed';
  if (!['/usr/sbin/dockerd', '/usr/bin/dockerd'].some(existsSync)) return 'dockerd is not installed';
  return false;
}

const POD = {
  metadata: { name: 'web' },
  spec: {
    restartPolicy: 'Never',
    containers: [
      { name: 'web', image: TEST_IMAGE },
      {
        name: 'echo',
        image: TEST_IMAGE,
        stdin: true,
        command: ['sh', '-c', 'while read -r x && [ "$x" != bye ]; do echo "got $x"; done'],
      },
    ],
  },
};
const place = ['default', 'web'] as const;

suite('the JavaScript client', { skip: unavailable(), timeout: 600_000 }, () => {
  const lab = new TestLab('javascript');
  const config = new KubeConfig();

  before(async () => {
    const few = ['--etcd', '1', '--apiservers', '1', '--nodes', '1'];
    await lab.ok(['up', '--driver', 'netns', '--yes', ...few], { timeoutMs: 240_000 });
    const archive = join(lab.home, 'web.tar');
    await writeTestImage(archive, busybox ?? '');
    await lab.ok(['load', archive]);
    config.loadFromFile(lab.kubeconfig);
    const core = config.makeApiClient(CoreV1Api);
    await core.createNamespacedPod({ namespace: place[0], body: POD });
    await eventually(
      'the pod is ready',
      async () => {
        const { status } = await core.readNamespacedPod({ namespace: place[0], name: place[1] });
        return status?.conditions?.some(({ type, status: is }) => type === 'Ready' && is === 'True') === true;
      },
      60_000,
    );
  });
  after(() => lab.remove());

  const run = (command: string[], input?: string) =>
    execWithClient(config, { namespace: place[0], pod: place[1], container: 'web', command, input });

  test('exec keeps stdout and stderr separate, and returns the exit code', async () => {
    const { stdout, stderr, status } = await run(['sh', '-c', 'echo out; echo err >&2; exit 3']);
    assert.deepEqual([stdout, stderr, status.status], ['out\n', 'err\n', 'Failure']);
    assert.deepEqual(status.details?.causes, [{ reason: 'ExitCode', message: '3' }]);
    const read = await run(['head', '-n', '1'], 'hello\nmore\n');
    assert.deepEqual([read.stdout, read.status.status], ['hello\n', 'Success']);
  });

  test("attach writes to a container's stdin and reads its output", async () => {
    const stdout = new Sink();
    const stdin = new PassThrough();
    const socket = await new Attach(config).attach(...place, 'echo', stdout, null, stdin, false);
    stdin.write('ping\n');
    await eventually('the process answers', () => stdout.text.includes('got ping'), 30_000);
    socket.close();
  });

  test("port-forward reaches a pod's port repeatedly", async () => {
    const forward = new PortForward(config);
    const server = createServer((socket) => {
      void forward.portForward(...place, [8080], socket, null, socket);
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const { port } = server.address() as AddressInfo;
    try {
      for (let i = 0; i < 3; i++) {
        const answer = await fetch(`http://127.0.0.1:${port}/`, { headers: { connection: 'close' } });
        assert.equal(answer.status, 200);
        assert.ok((await answer.text()).length > 0);
      }
    } finally {
      server.close();
    }
  });

  test('files are copied into a container and out of it', async () => {
    const [folder, back] = [join(lab.home, 'there'), join(lab.home, 'back')];
    await mkdir(folder);
    await mkdir(back);
    const content = 'é'.repeat(50_000);
    await writeFile(join(folder, 'note.txt'), content);
    const copier = new Cp(config);
    await copier.cpToPod(...place, 'web', folder, '/tmp');
    const size = async () => (await run(['wc', '-c', '/tmp/note.txt'])).stdout;
    await eventually('the whole file is there', async () => (await size()).startsWith('100000 '), 30_000);
    await copier.cpFromPod(...place, 'web', 'note.txt', back, '/tmp');
    await eventually(
      'the whole file is back',
      async () => (await readFile(join(back, 'note.txt'), 'utf8').catch(() => '')) === content,
      30_000,
    );
  });

  test("the JavaScript client follows a container's log until the container exits", async () => {
    const log = new Sink();
    await new Log(config).log(...place, 'echo', log, { follow: true });
    await eventually('the log has the output', () => log.text.includes('got ping'), 30_000);
    const stdin = new PassThrough();
    const socket = await new Attach(config).attach(...place, 'echo', new Sink(), null, stdin, false);
    stdin.write('bye\n');
    await eventually('the log has ended', () => log.writableEnded, 30_000);
    socket.close();
  });

  test('an informer sees the existing objects and every change', async () => {
    const core = config.makeApiClient(CoreV1Api);
    const [namespace, name] = ['default', 'watched'];
    const seen: string[] = [];
    const list = () => core.listNamespacedConfigMap({ namespace, labelSelector: 'app=js' });
    const path = `/api/v1/namespaces/${namespace}/configmaps`;
    const informer = makeInformer<V1ConfigMap>(config, path, list, 'app=js');
    for (const verb of ['add', 'update', 'delete'] as const)
      informer.on(verb, ({ data }) => void seen.push(`${verb} ${data?.['a']}`));
    const body = { metadata: { name, labels: { app: 'js' } }, data: { a: '1' } };
    await core.createNamespacedConfigMap({ namespace, body });
    await informer.start();
    await eventually('the object is known', () => informer.get(name, namespace)?.data?.['a'] === '1', 30_000);
    await core.replaceNamespacedConfigMap({ namespace, name, body: { ...body, data: { a: '2' } } });
    await core.deleteNamespacedConfigMap({ namespace, name });
    await eventually('all changes were seen', () => seen.at(-1) === 'delete 2', 30_000);
    assert.deepEqual(seen, ['add 1', 'update 2', 'delete 2']);
    await informer.stop();
  });
});
