import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { probeNetns } from '@kubelab/cli';
import { must } from '@kubelab/component-base';
import { diagnose, gather, type Read } from '@kubelab/inspect/why';
import { findBrowser, launchBrowser, openPage } from '../support/browser.ts';
import { installedKubectls, TestLab } from '../support/lab.ts';
import { BROKEN_OBJECTS, expectWarnings, FAILING_PODS } from '../support/logged-errors.ts';
import { findBusybox, writeTestImage } from '../support/test-image.ts';
import { Asker, type Case, SUGGESTED } from './asker.ts';
import { CASES, CLUSTER_CASES, failingConversion } from './cases.ts';
import { checkArguments, checkWhy } from './command.ts';
import { GATEWAY_CASES, SHARED_OBJECTS } from './gateway-cases.ts';
import { pod, podSpec, recreate, service, workload } from './objects.ts';

// The tests break objects and API extensions on purpose.
expectWarnings(
  FAILING_PODS,
  BROKEN_OBJECTS,
  /"msg":"plugin\/errors: /,
  /webhook|APIService|"component":"controller-manager".*list and watch/,
);

/**
 * Causes real problems, runs `kubelab why`, applies the suggested next step, and checks that the step fixes
 * the problem.
 */
const withoutKubectl = installedKubectls([]).size === 0 && 'no kubectl is installed';

suite('kubelab why in a hollow lab', { skip: withoutKubectl, timeout: 900_000 }, () => {
  const lab = new TestLab('why');
  lab.leavesFaults = true;
  let asker: Asker;
  before(async () => {
    await lab.ok(['up', '--light', '--driver', 'hollow', '--nodes', '2']);
    asker = await Asker.of(lab);
  });
  after(async () => {
    asker?.client.close();
    await lab.remove();
  });

  test('kubelab why distinguishes an object with a problem, a healthy object and a kind that it has no rules for', () =>
    checkWhy(lab));
  test('why and trace take arguments as kubectl does', () => checkArguments(lab));

  test('WHY-1 an object is not reported as healthy if any read fails', async () => {
    await asker.run([workload('Deployment'), service(), ['svc/x', /^healthy/], ['deploy/x', /^healthy/]]);
    for (const question of ['deploy/x', 'svc/x', 'node/node-1', 'ns/default']) {
      const subject = await asker.subject(question, 'default');
      const paths: string[] = [];
      await gather((path) => (paths.push(path), asker.read(path)), subject, Date.now());
      assert.ok(paths.length > 2);
      for (const failing of paths.slice(1)) {
        const read: Read = (path) =>
          path === failing ? Promise.reject(new Error('forbidden')) : asker.read(path);
        const { outcome, unread } = diagnose(await gather(read, subject, Date.now()));
        assert.equal(outcome, 'unknown', failing);
        assert.match(unread.join(), /^cannot read \w+: forbidden$/);
      }
    }
  });

  suite('each suggested next step fixes its problem', { concurrency: 12 }, () => {
    for (const [name, each] of Object.entries(CASES)) test(name, () => asker.check(each, name));
  });

  test('the dashboard shows a diagnosis for a deleted pod, a healthy Deployment and a v1alpha1 custom resource', {
    skip: findBrowser() === undefined && 'no Chromium on PATH',
  }, async (t) => {
    const browser = await launchBrowser(must(findBrowser()));
    t.after(() => browser.close());
    await asker.run([pod(), ['pod/x', /^healthy/], 'k delete pod x']);
    await asker.run([{ apiVersion: 'e.example.com/v1alpha1', kind: 'Old', metadata: { name: 'y' } }]);
    const page = await openPage(browser, (await lab.ok(['open'])).trim());
    page.setDefaultTimeout(120_000);
    for (const [path, selector, text] of [
      ['-/v1/pods/default/x', '.explanation', 'was deleted by a user or a controller'],
      ['apps/v1/deployments/default/x', '.diagnosis', 'No problem reported: Deployment x is healthy'],
      [
        'e.example.com/v1alpha1/olds/default/y',
        '.diagnosis',
        'Health unknown: kubelab has no rules for the kind Old',
      ],
    ] as const) {
      await page.evaluate(`location.hash = '#/objects/${path}'`);
      await page.locator(selector, { hasText: text }).waitFor();
    }
  });

  test('crd-deletion-failed', async (t) => {
    const webhook = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
    t.after(() => webhook.close());
    await once(webhook, 'listening');
    const { port } = webhook.address() as AddressInfo;
    await asker.check(failingConversion(`https://127.0.0.1:${port}/`), 'crd-deletion-failed');
  });

  for (const [name, each] of Object.entries(CLUSTER_CASES)) test(name, () => asker.check(each, name));
});

