import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import type { KubeObject } from '@kubelab/api';
import { provideCertificates } from './certificates.ts';
import { callbacksOf, commandLine, findOperator } from './operator-spec.ts';
import { readManifests } from './read.ts';
import { buildRoot, neededPaths } from './root-folder.ts';

function scratch(t: TestContext): string {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), 'manifests-')));
  t.after(() => rmSync(folder, { recursive: true }));
  return folder;
}

const object = (apiVersion: string, kind: string, name: string, rest: object = {}) =>
  ({ apiVersion, kind, ...rest, metadata: { ...(rest as KubeObject).metadata, name } }) as KubeObject;
const deployment = (name: string, spec: object) =>
  object('apps/v1', 'Deployment', name, {
    spec: { template: { metadata: { labels: { app: name } }, spec } },
  });
const configMap = (name: string) => `apiVersion: v1\nkind: ConfigMap\nmetadata: {name: ${name}}\n`;

test('manifests are read from folders and stdin, including files with a BOM, CRLF or CR', async (t) => {
  const folder = scratch(t);
  writeFileSync(
    join(folder, 'a.yaml'),
    `\uFEFF---\n${configMap('a')}--- # next\n${configMap('b')}---\n`.replaceAll('\n', '\r\n'),
  );
  writeFileSync(join(folder, 'b.yml'), configMap('c'));
  writeFileSync(
    join(folder, 'c.json'),
    JSON.stringify({ kind: 'List', items: [object('v1', 'Secret', 'd')] }),
  );
  writeFileSync(join(folder, 'd.yaml'), '# Everything in this file is turned off.\n');
  writeFileSync(join(folder, 'd2.yaml'), `${configMap('d2')}---\n${configMap('d3')}`.replaceAll('\n', '\r'));
  writeFileSync(join(folder, 'README.md'), 'not: [yaml');
  const objects = await readManifests([folder, '-'], `${configMap('e')}mode: 0644\nday: 2024-01-02\n`);
  assert.deepEqual(
    objects.map(({ metadata }) => metadata.name),
    ['a', 'b', 'c', 'd', 'd2', 'd3', 'e'],
  );
  assert.partialDeepStrictEqual(objects.at(-1), { mode: 420, day: '2024-01-02' });
});

test('an error names the file and the document', async (t) => {
  const folder = scratch(t);
  await assert.rejects(readManifests([folder]), /it has no objects/);
  await assert.rejects(readManifests([join(folder, 'none')]), /no such file or folder/);
  writeFileSync(join(folder, 'values.yaml'), `${configMap('a')}---\nreplicas: 1\n`);
  await assert.rejects(
    readManifests([folder]),
    /values\.yaml: document 2: apiVersion, kind or metadata\.name is missing/,
  );
});

test("the operator's container is found by the name of the local executable, or selected with --deployment", () => {
  const objects = [
    deployment('main', { containers: [{ name: 'kube-rbac-proxy' }, { name: 'c', command: ['/manager'] }] }),
    deployment('hooks', {
      serviceAccountName: 'hooks',
      containers: [{ name: 'c', image: 'example.com/webhook:v1' }],
    }),
    object('rbac.authorization.k8s.io/v1', 'ClusterRoleBinding', 'b', {
      subjects: [{ kind: 'ServiceAccount', name: 'hooks', namespace: 'ops' }],
    }),
  ];
  const found = (wanted: string | undefined, program: string) => {
    const { workload, container, namespace } = findOperator(objects, wanted, program);
    return `${namespace}/${workload.metadata.name}/${container}`;
  };
  assert.equal(found(undefined, './bin/manager'), 'default/main/c');
  assert.equal(found(undefined, 'webhook'), 'ops/hooks/c');
  assert.equal(found('main', 'go'), 'default/main/c');
  assert.throws(() => found(undefined, 'go'), /cannot tell which container/);
  assert.throws(() => found('other', 'go'), /no Deployment "other"/);
  assert.throws(() => findOperator([], undefined, 'go'), /have no Deployment$/);
});

test("the local command replaces the container's executable, and its flags come last so that they take precedence", () => {
  const cases = [
    ['./op --v=4', '/manager run --elect', '--v=2', './op run --elect --v=2 --v=4'],
    ['python op.py', 'python /app/main.py --all', '--v=2', 'python op.py --all --v=2'],
    ['go run ./cmd --v=4', '/manager', '--v=2', 'go run ./cmd --v=2 --v=4'],
    ['./op run', '/manager', 'run --v=2', './op run --v=2'],
    ['./op', '/bin/sh -c', '/manager', './op'],
  ] as const;
  for (const [local, command, args, wanted] of cases)
    assert.equal(
      commandLine(local.split(' '), { command: command.split(' '), args: args.split(' ') }).join(' '),
      wanted,
    );
});

