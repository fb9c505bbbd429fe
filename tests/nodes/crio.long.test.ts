/** A node with a real CRI-O. `KUBELAB_TEST_CRIO` is a folder with `crio`, `pinns` and `crictl`. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { TestLab } from '../support/lab.ts';
import { findBusybox, TEST_IMAGE, writeTestImage } from '../support/test-image.ts';

const programs = process.env.KUBELAB_TEST_CRIO;
const WAIT_MS = 120_000;

suite('CRI-O', { timeout: 900_000, skip: programs === undefined && 'KUBELAB_TEST_CRIO is not set' }, () => {
  const lab = new TestLab('crio');
  const env = { PATH: `${programs}:${process.env.PATH}` };
  const crictl = (...words: string[]) => lab.ok(['crictl', 'node-1', '--', ...words], { env });
  const field = (path: string) => lab.kubectlOk(['get', 'pod/web', `-o=jsonpath={${path}}`]);
  const load = async (fillBytes: number) => {
    await writeTestImage(join(lab.home, 'web.tar'), findBusybox() ?? '', { fillBytes });
    await lab.ok(['load', join(lab.home, 'web.tar')]);
  };
  const runPod = async (name: string, spec: object) => {
    const input = JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec });
    await lab.kubectlOk(['create', '-f', '-'], { input });
    await lab.kubectlOk(['wait', '--for=condition=Ready', `pod/${name}`, '--timeout=110s']);
  };

  before(async () => {
    const size = ['--nodes=1', '--etcd=1', '--apiservers=1', '--timings=kubernetes'];
    await lab.ok(['up', '--driver=netns', '--runtime=crio', ...size], { env, timeoutMs: 400_000 });
    await load(0);
    const command = [
      'sh',
      '-c',
      'echo started; httpd -p 127.0.0.1:8080 -h /www; while read -r line; do echo "got $line"; done',
    ];
    const volumeMounts = [{ name: 'files', mountPath: '/files', subPath: 'www' }];
    await runPod('web', {
      containers: [
        { name: 'web', image: TEST_IMAGE, imagePullPolicy: 'Never', command, stdin: true, volumeMounts },
      ],
      volumes: [{ name: 'files', image: { reference: TEST_IMAGE } }],
      terminationGracePeriodSeconds: 1,
    });
  });
  after(() => lab.remove());

  test('the container status reports a cri-o:// container ID and the image name', async () => {
    assert.match(await field('.status.containerStatuses[0].containerID'), /^cri-o:\/\/[0-9a-f]{64}$/);
    assert.equal(await field('.status.containerStatuses[0].image'), `docker.io/${TEST_IMAGE}`);
  });

  test('exec forwards stdin, stdout, stderr and the exit code, and the image volume is mounted', async () => {
    const words = [
      'exec',
      '-i',
      'web',
      '--',
      'sh',
      '-c',
      'cat - /files/index.html; echo problem >&2; exit 3',
    ];
    const { code, stdout, stderr } = await lab.kubectl(words, { input: 'hello\n' });
    assert.deepEqual([code, stdout], [3, 'hello\nkubelab\n']);
    assert.match(stderr, /^problem$/m);
  });

  /**
   * Starts kubectl. With `hasTerminal`, it runs under the `script` program, which provides a pseudo-terminal.
   */
  function session(words: readonly string[], { input = '', hasTerminal = false } = {}) {
    const args = ['--kubeconfig', lab.kubeconfig, `--cache-dir=${lab.home}/cache`, ...words];
    const child = hasTerminal
      ? spawn('script', ['-qec', [lab.kubectlPath, ...args].join(' '), join(lab.home, 'typescript')])
      : spawn(lab.kubectlPath, args);
    let output = '';
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (chunk: Buffer) => (output += chunk.toString()));
    child.stdin.write(input);
    const closed = once(child, 'close');
    return {
      async prints(pattern: RegExp) {
        await eventually(`kubectl prints ${pattern}`, () => pattern.test(output), WAIT_MS);
        return pattern.exec(output) ?? [];
      },
      [Symbol.asyncDispose]: async () => void (child.kill(), await closed),
    };
  }

  test('exec -it allocates a TTY', async () => {
    await using terminal = session(['exec', '-it', 'web', '--', 'sh'], { input: 'tty\n', hasTerminal: true });
    await terminal.prints(/\/dev\/pts\/\d/);
  });

  test("attach writes to the container's stdin and reads its output", async () => {
    await using attached = session(['attach', '-i', 'web'], { input: 'ping\n' });
    await attached.prints(/got ping/);
    assert.match(await lab.kubectlOk(['logs', 'web']), /^started\ngot ping\n/);
  });

  test("port-forward reaches the pod's localhost, and reports a refused connection", async () => {
    await using forward = session(['port-forward', '--address=127.0.0.1', 'web', ':8080', ':81']);
    const [, open] = await forward.prints(/:(\d+) -> 8080/);
    assert.equal(await (await fetch(`http://127.0.0.1:${open}`)).text(), 'kubelab\n');
    const [, closed] = await forward.prints(/:(\d+) -> 81/);
    await assert.rejects(fetch(`http://127.0.0.1:${closed}`));
    await forward.prints(/failed to connect to localhost:81/);
  });

  test("/stats/summary reports the pod's CPU and memory usage", async () => {
    const figures = [/"usageCoreNanoSeconds":\s*[1-9]/, /"workingSetBytes":\s*[1-9]/];
    const isMeasured = async () => {
      const summary = await lab.kubectlOk(['get', '--raw', '/api/v1/nodes/node-1/proxy/stats/summary']);
      const { pods } = JSON.parse(summary) as { pods: unknown };
      return figures.every((figure) => figure.test(JSON.stringify(pods)));
    };
    await eventually('the figures', isMeasured, WAIT_MS, 2000);
  });

  test('crictl lists the pod, and the kubelet replaces a container removed with crictl rm', async () => {
    assert.match(await crictl('pods'), /Ready +web +default/);
    const id = (await crictl('ps', '--quiet', '--name=web')).trim();
    assert.match(await crictl('logs', id), /^started\n/);
    assert.equal(await crictl('exec', id, 'hostname'), 'web\n');
    await crictl('rm', '--force', id);
    await eventually('a new container', async () => (await crictl('ps', '--quiet')) !== '', WAIT_MS, 1000);
  });

  test('after an image is loaded again under the same tag, new pods run the new image', async () => {
    await load(10);
    await runPod('new', { containers: [{ name: 'web', image: TEST_IMAGE }] });
    assert.equal(await lab.kubectlOk(['exec', 'new', '--', 'wc', '-c', '/fill']), '10 /fill\n');
  });

  test('pods run again after the node has crashed', async () => {
    const first = await field('.status.containerStatuses[0].containerID');
    await lab.ok(['kill', 'node-1']);
    await lab.ok(['start', 'node-1'], { env });
    const isBack = async () =>
      ![first, ''].includes(await field('.status.containerStatuses[0].containerID')) &&
      (await lab.kubectl(['exec', 'web', '--', 'true'])).code === 0;
    await eventually('the pod runs', isBack, WAIT_MS, 2000);
  });
});
