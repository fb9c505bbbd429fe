import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { execute, must, type Outcome, ROOT, TestLab } from '../support/lab.ts';
import { expectWarnings, FAILING_PODS } from '../support/logged-errors.ts';
import { assertWhyIsSilent } from '../support/why.ts';

// A hook fails on purpose, and the charts' pods crash until their dependencies are ready.
expectWarnings(FAILING_PODS);

/** Takes a release through its life cycle with the real Helm, on a lab without containers. */

const helmPath = [
  join(ROOT, '.cache/helm/bin/helm'),
  ...(process.env.PATH ?? '').split(':').map((f) => join(f, 'helm')),
].find(existsSync);

/** A chart with a custom resource, hooks, a test, and a value that it reads from the cluster. */
const CHART: Readonly<Record<string, string>> = {
  'Chart.yaml': `
apiVersion: v2
name: greeter
version: 1.0.0
kubeVersion: ">=1.30.0-0"
`,
  'values.yaml': `
replicas: 1
hookExitCode: 0
`,
  'crds/greetings.yaml': `
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: greetings.charts.example.com}
spec:
  group: charts.example.com
  scope: Namespaced
  names: {plural: greetings, singular: greeting, kind: Greeting}
  versions:
  - name: v1
    served: true
    storage: true
    schema:
      openAPIV3Schema:
        type: object
        properties:
          spec: {type: object, properties: {word: {type: string}}}
`,
  'templates/greeting.yaml': `
apiVersion: charts.example.com/v1
kind: Greeting
metadata: {name: {{ .Release.Name }}}
spec: {word: Hello}
`,
  'templates/config.yaml': `
apiVersion: v1
kind: ConfigMap
metadata: {name: {{ .Release.Name }}}
data:
  namespace: {{ with lookup "v1" "Namespace" "" .Release.Namespace }}{{ .metadata.uid }}{{ else }}not yet{{ end }}
  deployments: {{ .Capabilities.APIVersions.Has "apps/v1/Deployment" | quote }}
`,
  'templates/app.yaml': `
apiVersion: apps/v1
kind: Deployment
metadata: {name: {{ .Release.Name }}}
spec:
  replicas: {{ .Values.replicas }}
  selector: {matchLabels: {app: {{ .Release.Name }}}}
  template:
    metadata: {labels: {app: {{ .Release.Name }}}}
    spec: {containers: [{name: app, image: greeter}]}
---
apiVersion: v1
kind: Service
metadata: {name: {{ .Release.Name }}}
spec:
  selector: {app: {{ .Release.Name }}}
  ports: [{port: 80}]
`,
  'templates/hook.yaml': `
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .Release.Name }}-migrate
  annotations:
    helm.sh/hook: post-install,post-upgrade
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  backoffLimit: 0
  template:
    metadata: {annotations: {hollow.kubelab.dev/exit-code: {{ .Values.hookExitCode | quote }}}}
    spec: {restartPolicy: Never, containers: [{name: migrate, image: greeter}]}
`,
  'templates/tests/answers.yaml': `
apiVersion: v1
kind: Pod
metadata: {name: {{ .Release.Name }}-answers, annotations: {helm.sh/hook: test}}
spec: {restartPolicy: Never, containers: [{name: test, image: greeter}]}
`,
};

interface Revision {
  readonly revision: number;
  readonly status: string;
}

suite('charts', { timeout: 900_000, skip: helmPath === undefined && 'helm is not installed' }, () => {
  const lab = new TestLab('charts');
  const chart = join(lab.home, 'greeter');

  before(async () => {
    for (const [name, text] of Object.entries(CHART)) {
      await mkdir(dirname(join(chart, name)), { recursive: true });
      await writeFile(join(chart, name), text.trimStart());
    }
    await lab.ok(['up', '--driver', 'hollow', '--etcd', '1', '--apiservers', '1', '--nodes', '1']);
  });
  after(() => lab.remove());

  const helm = (...words: string[]): Promise<Outcome> =>
    execute(helmPath ?? 'helm', [...words, '--namespace', 'greetings'], {
      env: { KUBECONFIG: lab.kubeconfig, HOME: lab.home },
      timeoutMs: 300_000,
    });
  const helmOk = async (...words: string[]): Promise<string> =>
    must(`helm ${words.join(' ')}`, await helm(...words));
  const get = (...words: string[]): Promise<string> => lab.kubectlOk(['get', '-n', 'greetings', ...words]);
  const replicas = () => get('deployment', 'hi', '-o', 'jsonpath={.spec.replicas} {.status.readyReplicas}');
  const waiting = ['--wait', '--timeout', '3m'];

  test('helm install, upgrade and test succeed, with ready workloads and a completed hook Job', async () => {
    await helmOk('install', 'hi', chart, '--create-namespace', ...waiting);
    assert.equal(await replicas(), '1 1');
    assert.equal(await get('job', 'hi-migrate', '-o', 'jsonpath={.status.succeeded}'), '1');
    assert.equal(await get('greeting', 'hi', '-o', 'jsonpath={.spec.word}'), 'Hello');
    const uid = await lab.kubectlOk(['get', 'namespace', 'greetings', '-o', 'jsonpath={.metadata.uid}']);
    await helmOk('upgrade', 'hi', chart, '--set', 'replicas=2', ...waiting);
    assert.equal(await replicas(), '2 2');
    assert.equal(
      await get('configmap', 'hi', '-o', 'jsonpath={.data.namespace} {.data.deployments}'),
      `${uid} true`,
    );
    assert.match(await helmOk('test', 'hi'), /Phase:\s+Succeeded/);
    await assertWhyIsSilent(lab, 'greetings');
  });

  test('an upgrade whose hook fails is rolled back', async () => {
    const values = ['--set', 'replicas=3,hookExitCode=1'];
    const failed = await helm('upgrade', 'hi', chart, ...values, '--rollback-on-failure', ...waiting);
    assert.notEqual(failed.code, 0);
    assert.equal(await replicas(), '2 2');
    const history = JSON.parse(await helmOk('history', 'hi', '-o', 'json')) as Revision[];
    assert.deepEqual(
      history.map(({ revision, status }) => `${revision} ${status}`),
      ['1 superseded', '2 superseded', '3 failed', '4 deployed'],
    );
  });

  test('a release is rolled back to its first revision, and then uninstalled', async () => {
    await helmOk('rollback', 'hi', '1', ...waiting);
    assert.equal(await replicas(), '1 1');
    await helmOk('uninstall', 'hi', ...waiting);
    assert.equal(
      await get(
        'deployments,services,configmaps,greetings',
        '-l',
        'app.kubernetes.io/managed-by=Helm',
        '-o',
        'name',
      ),
      '',
    );
    assert.equal(await get('deployment,service', '-o', 'name'), '');
    assert.match(await lab.kubectlOk(['get', 'crd', '-o', 'name']), /greetings\.charts\.example\.com/);
  });
});
