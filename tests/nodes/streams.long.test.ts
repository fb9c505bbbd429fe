import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { Attach, Cp, KubeConfig, PortForward } from '@kubernetes/client-node';
import { execWithClient, Sink } from '../support/javascript-client.ts';
import { installedKubectls, TestLab } from '../support/lab.ts';
import { findBusybox, TEST_IMAGE, writeTestImage } from '../support/test-image.ts';

/**
 * Tests logs, exec, port-forward, proxies and usage of real containers, with the oldest and the newest
 * installed kubectl.
 */
const kubectls = installedKubectls(['1.27', '1.30', '1.33']);
const busybox = findBusybox();
const LONG_LINE_BYTES = 100_000;

function unavailable(): string | false {
  if (process.getuid?.() !== 0) return 'needs root for network namespaces';
  if (kubectls.size === 0) return 'no kubectl is installed';
  if (busybox === undefined) return 'no static busybox is installed';
  if (!['/usr/sbin/dockerd', '/usr/bin/dockerd'].some(existsSync)) return 'dockerd is not installed';
  return false;
}

const container = (name: string, script: string) => ({
  name,
  image: TEST_IMAGE,
  command: ['sh', '-c', script],
});
const PODS = [
  {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'web', labels: { app: 'web' } },
    spec: {
      containers: [
        { name: 'web', image: TEST_IMAGE },
        // Only listens on the pod's loopback interface.
        container('local', 'httpd -f -p 127.0.0.1:9090 -h /www'),
        container('address', 'httpd -f -p $(hostname -i):9091 -h /www'),
      ],
    },
  },
  {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'talker' },
    spec: {
      restartPolicy: 'Never',
      containers: [container('c', `head -c ${LONG_LINE_BYTES} /dev/zero | tr '\\0' a; echo; echo end`)],
    },
  },
  {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'clock' },
    spec: {
      terminationGracePeriodSeconds: 0,
      containers: [container('c', 'while sleep 1; do echo tick; done')],
    },
  },
  {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'web' },
    spec: { selector: { app: 'web' }, ports: [{ name: 'http', port: 80, targetPort: 8080 }] },
  },
];