const sh = (script: string) => ({ command: ['sh', '-c', script] });
const probe = (port: number) => ({ tcpSocket: { port }, periodSeconds: 1, failureThreshold: 3 });
const hog = (memory: string) =>
  pod(
    podSpec(
      { ...sh('dd if=/dev/zero of=/dev/null bs=64M count=1'), resources: { limits: { memory } } },
      { restartPolicy: 'Never' },
    ),
  );
const writer = (sizeLimit: string) =>
  pod(
    podSpec(
      {
        ...sh('dd if=/dev/zero of=/d/f bs=1M count=2; sleep 1000'),
        volumeMounts: [{ name: 'd', mountPath: '/d' }],
      },
      { volumes: [{ name: 'd', emptyDir: { sizeLimit } }] },
    ),
  );

const CONTAINER_CASES: Record<string, Case> = {
  crash: {
    given: [pod(podSpec(sh('echo no config; exit 3')))],
    ask: 'pod/x',
    answer: /exited with code 3\.\n.*\n {2}log: no config\nNext: Read `kubectl -n crash logs x -c c/,
    fix: [
      `for try in 1 2 3 4 5; do ${SUGGESTED} | grep 'no config' && exit; sleep 1; done; false`,
      ...recreate(pod()),
    ],
  },
  memory: {
    given: [hog('32Mi')],
    ask: 'pod/x',
    answer:
      /more memory than its limit of 32Mi\.\n {2}OOMKilled, exit code 137.*\nNext: Raise `resources.limits.memory`/,
    fix: recreate(hog('256Mi')),
  },
  unready: {
    given: [
      pod(podSpec({ readinessProbe: probe(1) })),
      service({ ports: [{ port: 8080 }] }),
      ['svc/x', /its pods are not ready\. .* fails its readiness probe/],
    ],
    ask: 'pod/x',
    answer:
      /fails its readiness probe\. The probe uses port 1, but the pod listens on 0.0.0.0:8080\.\n.*\nNext: Correct the port/,
    fix: [...recreate(pod(podSpec({ readinessProbe: probe(8080) }))), ['svc/x', /^healthy/]],
  },
  liveness: {
    given: [pod(podSpec({ livenessProbe: probe(1) }))],
    ask: 'pod/x',
    answer:
      /killed because it failed its liveness probe\. .*port 1\b.*\n.*Liveness probe failed[^]*the port in `livenessProbe`/,
    fix: recreate(pod(podSpec({ livenessProbe: probe(8080) }))),
  },
  writer: {
    given: [writer('1Mi')],
    ask: 'pod/x',
    answer:
      /wrote more into an emptyDir than its limit\.\n.*"d" exceeds the limit "1Mi"[^]*Raise the volume's `sizeLimit`/,
    fix: recreate(writer('8Mi')),
  },
};

const busybox = findBusybox();
const netns = await probeNetns();
const skip =
  withoutKubectl || (busybox === undefined && 'no static busybox is installed') || (!netns.ok && netns.why);

suite('kubelab why with real containers', { skip, timeout: 900_000 }, () => {
  const lab = new TestLab('why-real');
  lab.leavesFaults = true;
  const archive = join(lab.home, 'web.tar');
  let asker: Asker;
  before(async () => {
    const few = ['--etcd', '1', '--apiservers', '1', '--nodes', '1', '--timings', 'kubernetes'];
    await lab.ok(['up', '--driver', 'netns', '--runtime', 'containerd', ...few], { timeoutMs: 240_000 });
    await writeTestImage(archive, must(busybox));
    asker = await Asker.of(lab);
  });
  after(async () => {
    asker?.client.close();
    await lab.remove();
  });

  test('kubelab why reports an image as missing until it is loaded', () => {
    const answer =
      /^problem: Deployment x is waiting for a pod\. Container c of pod x-\S+ cannot get its image[^]*ErrImageNeverPull.*\nNext: .*`kubelab load IMAGE`/;
    const given = [workload('Deployment', podSpec({ imagePullPolicy: 'Never' }))];
    return asker.check({ given, ask: 'deploy/x', answer, fix: [`kubelab load ${archive}`] }, 'image');
  });

  suite('each suggested next step fixes its problem', { concurrency: true }, () => {
    for (const [name, each] of Object.entries(CONTAINER_CASES)) test(name, () => asker.check(each, name));
  });

  suite('after each suggested next step, the Gateway responds', { concurrency: 6 }, () => {
    before(() => asker.run(SHARED_OBJECTS));
    for (const [name, each] of Object.entries(GATEWAY_CASES)) test(name, () => asker.check(each, name));
  });
});
