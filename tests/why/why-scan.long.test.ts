/** Stages faults in a real application, and gives the scan only the namespace. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { probeNetns } from '@kubelab/cli';
import { errorMessage, must } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import { renderScan, type Scan, scan } from '@kubelab/inspect/why';
import { installedKubectls, TestLab } from '../support/lab.ts';
import { BROKEN_OBJECTS, expectWarnings, FAILING_PODS } from '../support/logged-errors.ts';
import { findBusybox, writeTestImage } from '../support/test-image.ts';
import { Asker } from './asker.ts';
import { object, podSpec, service, workload } from './objects.ts';
import { httpProbe, REGISTRY_POD, SCRIPTS, sh, tier, variables } from './shop.ts';
import { CLUSTER_FAULTS, type Fault, FAULTS, FURTHER_FAULTS } from './shop-faults.ts';

// The tests break applications on purpose.
expectWarnings(FAILING_PODS, BROKEN_OBJECTS, /"msg":"plugin\/errors: /);

const WAIT_MS = 180_000;
const busybox = findBusybox();
const netns = await probeNetns();
const skip =
  (installedKubectls([]).size === 0 && 'no kubectl is installed') ||
  (busybox === undefined && 'no static busybox is installed') ||
  (!netns.ok && netns.why);

suite('kubelab why without an object', { skip, timeout: 1_800_000 }, () => {
  const lab = new TestLab('why-scan');
  lab.leavesFaults = true;
  let asker: Asker;
  before(async () => {
    const flags = ['--light', '--nodes', '2', '--timings', 'kubernetes'];
    await lab.ok(['up', '--driver', 'netns', '--runtime', 'containerd', ...flags], { timeoutMs: 240_000 });
    const archive = join(lab.home, 'web.tar');
    await writeTestImage(archive, must(busybox));
    await lab.ok(['load', archive]);
    asker = await Asker.of(lab);
    await asker.run([REGISTRY_POD, ['pod/registry', /^healthy/]]);
  });
  after(async () => {
    asker?.client.close();
    await lab.remove();
  });

  const scanOf = (namespace: string) => scan(asker.read, namespace, Date.now(), asker.readText);
  const until = (namespace: string, isRight: (found: Scan) => boolean) =>
    eventually(
      `the scan of ${namespace}`,
      async () => {
        const found = await scanOf(namespace);
        assert.ok(isRight(found), renderScan(found));
        return found;
      },
      WAIT_MS,
      4000,
    );
  const rolledOut = (name: string) => `k rollout status deploy/${name} --timeout=170s`;
  const REQUEST =
    'k exec deploy/front -- timeout 100 sh -c "until timeout 5 wget -qO- api; do sleep 1; done"';

  async function stage(namespace: string, { db, front, api, given = [], later, isRejected = false }: Fault) {
    const others = [
      ...tier('db', namespace, db),
      ...tier('front', namespace, front),
      rolledOut('db'),
      rolledOut('front'),
    ];
    await asker.run([object('v1', 'Namespace', namespace), ...others], namespace);
    const errors: string[] = [];
    for (const step of [...given, ...tier('api', namespace, api)])
      await asker.run([step], namespace).catch((error: unknown) => errors.push(errorMessage(error)));
    assert.match(errors.join(), isRejected ? /exceeded quota/ : /^$/);
    if (later !== undefined) await asker.run([rolledOut('api'), ...later], namespace);
  }

  function testFault([name, fault]: [string, Fault]) {
    test(`${fault.object === undefined ? 'misses' : 'finds'} ${name}`, async (t) => {
      t.after(() => asker.run([...(fault.undo ?? []), `k delete namespace ${name} --wait=false`]));
      await stage(name, fault);
      const found = await until(name, (result) => {
        const objects = result.problems.map(({ subject }) => `${subject.kind}/${subject.name}`);
        const { answer = renderScan(result), evidence = [] } = result.explanation ?? {};
        return objects.join() === (fault.object ?? '') && fault.cause.test([answer, ...evidence].join('\n'));
      });
      t.diagnostic(renderScan(found));
      if (fault.hasFix !== true) return;
      const { next, changes = [] } = must(found.explanation);
      const commands =
        fault.edit === undefined ? changes.map(({ command }) => command) : [must(next.split('`')[1])];
      assert.ok(commands.length > 0, next);
      const editor = fault.edit === undefined ? '' : `KUBE_EDITOR="sed -i '${fault.edit}'" `;
      await asker.run([...commands.map((command) => editor + command), REQUEST], name);
      await until(name, ({ outcome }) => outcome === 'healthy');
    });
  }

  test('SCAN-2 finds nothing in the demo', async () => {
    await lab.ok(['demo'], { timeoutMs: WAIT_MS });
    for (const words of [['-A'], ['-n', 'kubelab-demo'], ['namespace/kubelab-demo'], []]) {
      const { outcome, problems, notes } = JSON.parse(await lab.ok(['why', ...words, '-ojson'])) as Scan;
      assert.deepEqual([outcome, problems, notes], ['healthy', [], []]);
    }
    await lab.ok(['demo', '--remove'], { timeoutMs: WAIT_MS });
  });

  suite('in one namespace', { concurrency: 6 }, () => {
    for (const type of ['RollingUpdate', 'Recreate'])
      test(`SCAN-2 finds nothing during a ${type} of a slow program that declares the wrong port`, async () => {
        const namespace = type.toLowerCase();
        const container = { ...sh(`sleep 5; ${SCRIPTS.api}`), ports: [{ containerPort: 3000 }] };
        const api = { container, deployment: { replicas: 2, strategy: { type } } };
        await stage(namespace, { api, later: ['k rollout restart deploy/api'], cause: /^/ });
        const done = asker.run([rolledOut('api')], namespace).then(() => true);
        const scans = [];
        do scans.push(await scanOf(namespace));
        while (!(await Promise.race([done, sleep(500)])));
        assert.deepEqual(scans.filter(({ outcome }) => outcome === 'problem').map(renderScan), []);
        assert.ok(scans.some(({ pending }) => pending.length > 0));
        await until(namespace, ({ outcome }) => outcome === 'healthy');
        await asker.run([`k delete namespace ${namespace} --wait=false`]);
      });
    test('a Forbidden error in a log leads to the command that explains it', async () => {
      const { stderr } = await lab.kubectl([
        '-n',
        'rbac',
        'get',
        'deployments',
        '--as=system:serviceaccount:rbac:default',
      ]);
      const container = { ...sh('echo "$ERROR"; exit 1'), ...variables({ ERROR: stderr }) };
      await asker.run([object('v1', 'Namespace', 'rbac'), ...tier('api', 'rbac', { container })], 'rbac');
      const { explanation } = await until('rbac', (found) =>
        renderScan(found).includes('is not allowed to list deployments.apps'),
      );
      const words = must(/`kubelab ([^`]+)`/.exec(must(explanation).next)?.[1]).split(' ');
      assert.match((await lab.kubelab(words)).stdout, /Next: .*deployments/);
      await asker.run(['k delete namespace rbac --wait=false']);
    });
    test('SCAN-2 a DaemonSet for absent hardware and imported addresses that nothing uses are notes', async () => {
      const imports = { container: { envFrom: [{ configMapRef: { name: 'shared' } }] } };
      const given = [
        'k create configmap shared --from-literal=TRACING_URL=http://collector:4317',
        workload('DaemonSet', podSpec({}, { nodeSelector: { gpu: 'true' } })),
        service(),
      ];
      await asker.run([object('v1', 'Namespace', 'unused'), ...given], 'unused');
      await asker.run(
        [
          ...tier('db', 'unused', imports),
          rolledOut('db'),
          ...tier('api', 'unused', imports),
          rolledOut('api'),
        ],
        'unused',
      );

      await until('unused', ({ outcome, notes }) => {
        const names = notes.map(({ subject }) => `${subject.kind}/${subject.name}`).toSorted();
        return outcome === 'healthy' && names.join() === 'DaemonSet/x,Service/collector';
      });
      await asker.run(['k delete namespace unused --wait=false']);
    });
    test('SCAN-2 a standby that fails the probe of the leader is only a possible problem', async () => {
      const script = '[ $HOSTNAME != x-0 ] || echo yes >/www/leader; exec httpd -f -p 8080 -h /www';
      const spec = podSpec({ ...sh(script), readinessProbe: httpProbe({ path: '/leader' }) });
      await asker.run(
        [object('v1', 'Namespace', 'standby'), workload('StatefulSet', spec, { replicas: 2 })],
        'standby',
      );

      const found = await until('standby', ({ warnings }) => warnings.length > 0);
      assert.match(renderScan(found), /^Kubernetes reports no problem[^]*pod x-0 passes the same probe/);
      await asker.run(['k delete namespace standby --wait=false']);
    });
    test('finds a pod without a controller that was preempted', async () => {
      const onPort = (name: string, more = {}) =>
        object('v1', 'Pod', name, {
          spec: podSpec(
            { ports: [{ containerPort: 8080, hostPort: 18_089 }] },
            { nodeSelector: { 'kubernetes.io/hostname': 'node-2' }, ...more },
          ),
        });
      await asker.run(
        [
          object('v1', 'Namespace', 'preempted'),
          'k create priorityclass urgent --value=1000; until k get sa default; do sleep 1; done',
          onPort('low'),
          ['pod/low', /^healthy/],
          onPort('high', { priorityClassName: 'urgent' }),
          ['pod/high', /^healthy/],
        ],
        'preempted',
      );

      const found = await scanOf('preempted');
      assert.match(renderScan(found), /^Found 1 problem[^]*1\. Pod low\n.*evicted to make room/);
      await asker.run(['k delete namespace preempted --wait=false']);
    });
    Object.entries({ ...FURTHER_FAULTS, ...FAULTS }).forEach(testFault);
  });
  Object.entries(CLUSTER_FAULTS).forEach(testFault);

  test('the counts in the manual are those of these faults', () => {
    const all = Object.values({ ...FAULTS, ...CLUSTER_FAULTS });
    const count = `${all.filter((fault) => fault.object !== undefined).length} of ${all.length}`;
    assert.ok(
      readFileSync(new URL('../../docs/results/evaluations.md', import.meta.url), 'utf8').includes(count),
      count,
    );
  });
});
