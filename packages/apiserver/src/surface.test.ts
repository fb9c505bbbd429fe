import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { qualifiedResource } from '@kubelab/api';
import { resources, type ServedResource } from '@kubelab/api/server';
import { type Answer, Harness } from './testing/harness.ts';
import { SAMPLES } from './testing/samples.ts';

let api: Harness;
before(async () => {
  api = await Harness.start({ flags: { 'service-node-port-range': '30000-30100' } });
  await api.namespace('surface');
  await api.make('/api/v1/namespaces/surface/pods', { metadata: { name: 'victim' }, ...SAMPLES['pods'] });
});
after(() => api.stop());

/** Object names for the kinds whose names must have a specific form. */
const NAMES: Readonly<Record<string, string>> = {
  'ipaddresses.networking.k8s.io': '10.96.0.77',
  'customresourcedefinitions.apiextensions.k8s.io': 'samples.example.com',
  'apiservices.apiregistration.k8s.io': 'v1.g.example.com',
};
const TABLE = 'application/json;as=Table;v=v1;g=meta.k8s.io';

function collectionOf(resource: ServedResource): string {
  const base = resource.group === '' ? '/api/v1' : `/apis/${resource.apiVersion}`;
  return `${base}/${resource.namespaced ? 'namespaces/surface/' : ''}${resource.resource}`;
}

function expect(answer: Answer, line: string, ...codes: number[]): Answer {
  assert.ok(codes.includes(answer.code), `${line}: ${answer.code} ${answer.text.slice(0, 400)}`);
  return answer;
}

/** Polls the object until the server's own controllers have stopped updating it, and returns it. */
async function settled(path: string): Promise<Answer['json']> {
  for (;;) {
    const { json } = await api.ask(`GET ${path}`);
    await new Promise((resolve) => setTimeout(resolve, 5));
    if ((await api.ask(`GET ${path}`)).json.metadata.resourceVersion === json.metadata.resourceVersion)
      return json;
  }
}

for (const resource of resources.filter(({ verbs }) => verbs.includes('create') && verbs.includes('get'))) {
  const kind = qualifiedResource(resource);
  const sample = SAMPLES[kind];
  if (sample === undefined) continue;
  test(`every verb and subresource in discovery works: ${kind} ${resource.version}`, async () => {
    const collection = collectionOf(resource);
    const name = NAMES[kind] ?? 'sample';
    const one = `${collection}/${name}`;
    const ask = async (line: string, asked: Parameters<Harness['ask']>[1], ...codes: number[]) =>
      expect(await api.ask(line, asked), line, ...codes);
    const body = { apiVersion: resource.apiVersion, kind: resource.kind, metadata: { name }, ...sample };

    await ask(`POST ${collection}?dryRun=All&fieldValidation=Strict`, { body }, 201);
    await ask(`GET ${one}`, {}, 404);
    await ask(`POST ${collection}?fieldValidation=Strict`, { body }, 201);
    const stored = await settled(one);
    for (const line of [`GET ${one}`, `GET ${collection}`]) {
      const table = (await ask(line, { headers: { accept: TABLE } }, 200)).json;
      assert.equal(table.rows[0].cells.length, table.columnDefinitions.length);
    }
    assert.equal(
      (await ask(`GET ${collection}?fieldSelector=metadata.name=${name}`, {}, 200)).json.items.length,
      1,
    );
    await ask(`PUT ${one}?dryRun=All`, { body: stored }, 200);
    const unchanged = (await ask(`PUT ${one}`, { body: stored }, 200)).json;
    assert.equal(
      unchanged.metadata.resourceVersion,
      stored.metadata.resourceVersion,
      'an empty update writes nothing',
    );
    for (const type of ['application/merge-patch+json', 'application/strategic-merge-patch+json'])
      await ask(`PATCH ${one}`, { type, body: { metadata: { labels: { type: type.slice(12, 17) } } } }, 200);
    const apply = { type: 'application/apply-patch+yaml', body };
    await ask(`PATCH ${one}?fieldManager=surface&dryRun=All&force=true`, apply, 200);
    await ask(`PATCH ${one}?fieldManager=surface&force=true`, apply, 200);

    for (const subresource of resource.subresources) {
      const views = ['status', 'scale', 'approval', 'ephemeralcontainers', 'resize'];
      if (!views.includes(subresource.name)) continue;
      const at = `${one}/${subresource.name}`;
      const view = (await ask(`GET ${at}`, {}, 200)).json;
      await ask(`PUT ${at}?dryRun=All`, { body: view }, 200);
      await ask(`PUT ${at}`, { body: view }, 200);
      const patch = { type: 'application/merge-patch+json', body: { metadata: { name } } };
      await ask(`PATCH ${at}?dryRun=All`, patch, 200);
    }

    const watch = await api.raw(`GET ${collection}?watch=1&timeoutSeconds=1`);
    assert.equal(watch.kind, 'watch');
    if (watch.kind === 'watch') watch.watcher.close('stopped');
    await ask(`DELETE ${one}?dryRun=All`, {}, 200, 202);
    await ask(`GET ${one}`, {}, 200);
    await ask(`DELETE ${one}`, {}, 200, 202);
    if (!resource.verbs.includes('deletecollection')) return;
    await ask(`DELETE ${collection}?dryRun=All&labelSelector=none=such`, {}, 200);
    await ask(`DELETE ${collection}?labelSelector=none=such`, {}, 200);
  });
}

test("the test's SAMPLES table has an object for every stored kind", () => {
  const kinds = resources
    .filter(({ verbs }) => verbs.includes('create') && verbs.includes('get'))
    .map(qualifiedResource);
  assert.deepEqual(
    kinds.filter((kind) => !(kind in SAMPLES) && !kind.endsWith('.certificates.k8s.io')),
    [],
  );
});
