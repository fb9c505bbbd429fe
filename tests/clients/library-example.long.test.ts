import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { CustomResourceDefinition } from '@kubelab/api';
import { createClient, loadKubeconfig } from '@kubelab/client';
import { realClock, realRandom, silentLogger } from '@kubelab/component-base';
import { attachLab, createLab } from '../../packages/cli/src/library/index.ts';
import { execute, installedKubectls, must, ownName, ROOT } from '../support/lab.ts';
import { definitionOf } from '../support/saved-lab.ts';

/** Runs the manual's example of operator tests verbatim, in a project with the files that it refers to. */
const OPERATOR = `
import { AppsV1Api, CustomObjectsApi, KubeConfig, makeInformer } from '@kubernetes/client-node';
export async function startOperator(kubeconfig) {
  const config = new KubeConfig();
  config.loadFromFile(kubeconfig);
  const kind = { group: 'stable.example.com', version: 'v1', namespace: 'default', plural: 'websites' };
  const [custom, apps] = [CustomObjectsApi, AppsV1Api].map((api) => config.makeApiClient(api));
  const informer = makeInformer(config, '/apis/stable.example.com/v1/namespaces/default/websites', () => custom.listNamespacedCustomObject(kind));
  informer.on('add', async ({ apiVersion, kind: owner, metadata: { name, uid }, spec: { replicas } }) => {
    const template = { metadata: { labels: { name } }, spec: { containers: [{ name, image: 'web' }] } };
    const metadata = { name, ownerReferences: [{ apiVersion, kind: owner, name, uid }] };
    const spec = { replicas, selector: { matchLabels: { name } }, template };
    await apps.createNamespacedDeployment({ namespace: 'default', body: { metadata, spec } });
    await custom.patchNamespacedCustomObject({ ...kind, name, body: [{ op: 'add', path: '/metadata/labels', value: { served: 'yes' } }] });
  });
  informer.on('error', () => undefined);
  await informer.start();
  return informer;
}`;

test('the operator tests from the manual pass, and a recording is saved only when a test fails', {
  timeout: 600_000,
  skip: installedKubectls([]).size === 0 && 'no kubectl is installed',
}, async (t) => {
  const project = await mkdtemp(join(tmpdir(), 'kubelab-example-'));
  t.after(() => rm(project, { recursive: true, force: true }));
  const manual = await readFile(join(ROOT, 'docs/library.md'), 'utf8');
  const example = /^## Testing an operator$[^]*?^```js\n([^]*?)^```$/m.exec(manual)?.[1];
  assert.ok(example !== undefined, 'the manual has no such example');
  const website = {
    apiVersion: 'stable.example.com/v1',
    kind: 'Website',
    metadata: { name: 'shop' },
    spec: { replicas: 2 },
  };
  const files = {
    'package.json': '{"type": "module"}',
    'node_modules/kubelab/package.json': '{"type": "module", "exports": "./index.js"}',
    'node_modules/kubelab/index.js': `export * from ${JSON.stringify(join(ROOT, 'packages/cli/src/library/index.ts'))};`,
    'crd.yaml': JSON.stringify({
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      ...definitionOf('Website'),
    }),
    'shop.yaml': JSON.stringify(website),
    'operator.js': OPERATOR,
    'good.js': example,
    'bad.js': `${example}\ntest('the operator has a fault', () => assert.fail());`,
  };
  await mkdir(join(project, 'node_modules/kubelab'), { recursive: true });
  await symlink(join(ROOT, 'node_modules/@kubernetes'), join(project, 'node_modules/@kubernetes'));
  for (const [name, text] of Object.entries(files)) await writeFile(join(project, name), text);
  const run = (...words: string[]) =>
    execute(
      'env',
      [`--chdir=${project}`, '--unset=NODE_TEST_CONTEXT', process.execPath, '--test', ...words],
      { timeoutMs: 280_000 },
    );

  assert.match(must('the example', await run('good.js')), /pass 2\n/);
  assert.ok(!existsSync(join(project, 'run.html')));
  assert.equal((await run('--test-name-pattern=has a fault', 'bad.js')).code, 1);
  assert.match(await readFile(join(project, 'run.html'), 'utf8'), /^<!doctype html>/i);
});

test('an attached lab shares its saves and CRDs with its owner', { timeout: 300_000 }, async () => {
  const crd = {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    ...definitionOf('Website'),
  };
  await using owner = await createLab({ light: true, crds: [crd] });
  const lab = await attachLab(JSON.parse(JSON.stringify(owner.handle)) as typeof owner.handle);
  const stateOf = async () =>
    (await owner.status()).members.find(({ name }) => name === 'scheduler-1')?.state;

  await lab.reset();
  const config = await loadKubeconfig(lab.kubeconfig, { userAgent: 'test' });
  const client = createClient(config, { clock: realClock, random: realRandom, log: silentLogger });
  await client.get(CustomResourceDefinition, crd.metadata).finally(() => client.close());

  await lab.stop('scheduler-1');
  assert.equal(await stateOf(), 'down');
  await lab.start('scheduler-1');
  assert.equal(await stateOf(), 'running');
  await assert.rejects(attachLab({ ...owner.handle, name: 'other' }), /other/);
});

test('createLab removes the lab if its signal aborts the start, or a CRD is missing', {
  timeout: 300_000,
}, async (t) => {
  const home = await mkdtemp(join(tmpdir(), 'kubelab-aborted-'));
  t.after(() => rm(home, { recursive: true, force: true }));
  const aborter = new AbortController();
  const onOutput = (line: string) => void (/Waiting for/.test(line) && aborter.abort(new Error('too slow')));
  const options = { light: true, home, name: ownName('aborted') };

  await assert.rejects(createLab({ ...options, onOutput, signal: aborter.signal }), /^Error: too slow$/);
  assert.ok(!(await readdir(home)).includes(options.name));
  await assert.rejects(createLab({ ...options, crds: ['missing.yaml'] }), /missing\.yaml: no such file/);
  assert.ok(!(await readdir(home)).includes(options.name));
});
