/** Tests the steps of kubernetes.io's administration tasks that depend on several components at once. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { findProgram } from '@kubelab/lab/processes';
import { parse, stringify } from 'yaml';
import { execute, installedKubectls, must, TestLab } from '../support/lab.ts';
import { expectWarnings, FAILING_PODS } from '../support/logged-errors.ts';

// A pod with a forbidden sysctl cannot start.
expectWarnings(FAILING_PODS);

const kubectl = [...installedKubectls(['1.33']).values()].at(-1);
const [etcdctl, openssl] = await Promise.all([findProgram('etcdctl'), findProgram('openssl')]);
const WORKER = 'node-2';
const WAIT_MS = 180_000;

function unavailable(): string | false {
  if (process.getuid?.() !== 0) return 'nodes in namespaces need root';
  return kubectl === undefined && 'no kubectl is installed';
}

const podSpec = (spec: object = {}, container: object = {}) => ({
  terminationGracePeriodSeconds: 0,
  containers: [
    { name: 'main', image: 'localhost/kubelab-toolbox:1', command: ['sleep', '3600'], ...container },
  ],
  ...spec,
});
const pod = (name: string, spec?: object, container?: object) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, labels: { app: name } },
  spec: podSpec(spec, container),
});

suite('administration tasks', { skip: unavailable(), timeout: 1_500_000 }, () => {
  const lab = new TestLab('administration');
  lab.kubectlPath = kubectl ?? '';
  const dropIns = join(lab.home, 'drop-ins');
  before(async () => {
    await mkdir(dropIns);
    const settings = { kind: 'KubeletConfiguration', allowedUnsafeSysctls: ['kernel.msg*'] };
    await writeFile(join(dropIns, '50-sysctls.conf'), stringify(settings));
    const config = join(lab.home, 'lab.yaml');
    await writeFile(
      config,
      stringify({
        nodes: [
          {
            mounts: [{ hostPath: dropIns, containerPath: '/mnt/drop-ins' }],
            kubeletExtraArgs: { 'config-dir': '/mnt/drop-ins' },
          },
        ],
      }),
    );
    const shape = '--driver netns --control-plane pods --etcd 1 --apiservers 1 --timings kubernetes';
    await lab.ok(['up', '--config', config, ...shape.split(' ')], { timeoutMs: 600_000 });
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
  const patch = (what: string, change: object) => run(`patch ${what} -p`, JSON.stringify(change));
  const until = (what: string, check: () => Promise<boolean>) => eventually(what, check, WAIT_MS, 2000);

  test('a drop-in file of the kubelet allows an unsafe sysctl, and others stay forbidden', async () => {
    const setting = (name: string) => ({ securityContext: { sysctls: [{ name, value: '4321' }] } });
    await create(pod('allowed', setting('kernel.msgmnb')), pod('forbidden', setting('net.core.somaxconn')));
    await waitFor('pod/allowed');
    assert.equal(await run('exec allowed -- cat /proc/sys/kernel/msgmnb'), '4321\n');
    await waitFor('pod/forbidden', 'jsonpath={.status.reason}=SysctlForbidden');
  });

  test('an extended resource that is patched into a node becomes allocatable, and can be removed', async () => {
    const path = '/status/capacity/lab.test~1widget';
    const change = (operation: object) =>
      patch(`node ${WORKER} --subresource=status --type=json`, [operation]);
    await change({ op: 'add', path, value: '1' });
    await create(pod('widget', {}, { resources: { limits: { 'lab.test/widget': '1' } } }));
    await waitFor('pod/widget');
    await run('delete pod widget');
    await change({ op: 'remove', path });
    await until(
      'the node has no widgets',
      async () => !(await run(`describe node ${WORKER}`)).includes('lab.test/widget'),
    );
  });

  test('a retained volume is bound again as ReadWriteOncePod, keeps its data and admits one pod', async () => {
    const claim = (mode: string, volumeName?: string) => ({
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { name: 'notes' },
      spec: { accessModes: [mode], volumeName, resources: { requests: { storage: '1Mi' } } },
    });
    const writer = (name: string) =>
      pod(
        name,
        { volumes: [{ name: 'notes', persistentVolumeClaim: { claimName: 'notes' } }] },
        { volumeMounts: [{ name: 'notes', mountPath: '/notes' }] },
      );
    await create(claim('ReadWriteOnce'), writer('before'));
    await waitFor('pod/before');
    await run('exec before -- touch /notes/kept');
    const volume = await run('get pvc notes -o jsonpath={.spec.volumeName}');
    await patch(`pv ${volume}`, { spec: { persistentVolumeReclaimPolicy: 'Retain' } });
    await run('delete pod/before pvc/notes');
    await patch(`pv ${volume}`, { spec: { claimRef: { uid: '' }, accessModes: ['ReadWriteOncePod'] } });
    await create(claim('ReadWriteOncePod', volume), writer('first'));
    await waitFor('pod/first');
    assert.equal(await run('exec first -- ls /notes'), 'kept\n');
    await create(writer('second'));
    await waitFor('pod/second', 'condition=PodScheduled=False');
    assert.match(await run('get pod second -o jsonpath={.status.conditions[*].message}'), /ReadWriteOncePod/);
  });

  test('a NetworkPolicy blocks a client of a Service until the client has the right label', async () => {
    await create(pod('server', {}, { command: ['httpd', '-f', '-p', '8080', '-h', '/etc'] }), pod('client'));
    await run('expose pod server --port=8080');
    await waitFor('pod/server pod/client');
    const connects = async () =>
      (await lab.kubectl('exec client -- timeout 5 wget -qO- server:8080/hostname'.split(' '))).code === 0;
    await until('the client connects', connects);
    await create({
      apiVersion: 'networking.k8s.io/v1',
      kind: 'NetworkPolicy',
      metadata: { name: 'invited' },
      spec: {
        podSelector: { matchLabels: { app: 'server' } },
        ingress: [{ from: [{ podSelector: { matchLabels: { invited: 'yes' } } }] }],
      },
    });
    await until('the client is blocked', async () => !(await connects()));
    await run('label pod client invited=yes');
    await until('the client connects again', connects);
  });

  test('an approved signing request gives a user a certificate, to which RBAC applies', {
    skip: openssl === undefined && 'openssl is not installed',
  }, async () => {
    const [key, certificate] = [join(lab.home, 'reader.key'), join(lab.home, 'reader.crt')];
    const words = [...'req -new -newkey rsa:2048 -nodes -subj /CN=reader/O=readers -keyout'.split(' '), key];
    const request = btoa(must('openssl', await execute('openssl', words)));
    await create({
      apiVersion: 'certificates.k8s.io/v1',
      kind: 'CertificateSigningRequest',
      metadata: { name: 'reader' },
      spec: { request, signerName: 'kubernetes.io/kube-apiserver-client', usages: ['client auth'] },
    });
    await run('certificate approve reader');
    await waitFor('csr/reader', 'jsonpath={.status.certificate}');
    await writeFile(certificate, atob(await run('get csr reader -o jsonpath={.status.certificate}')));
    await run('config set-credentials reader', `--client-key=${key}`, `--client-certificate=${certificate}`);
    await assert.rejects(run('--user=reader get pods'), /User "reader" cannot list/);
    await run('create rolebinding readers --clusterrole=view --group=readers');
    await run('--user=reader get pods');
  });

  test('a drain waits for a disruption budget, and the pod returns after uncordon', async () => {
    await run('delete pods --all');
    const { metadata, spec } = pod('guarded');
    await create({
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata,
      spec: {
        selector: { matchLabels: metadata.labels },
        template: { metadata: { labels: metadata.labels }, spec },
      },
    });
    await run('create pdb guarded --selector=app=guarded --min-available=1');
    await waitFor('pdb/guarded', 'jsonpath={.status.currentHealthy}=1');
    await assert.rejects(run(`drain ${WORKER} --ignore-daemonsets --timeout=8s`), /disruption budget/);
    await run('delete pdb guarded');
    await run(`drain ${WORKER} --ignore-daemonsets`);
    await waitFor('deployment/guarded', 'condition=Available=False');
    await run(`uncordon ${WORKER}`);
    await waitFor('deployment/guarded', 'condition=Available');
  });

  test("after an edit of the API server's manifest, replacing a Secret encrypts it in etcd", {
    skip: etcdctl === undefined && 'etcdctl is not installed',
  }, async () => {
    const onNode = (script: string, input = '') =>
      lab.ok(['shell', 'node-1', '--', 'sh', '-ec', `cd /etc/kubernetes; ${script}`], { input });
    await lab.ok(['cp', etcdctl ?? '', 'node-1:/usr/local/bin/etcdctl']);
    const stored = () =>
      onNode(
        'cd pki/etcd; etcdctl --cacert ca.crt --cert server.crt --key server.key --endpoints https://127.0.0.1:2379 get /registry/secrets/default/pin --print-value-only',
      );
    await run('create secret generic pin --from-literal=pin=2468');
    assert.ok((await stored()).includes(btoa('2468')));

    const keys = [{ name: 'first', secret: randomBytes(32).toString('base64') }];
    const resources = [{ resources: ['secrets'], providers: [{ aescbc: { keys } }, { identity: {} }] }];
    const config = { apiVersion: 'apiserver.config.k8s.io/v1', kind: 'EncryptionConfiguration', resources };
    await onNode('mkdir keys; cat >keys/config.yaml', stringify(config));
    const manifest = parse(await onNode('cat manifests/kube-apiserver.yaml')) as {
      spec: { volumes: object[]; containers: [{ command: string[]; volumeMounts: object[] }] };
    };
    const [container] = manifest.spec.containers;
    container.command.push('--encryption-provider-config=/keys/config.yaml');
    container.volumeMounts.push({ name: 'keys', mountPath: '/keys' });
    manifest.spec.volumes.push({ name: 'keys', hostPath: { path: '/etc/kubernetes/keys' } });
    await onNode('cat >edited; mv edited manifests/kube-apiserver.yaml', stringify(manifest));
    await until('the API server has restarted', async () =>
      (await lab.kubectl(['get', '--raw', '/flagz'])).stdout.includes('/keys/config.yaml'),
    );

    await lab.kubectlOk(['replace', '-f', '-'], { input: await run('get secret pin -o json') });
    assert.match(await stored(), /^k8s:enc:aescbc:v1:first:/);
    assert.equal(await run('get secret pin -o jsonpath={.data.pin}'), btoa('2468'));
  });
});
