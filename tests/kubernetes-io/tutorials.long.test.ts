// needs: engine
/**
 * Tests the steps of kubernetes.io's tutorials and debugging tasks that depend most on the `docker` driver.
 */
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { reserveEngine, startEngine } from '../support/engine.ts';
import { installedKubectls, TestLab } from '../support/lab.ts';

const kubectl = installedKubectls(['1.33']).values().next().value;
const skip = kubectl === undefined ? 'no kubectl is installed' : await reserveEngine();
const TOOLBOX = 'localhost/kubelab-toolbox:1';
const WAIT_MS = 300_000;
const SERVE = `http.createServer((q, s) => s.end(q.socket.remoteAddress)).listen(8080, '0.0.0.0')`;

suite('tutorials and debugging tasks', { skip, timeout: 2_700_000 }, () => {
  const lab = new TestLab('tutorials');
  lab.kubectlPath = kubectl ?? '';
  let stopEngine = () => Promise.resolve();

  /** Runs kubectl. `line` is split at spaces. */
  const run = (line: string, ...more: string[]) =>
    lab.kubectlOk([...line.split(' '), ...more], { timeoutMs: WAIT_MS });
  const field = (what: string, path: string) => run(`get ${what} -o jsonpath={${path}}`);
  const create = (object: object) => lab.kubectlOk(['create', '-f', '-'], { input: JSON.stringify(object) });
  const ready = (pod: string) => run(`wait pod/${pod} --for=condition=Ready --timeout=${WAIT_MS}ms`);
  const onNode = (node: string, script: string) => lab.ok(['shell', node, '--', 'sh', '-c', script]);
  const shows = (read: () => Promise<string>, pattern: RegExp) =>
    eventually(`${pattern} appears`, async () => assert.match(await read(), pattern) ?? true, WAIT_MS, 2000);
  /**
   * Requests a URL from a node, and returns the status code and the body. The code is 000 without a response.
   */
  const get = (node: string, url: string) => onNode(node, `curl -s -m 3 -w ' %{http_code}' ${url}; true`);
  const runPod = async (name: string, spec: object, container: object) => {
    const containers = [{ name: 'main', image: TOOLBOX, command: ['sleep', '3600'], ...container }];
    const metadata = { name, labels: { app: name } };
    await create({ apiVersion: 'v1', kind: 'Pod', metadata, spec: { containers, ...spec } });
    await ready(name);
  };

  before(async () => {
    stopEngine = await startEngine();
    const syscalls = [{ names: ['mkdir', 'mkdirat'], action: 'SCMP_ACT_ERRNO' }];
    const profile = join(lab.home, 'profile.json');
    await writeFile(profile, JSON.stringify({ defaultAction: 'SCMP_ACT_ALLOW', syscalls }));
    const mounts = [{ hostPath: profile, containerPath: '/var/lib/kubelet/seccomp/own/no-folders.json' }];
    const config = join(lab.home, 'lab.yaml');
    await writeFile(config, JSON.stringify({ nodes: [{ count: 2, mounts }] }));
    const shape = '--driver docker --etcd 1 --apiservers 1 --timings kubernetes --wait 10m';
    await lab.ok(['up', '--config', config, ...shape.split(' ')], { timeoutMs: 1_800_000 });
    await runPod('mirror', { nodeName: 'node-1' }, { command: ['node', '-e', SERVE] });
    await run('expose pod mirror --port=80 --target-port=8080 --type=LoadBalancer');
  });
  after(async () => {
    await lab.remove();
    await stopEngine();
  });

  test("a pod's resolv.conf has only its three settings", async () => {
    assert.match(
      await run('exec mirror -- cat /etc/resolv.conf'),
      /^search default\.svc\.cluster\.local .*\nnameserver 10\.96\.0\.10\noptions ndots:5\n$/,
    );
  });

  test("a node's packet rules name the Service, and the node reaches its cluster IP", async () => {
    await shows(() => onNode('node-2', 'nft list ruleset'), /default\/mirror/);
    const clusterIp = await field('service/mirror', '.spec.clusterIP');
    await shows(() => get('node-2', clusterIp), / 200$/);
  });

  test('with the Local policy, only the node with the pod passes the health check, and it keeps the source', async () => {
    await run('patch service mirror -p {"spec":{"externalTrafficPolicy":"Local"}}');
    const health = `localhost:${await field('service/mirror', '.spec.healthCheckNodePort')}/healthz`;
    await shows(() => get('node-1', health), / 200$/);
    await shows(() => get('node-2', health), / 503$/);
    const addressOf = (node: string) => field(`node/${node}`, '.status.addresses[0].address');
    const url = `${await addressOf('node-1')}:${await field('service/mirror', '.spec.ports[0].nodePort')}`;
    assert.equal(await get('node-2', url), `${await addressOf('node-2')} 200`);
  });

  test('the metrics API has the usage of the scheduler and of a static pod', async () => {
    const spec = { containers: [{ name: 'main', image: TOOLBOX, command: ['sleep', '3600'] }] };
    const manifest = JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'fixed' }, spec });
    const folder = '/etc/kubernetes/manifests';
    await onNode('node-1', `mkdir -p ${folder} && echo '${manifest}' > ${folder}/fixed.json`);
    await shows(() => run('top pod fixed-node-1'), /^fixed-node-1 +\d+m/m);
    await shows(() => run('top pod -n kube-system kube-scheduler-1'), /^kube-scheduler-1 +\d+m +[1-9]\d*Mi/m);
  });

  test("a node's debugging pod has the node's name and files", async () => {
    await onNode('node-2', 'echo clue > /var/log/clue');
    const script = 'hostname; cat /host/var/log/clue';
    const created = await run(`debug node/node-2 --image=${TOOLBOX} --profile=general -- sh -c`, script);
    await shows(() => run(`logs ${/node-debugger-\S+/.exec(created)?.[0]}`), /^node-2\nclue\n$/);
  });

  test("a volume from minikube's provisioner follows its pod to another node after a drain", async () => {
    const metadata = { name: 'quick' };
    const provisioner = 'k8s.io/minikube-hostpath';
    await create({ apiVersion: 'storage.k8s.io/v1', kind: 'StorageClass', metadata, provisioner });
    const resources = { requests: { storage: '1Mi' } };
    const spec = { storageClassName: 'quick', accessModes: ['ReadWriteOnce'], resources };
    await create({ apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata, spec });
    const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'quick' } }];
    const start = () =>
      runPod(
        'keeper',
        { volumes, terminationGracePeriodSeconds: 1 },
        { volumeMounts: [{ name: 'data', mountPath: '/data' }] },
      );
    await start();
    await run('exec keeper -- sh -c', 'echo kept > /data/note');
    const node = await field('pod/keeper', '.spec.nodeName');
    await run(`drain ${node} --force --ignore-daemonsets --pod-selector=app=keeper`);
    await start();
    assert.notEqual(await field('pod/keeper', '.spec.nodeName'), node);
    assert.equal(await run('exec keeper -- cat /data/note'), 'kept\n');
    await run(`uncordon ${node}`);
  });

  test('a seccomp profile that is mounted into the kubelet folder applies to a pod', async () => {
    const seccompProfile = { type: 'Localhost', localhostProfile: 'own/no-folders.json' };
    await runPod('confined', { securityContext: { seccompProfile } }, {});
    assert.match((await lab.kubectl(['exec', 'confined', '--', 'mkdir', '/new'])).stderr, /not permitted/);
  });
});
