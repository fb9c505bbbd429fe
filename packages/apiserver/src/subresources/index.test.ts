import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Harness, pod, testFlags } from '../testing/harness.ts';

const PODS = '/api/v1/namespaces/shop/pods';

test('--disable-pod-subresources removes subresources, and pods/dynamic is never served', async (t) => {
  const api = await Harness.start({ flags: { 'disable-pod-subresources': ['exec', 'resize'] } });
  t.after(() => api.stop());
  await api.namespace('shop');
  await api.make(PODS, pod('p'));

  const { text } = await api.ask('GET /api/v1');
  assert.match(text, /pods\/attach/);
  assert.doesNotMatch(text, /pods\/(exec|resize|dynamic)/);
  for (const name of ['exec', 'resize', 'dynamic'])
    assert.equal((await api.ask(`GET ${PODS}/p/${name}`)).code, 404);
  assert.throws(() => testFlags({ 'disable-pod-subresources': ['status'] }), /valid values are: attach/);
});

test('the Status of a binding, an eviction and a deletion has the resourceVersion of the write', async (t) => {
  const api = await Harness.start();
  t.after(() => api.stop());
  await api.namespace('shop');
  await api.make(PODS, pod('p'));
  const versionOf = async (line: string, body?: object) =>
    (await api.ask(line, { body })).json.metadata.resourceVersion;

  const target = { name: 'node-1' };
  const annotations = { 'kubernetes.io/config.mirror': 'x' };
  assert.equal(
    (await api.ask(`POST ${PODS}/p/binding`, { body: { metadata: { annotations }, target } })).code,
    422,
  );
  assert.equal(await versionOf(`POST ${PODS}/p/binding`, { target }), await versionOf(`GET ${PODS}/p`));
  assert.equal(await versionOf(`POST ${PODS}/p/eviction`, {}), await versionOf(`GET ${PODS}/p`));
  const accounts = '/api/v1/namespaces/shop/serviceaccounts';
  assert.equal(await versionOf(`DELETE ${accounts}/default`), await versionOf(`GET ${accounts}`));
});
