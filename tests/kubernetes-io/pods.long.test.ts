/**
 * Tests the steps of kubernetes.io's tasks on pods and workloads that depend most on the node and its
 * runtime.
 */
import assert from 'node:assert/strict';
import { after, before, suite, test } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { installedKubectls, TestLab } from '../support/lab.ts';
import { expectWarnings, FAILING_PODS } from '../support/logged-errors.ts';

// A container keeps exceeding its memory limit.
expectWarnings(FAILING_PODS);

const kubectl = installedKubectls(['1.33']).values().next().value;
const WAIT_MS = 180_000;

function unavailable(): string | false {
  if (process.getuid?.() !== 0) return 'nodes in namespaces need root';
  return kubectl === undefined && 'no kubectl is installed';
}

const container = (script = 'sleep 3600', more: object = {}) => ({
  name: 'main',
  image: 'localhost/kubelab-toolbox:1',
  command: ['sh', '-c', script],
  ...more,
});
const pod = (name: string, spec: object) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name },
  spec: { terminationGracePeriodSeconds: 0, ...spec },
});
const job = (name: string, spec: object, podSpec: object) => ({
  apiVersion: 'batch/v1',
  kind: 'Job',
  metadata: { name },
  spec: { ...spec, template: { spec: { restartPolicy: 'Never', ...podSpec } } },
});
const guaranteed = (amounts: object) => ({ requests: amounts, limits: amounts });