test('crashtest issues the webhook certificates itself, unless the manifests include their Secret', async () => {
  const provide = async (annotations: object, ...others: KubeObject[]) => {
    const volumes = [{ name: 'cert', secret: { secretName: 'serving' } }];
    const webhooks = [{ clientConfig: { service: { name: 'hooks' }, caBundle: 'Cg==' } }];
    const hooks = object('admissionregistration.k8s.io/v1', 'ValidatingWebhookConfiguration', 'v', {
      metadata: { annotations },
      webhooks,
    });
    const service = object('v1', 'Service', 'hooks', { spec: { selector: { app: 'op' } } });
    const objects = [deployment('op', { containers: [{ name: 'c' }], volumes }), service, hooks, ...others];
    const { secrets } = await provideCertificates(objects, findOperator(objects, undefined, 'op'));
    const parsed = (text = '') => new X509Certificate(Buffer.from(text, 'base64'));
    return secrets.map(({ metadata, data }) => {
      assert.ok(parsed(data?.['tls.crt']).verify(parsed(callbacksOf(hooks)[0]?.caBundle).publicKey));
      return `${metadata.name} ${parsed(data?.['tls.crt']).subjectAltName}`;
    });
  };
  const certificate = object('cert-manager.io/v1', 'Certificate', 'c', {
    spec: { secretName: 'serving', dnsNames: ['own.example'] },
  });
  assert.deepEqual(await provide({ 'cert-manager.io/inject-ca-from': 'default/c' }, certificate), [
    'serving DNS:own.example',
  ]);
  assert.deepEqual(await provide({}), ['serving DNS:hooks.default.svc, DNS:hooks.default.svc.cluster.local']);
  assert.deepEqual(await provide({}, object('v1', 'Secret', 'serving')), []);
});

test("mount points for volumes are created in the sandbox's root or in an outer volume, never on the host", {
  skip: process.platform !== 'linux' && 'needs Linux',
}, (t) => {
  const folder = scratch(t);
  const [root, outer, inner, project] = [
    join(folder, 'root'),
    join(folder, 'outer'),
    join(folder, 'inner'),
    join(folder, 'my project'),
  ];
  for (const path of [root, outer, inner, project]) mkdirSync(path);
  const volumes = [
    { source: inner, target: '/etc/kubelab-test/inner', isReadOnly: true },
    { source: outer, target: '/etc/kubelab-test' },
    { source: inner, target: '/var/run/secrets/kubelab-test' },
    { source: inner, target: join(project, 'data') },
  ];
  const lines = buildRoot(root, volumes, [project]).split('\n');
  const indexOf = (start: string) => lines.findIndex((line) => line.startsWith(start));
  assert.ok(
    indexOf(`${outer} ${root}/etc/kubelab-test none rbind 0`) <
      indexOf(`${inner} ${root}/etc/kubelab-test/inner none rbind,ro`),
  );
  assert.notEqual(indexOf(`/etc/passwd ${root}/etc/passwd none rbind,ro`), -1);
  assert.notEqual(indexOf(`${inner} ${root}${folder}/my\\040project/data `), -1);
  assert.deepEqual([indexOf('/tmp '), indexOf('/run '), indexOf('/etc ')], [-1, -1, -1]);
  assert.deepEqual(readdirSync(outer), ['inner']);
  assert.deepEqual(
    volumes.filter(({ target }) => existsSync(target)),
    [],
  );
});

test('if PATH includes /tmp/venv/bin, the sandbox exposes /tmp/venv but not all of /tmp', () => {
  const paths = neededPaths({ words: ['python'], env: { PATH: '/tmp/venv/bin:/usr/bin' } });
  assert.ok(paths.includes('/tmp/venv') && !paths.includes('/tmp'), paths.join(' '));
});

test("a CRD's conversion webhook is ignored unless the CRD has several versions", () => {
  const conversion = { strategy: 'Webhook', webhook: { clientConfig: { service: { name: 'webhook' } } } };
  const countWith = (...names: string[]) => {
    const spec = { conversion, versions: names.map((name) => ({ name })) };
    const crd = object('apiextensions.k8s.io/v1', 'CustomResourceDefinition', 'pairs.example.com', { spec });
    return callbacksOf(crd).length;
  };
  assert.deepEqual([countWith('v1'), countWith('v1', 'v2')], [0, 1]);
});
