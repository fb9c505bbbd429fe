import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Harness } from './testing/harness.ts';

let api: Harness;
const CM = '/api/v1/namespaces/default/configmaps';
const merge = { type: 'application/merge-patch+json', body: { data: { a: 'b' } } };

before(async () => {
  api = await Harness.start();
  await api.make(CM, { metadata: { name: 'c' } });
});
after(() => api.stop());

const REFUSED: [line: string, asked: object, message: RegExp][] = [
  [
    `PATCH ${CM}/c?force=true`,
    merge,
    /PatchOptions.*force: Forbidden: may not be specified for non-apply patch/,
  ],
  [`PATCH ${CM}/c?fieldManager=${'x'.repeat(129)}`, merge, /fieldManager: Too long/],
  [`PATCH ${CM}/c?fieldManager=a%07b`, merge, /invalid character U\+0007 \(at position 1\)/],
  [
    `PUT ${CM}/c?dryRun=Some`,
    { body: { metadata: { name: 'c' } } },
    /UpdateOptions.*dryRun: Unsupported value: "Some"/,
  ],
  [
    `POST ${CM}?fieldValidation=Loose`,
    { body: { metadata: { name: 'd' } } },
    /CreateOptions.*fieldValidation/,
  ],
];
for (const [line, asked, message] of REFUSED) {
  test(`a write with invalid options is rejected: ${line.slice(0, 90)}`, async () => {
    const refused = await api.ask(line, asked);
    assert.equal(refused.code, 422);
    assert.match(refused.json.message, message);
  });
}

test('fieldValidation decides whether an unknown field is ignored, warned about or rejected', async () => {
  const odd = { metadata: { name: 'odd' }, extra: 1 };
  const warned = await api.ask(`POST ${CM}`, { body: odd });
  assert.deepEqual([warned.code, warned.warnings], [201, ['unknown field "extra"']]);
  const ignored = await api.ask(`PUT ${CM}/odd?fieldValidation=Ignore`, { body: odd });
  assert.deepEqual([ignored.code, ignored.warnings], [200, []]);
  const strict = await api.ask(`PUT ${CM}/odd?fieldValidation=Strict`, { body: odd });
  assert.equal(strict.code, 400);
  assert.equal(
    strict.json.message,
    'ConfigMap in version "v1" cannot be handled as a ConfigMap: strict decoding error: unknown field "extra"',
  );
  const patched = await api.ask(`PATCH ${CM}/odd?fieldValidation=Strict`, { ...merge, body: { extra: 1 } });
  assert.equal(patched.code, 422);
  assert.match(patched.json.message, /patch: Invalid value: .*strict decoding error: unknown field "extra"/);
  const applied = await api.ask(`PATCH ${CM}/odd?fieldManager=me`, {
    type: 'application/apply-patch+yaml',
    body: { apiVersion: 'v1', kind: 'ConfigMap', ...odd },
  });
  assert.equal(applied.code, 500);
  assert.match(
    applied.json.message,
    /^failed to create typed patch object \(.*\): \.extra: field not declared in schema$/,
  );
});

test('a namespace in a patch of a cluster-scoped object is ignored, because charts often set one', async () => {
  const roles = '/apis/rbac.authorization.k8s.io/v1/clusterroles';
  await api.make(roles, { metadata: { name: 'scraper', namespace: 'default' }, rules: [] });
  const body = { metadata: { namespace: 'default', labels: { a: 'b' } } };
  const { code, json } = await api.ask(`PATCH ${roles}/scraper`, { ...merge, body });
  assert.deepEqual([code, json.metadata.labels, json.metadata.namespace], [200, { a: 'b' }, undefined]);
});

test('a pod-bound token requested for 3607 s is extended to a year, and has a warnafter claim', async () => {
  const accounts = '/api/v1/namespaces/default/serviceaccounts';
  await api.make(accounts, { metadata: { name: 'default' } });
  const pod = await api.make('/api/v1/namespaces/default/pods', {
    metadata: { name: 'p' },
    spec: { containers: [{ name: 'c', image: 'i' }] },
  });
  const boundObjectRef = { kind: 'Pod', apiVersion: 'v1', name: 'p', uid: pod.metadata.uid };
  const lifeOf = async (spec: object) => {
    const made = await api.make(`${accounts}/default/token`, { spec });
    const claims = JSON.parse(Buffer.from(made.status.token.split('.')[1], 'base64url').toString());
    const renewal = Date.parse(made.status.expirationTimestamp) / 1000 - claims.iat;
    return {
      seconds: claims.exp - claims.iat,
      renewal,
      warns: claims['kubernetes.io'].warnafter - claims.iat,
    };
  };
  const year = 365 * 24 * 3600;
  const long = await lifeOf({ expirationSeconds: 3607, boundObjectRef });
  assert.deepEqual(long, { seconds: year, renewal: 3607, warns: 3607 });
  const asked = await lifeOf({ expirationSeconds: 7200, boundObjectRef });
  assert.deepEqual([asked.seconds, asked.renewal], [7200, 7200]);
  const foreign = await lifeOf({ expirationSeconds: 3607, boundObjectRef, audiences: ['vault'] });
  assert.equal(foreign.seconds, 3607);
});

test('the response to a dry run has no resourceVersion', async () => {
  const { metadata } = (await api.ask(`POST ${CM}?dryRun=All`, { body: { metadata: { name: 'dry' } } })).json;
  assert.deepEqual([metadata.name, 'uid' in metadata, 'resourceVersion' in metadata], ['dry', true, false]);
});

test('an invalid timeout is rejected, except in long-running requests', async () => {
  const invalid = await api.ask('GET /version?timeout=invalid');
  assert.equal(invalid.code, 400);
  assert.equal(
    invalid.json.message,
    'invalid timeout specified in the request URL - time: invalid duration "invalid"',
  );
  assert.match(
    (await api.ask(`PATCH ${CM}/c?timeout=5`, merge)).json.message,
    /missing unit in duration "5"/,
  );
  for (const valid of ['', '0', '0s', '3m', '1m30.5s', '.5s', '%2B1s'])
    assert.equal((await api.ask(`GET /version?timeout=${valid}`)).code, 200, valid);
  const watch = await api.raw(`GET ${CM}?watch=true&timeout=invalid`);
  assert.equal(watch.kind, 'watch');
  if (watch.kind === 'watch') watch.watcher.close('stopped');
});