suite('tasks on pods and workloads', { skip: unavailable(), timeout: 1_500_000 }, () => {
  const lab = new TestLab('pod-tasks');
  lab.kubectlPath = kubectl ?? '';
  before(async () => {
    const shape = '--driver netns --nodes 2 --etcd 1 --apiservers 1 --timings kubernetes';
    await lab.ok(['up', ...shape.split(' ')], { timeoutMs: 600_000 });
  });
  after(() => lab.remove());

  /** Runs kubectl. `line` is split at spaces. */
  const run = (line: string, ...more: string[]) =>
    lab.kubectlOk([...line.split(' '), ...more], { timeoutMs: 2 * WAIT_MS });
  const create = (...items: object[]) =>
    lab.kubectlOk(['create', '-f', '-'], {
      input: JSON.stringify({ apiVersion: 'v1', kind: 'List', items }),
    });
  const waitFor = (what: string, condition = 'condition=Ready') =>
    run(`wait ${what} --timeout=${WAIT_MS}ms --for=${condition}`);
  const field = (what: string, path: string) => run(`get ${what} -o jsonpath={${path}}`);

  test('a node agent mounts the log folders and its own node’s machine ID', async () => {
    const hostPaths = {
      id: { path: '/etc/machine-id', type: 'File' },
      logs: { path: '/var/log' },
      docker: { path: '/var/lib/docker/containers' },
    };
    const volumes = Object.entries(hostPaths).map(([name, hostPath]) => ({ name, hostPath }));
    const volumeMounts = volumes.map(({ name }) => ({ name, mountPath: `/node/${name}`, readOnly: true }));
    const labels = { app: 'agent' };
    const containers = [container('test -d /node/docker && cat /node/id; sleep 3600', { volumeMounts })];
    await create({
      apiVersion: 'apps/v1',
      kind: 'DaemonSet',
      metadata: { name: 'agent' },
      spec: {
        selector: { matchLabels: labels },
        template: { metadata: { labels }, spec: { containers, volumes } },
      },
    });
    await waitFor('daemonset/agent', 'jsonpath={.status.numberReady}=2');
    const ids = (await field('nodes', '.items[*].status.nodeInfo.machineID')).split(' ').toSorted();
    assert.equal(new Set(ids).size, 2);
    const printed = async () => (await run('logs -l app=agent')).trim().split('\n').toSorted();
    await eventually('two lines of logs', async () => (await printed()).length >= 2, WAIT_MS, 2000);
    assert.deepEqual(await printed(), ids);
  });

  test('a container that exceeds its memory limit is OOMKilled and restarted', async () => {
    const resources = { limits: { memory: '32Mi' } };
    await create(
      pod('greedy', {
        containers: [container('exec dd if=/dev/zero of=/dev/null bs=200M count=1', { resources })],
      }),
    );
    await waitFor(
      'pod/greedy',
      'jsonpath={.status.containerStatuses[0].lastState.terminated.reason}=OOMKilled',
    );
    assert.equal(
      await field('pod/greedy', '.status.containerStatuses[0].lastState.terminated.exitCode'),
      '137',
    );
    await run('delete pod greedy');
  });

  test('a resize restarts a container only if its policy says so, and cannot exceed the node', async () => {
    const resources = guaranteed({ cpu: '150m', memory: '40Mi' });
    const resizePolicy = [{ resourceName: 'memory', restartPolicy: 'RestartContainer' }];
    await create(pod('elastic', { containers: [container(undefined, { resources, resizePolicy })] }));
    await waitFor('pod/elastic');
    const resize = (amounts: object) =>
      run(
        'patch pod elastic --subresource=resize -p',
        JSON.stringify({ spec: { containers: [{ name: 'main', resources: guaranteed(amounts) }] } }),
      );
    const status = '.status.containerStatuses[0]';
    await resize({ cpu: '250m' });
    await waitFor('pod/elastic', `jsonpath={${status}.resources.limits.cpu}=250m`);
    assert.equal(await field('pod/elastic', `${status}.restartCount`), '0');
    await resize({ memory: '60Mi' });
    await waitFor('pod/elastic', `jsonpath={${status}.restartCount}=1`);
    await waitFor('pod/elastic', `jsonpath={${status}.resources.limits.memory}=60Mi`);
    await assert.rejects(resize({ cpu: '500' }), /didn't have enough allocatable resources: cpu/);
  });

  test('with a shared process namespace, a container reads the files of another one and signals it', async () => {
    // Kubernetes reduces `$$` in a command to `$`.
    const server = container(
      'trap "exit 0" USR1; echo private >/tmp/note; echo $$$$ >/shared/pid; sleep 3600 & wait',
      { name: 'server' },
    );
    const helper = container(
      'until [ -s /shared/pid ]; do sleep 1; done; p=$(cat /shared/pid); cat /proc/$p/root/tmp/note; kill -USR1 $p',
    );
    const volumeMounts = [{ name: 'shared', mountPath: '/shared' }];
    await create(
      pod('neighbors', {
        shareProcessNamespace: true,
        restartPolicy: 'Never',
        containers: [server, helper].map((one) => ({ ...one, volumeMounts })),
        volumes: [{ name: 'shared', emptyDir: {} }],
      }),
    );
    await waitFor('pod/neighbors', 'jsonpath={.status.phase}=Succeeded');
    assert.equal(await run('logs neighbors -c main'), 'private\n');
  });

  test('a pod’s user and groups apply to its process and to the files that it creates in a volume', async () => {
    const volumeMounts = [{ name: 'data', mountPath: '/data' }];
    await create(
      pod('owned', {
        restartPolicy: 'Never',
        securityContext: { runAsUser: 4101, runAsGroup: 4102, fsGroup: 4103, supplementalGroups: [4104] },
        containers: [
          container('id -G; touch /data/new; stat -c %u:%g /data/new; stat -c %A /data', { volumeMounts }),
        ],
        volumes: [{ name: 'data', emptyDir: {} }],
      }),
    );
    await waitFor('pod/owned', 'jsonpath={.status.phase}=Succeeded');
    assert.equal(await run('logs owned'), '4102 4103 4104\n4101:4103\ndrwxrwsrwx\n');
  });

  test('the pods of an indexed Job reach each other by host name', async () => {
    const script = `mkdir /tmp/www; hostname >/tmp/www/name; httpd -p 8080 -h /tmp/www
      peer=ring-$((1 - JOB_COMPLETION_INDEX)).ring.default.svc.cluster.local.
      until wget -q -T 5 -O /tmp/peer http://$peer:8080/name; do sleep 1; done; cat /tmp/peer; sleep 3600`;
    const shape = { completionMode: 'Indexed', completions: 2, parallelism: 2 };
    await create(
      {
        apiVersion: 'v1',
        kind: 'Service',
        metadata: { name: 'ring' },
        spec: { clusterIP: 'None', selector: { 'job-name': 'ring' } },
      },
      job('ring', shape, { subdomain: 'ring', containers: [container(script)] }),
    );
    await waitFor('job/ring', 'jsonpath={.status.ready}=2');
    const logs = (index: number) =>
      run(`logs -l job-name=ring,batch.kubernetes.io/job-completion-index=${index}`);
    const haveMet = async () => /^ring-1$/m.test(await logs(0)) && /^ring-0$/m.test(await logs(1));
    await eventually('each pod to print the other’s name', haveMet, WAIT_MS, 2000);
  });

  test('a pod failure policy keeps a Job running when its node is drained', async () => {
    const rules = [{ action: 'Ignore', onPodConditions: [{ type: 'DisruptionTarget' }] }];
    await create(
      job('patient', { backoffLimit: 0, podFailurePolicy: { rules } }, { containers: [container()] }),
    );
    await waitFor('job/patient', 'jsonpath={.status.ready}=1');
    const nodes = () => field('pods -l job-name=patient', '.items[*].spec.nodeName');
    const first = await nodes();
    await run(`drain ${first} --pod-selector=job-name=patient --grace-period=0`);
    const other = first === 'node-1' ? 'node-2' : 'node-1';
    await eventually('a replacement on the other node', async () => (await nodes()) === other, WAIT_MS, 2000);
    assert.equal(await field('job/patient', '.status.failed'), '');
  });
});