suite('streams to real containers', { skip: unavailable(), timeout: 600_000 }, () => {
  const lab = new TestLab('streams');
  lab.kubectlPath = [...kubectls.values()].at(-1) ?? 'kubectl';

  before(async () => {
    const few = ['--etcd', '1', '--apiservers', '1', '--nodes', '1'];
    await lab.ok(['up', '--driver', 'netns', '--yes', ...few], { timeoutMs: 240_000 });
    const archive = join(lab.home, 'web.tar');
    await writeTestImage(archive, busybox ?? '');
    await lab.ok(['load', archive]);
    const input = JSON.stringify({ apiVersion: 'v1', kind: 'List', items: PODS });
    await lab.kubectlOk(['apply', '-f', '-'], { input });
    await lab.kubectlOk(['wait', '--for=condition=Ready', 'pod/web', 'pod/clock', '--timeout=60s']);
  });
  after(() => lab.remove());

  test('kubectl logs returns the complete log, even with very long lines', async () => {
    await lab.kubectlOk(['wait', '--for=jsonpath={.status.phase}=Succeeded', 'pod/talker', '--timeout=60s']);
    for (let i = 0; i < 3; i++) {
      const log = await lab.kubectlOk(['logs', 'talker']);
      assert.equal(log.length, LONG_LINE_BYTES + '\nend\n'.length);
    }
  });

  const execInWeb = (script: string, input: string) =>
    lab.kubectl(['exec', '-i', 'web', '-c', 'web', '--', 'sh', '-c', script], { input });

  test('exec finishes with empty, large or unread stdin, and when a background process keeps running', async () => {
    const large = 'a'.repeat(8_000_000);
    const cases = [
      ['cat; exit 3', '', 3, ''],
      ['wc -c', large, 0, '8000000\n'],
      ['head -c 5; exit 7', large, 7, 'aaaaa'],
      ['sleep 600 & echo started', '', 0, 'started\n'],
    ] as const;
    for (const [script, input, ...expected] of cases) {
      const { code, stdout } = await execInWeb(script, input);
      assert.deepEqual([code, stdout], expected, script);
    }
  });

  test('a client that disconnects during a command does not affect others', async () => {
    const words = ['--kubeconfig', lab.kubeconfig, 'exec', 'web', '-c', 'web', '--', 'sh', '-c'];
    const script = 'for i in 1 2 3; do echo $i; sleep 0.3; done';
    const client = spawn(lab.kubectlPath, [...words, script], { stdio: ['ignore', 'pipe', 'ignore'] });
    await once(client.stdout, 'data');
    client.kill('SIGKILL');
    assert.equal((await execInWeb('sleep 1; cat', 'typed')).stdout, 'typed');
  });

  for (const [version, path] of kubectls) {
    test(`kubectl ${version}: exec and port-forward`, async (t) => {
      const newest = lab.kubectlPath;
      lab.kubectlPath = path;
      t.after(() => {
        lab.kubectlPath = newest;
      });
      const script = 'cat; echo oops >&2; exit 7';
      const exec = await lab.kubectl(['exec', '-i', 'web', '-c', 'web', '--', 'sh', '-c', script], {
        input: 'typed',
      });
      assert.deepEqual([exec.code, exec.stdout], [7, 'typed']);
      assert.match(exec.stderr, /^oops$/m);

      const words = ['--kubeconfig', lab.kubeconfig, 'port-forward', 'pod/web', ':8080', ':9090'];
      const forward = spawn(path, words, { stdio: ['ignore', 'pipe', 'inherit'] });
      t.after(() => forward.kill());
      let said = '';
      forward.stdout.on('data', (chunk: Buffer) => (said += chunk.toString()));
      const ports = await eventually('both ports are forwarded', () => {
        const found = [...said.matchAll(/127\.0\.0\.1:(\d+) ->/g)].map(([, port]) => port);
        return found.length === 2 ? found : undefined;
      });
      const pages = await Promise.all(
        ports.map(async (port) => (await fetch(`http://127.0.0.1:${port}/`)).text()),
      );
      assert.deepEqual(pages, ['kubelab\n', 'kubelab\n']);
    });
  }

  test('the JavaScript client runs commands, attaches, copies and forwards ports', async () => {
    const config = new KubeConfig();
    config.loadFromFile(lab.kubeconfig);
    const run = (...command: string[]) =>
      execWithClient(config, { namespace: 'default', pod: 'web', container: 'web', command });
    const { stdout, stderr, status } = await run('sh', '-c', 'echo out; echo err >&2; exit 3');
    assert.deepEqual([stdout, stderr, status.details?.causes?.[0]?.message], ['out\n', 'err\n', '3']);

    const folder = join(lab.home, 'there');
    await mkdir(folder);
    await writeFile(join(folder, 'note.txt'), 'copied');
    await new Cp(config).cpToPod('default', 'web', 'web', folder, '/tmp');
    const isThere = async () => (await run('cat', '/tmp/note.txt')).stdout === 'copied';
    await eventually('the file is copied', isThere, 30_000);

    const said = new Sink();
    const socket = await new Attach(config).attach('default', 'clock', 'c', said, null, null, false);
    await eventually('the output of the process arrives', () => said.text.includes('tick'), 30_000);
    socket.close();

    const server = createServer((client) => {
      void new PortForward(config).portForward('default', 'web', [8080], client, null, client);
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const { port } = server.address() as AddressInfo;
    const page = await fetch(`http://127.0.0.1:${port}/`, { headers: { connection: 'close' } });
    assert.equal(await page.text(), 'kubelab\n');
    server.close();
  });

  test("port-forward does not reach a server that listens only on the pod's address", async (t) => {
    assert.equal(
      await lab.kubectlOk(['get', '--raw', '/api/v1/namespaces/default/pods/web:9091/proxy/']),
      'kubelab\n',
    );
    const forward = spawn(lab.kubectlPath, [
      '--kubeconfig',
      lab.kubeconfig,
      'port-forward',
      'pod/web',
      ':9091',
    ]);
    t.after(() => forward.kill());
    let said = '';
    for (const stream of [forward.stdout, forward.stderr])
      stream.on('data', (chunk: Buffer) => (said += chunk.toString()));
    const port = await eventually('the forwarded port', () => /127\.0\.0\.1:(\d+) ->/.exec(said)?.[1]);
    await assert.rejects(fetch(`http://127.0.0.1:${port}/`));
    await eventually('the reason', () => /localhost:9091 inside the pod: connection refused/.test(said));
  });

  test('the API server proxies to pods, Services and nodes', async () => {
    const raw = (path: string) => lab.kubectlOk(['get', '--raw', `/api/v1/${path}`]);
    assert.equal(await raw('namespaces/default/pods/web:8080/proxy/'), 'kubelab\n');
    // Unlike port-forward, the API server connects to the pod's IP address. Webhooks and aggregated APIs are
    // dialled in the same way.
    await assert.rejects(raw('namespaces/default/pods/web:9090/proxy/'), /ECONNREFUSED/);
    assert.match(await raw('namespaces/default/services/web:http/proxy/cgi-bin/who'), /^web /);
    assert.equal(await raw('nodes/node-1/proxy/healthz'), 'ok');
  });

  test('kubectl top shows the usage of nodes and containers', async () => {
    const shows = (args: string[], row: RegExp) =>
      eventually(
        `kubectl top ${args.join(' ')} has its row`,
        async () => {
          const { stdout } = await lab.kubectl(['top', ...args]);
          return row.test(stdout);
        },
        60_000,
      );
    await shows(['node'], /^node-1 +\d+m +\d+% +\d+Mi/m);
    await shows(['pod', '--containers'], /^web +local +\d+m +\d+Mi/m);
    await shows(['pod', '--namespace=kube-system'], /^kube-apiserver-1 +\d+m +\d+Mi/m);
  });
});
