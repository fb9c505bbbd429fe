import assert from 'node:assert/strict';
import { after, before, suite, test } from 'node:test';
import { KUBERNETES_MINOR } from '@kubelab/component-base';
import { Harness } from '../testing/harness.ts';

suite('zpages', () => {
  let api: Harness;
  before(async () => {
    api = await Harness.start();
  });
  after(() => api.stop());

  test('statusz shows the uptime, and flagz shows the flags', async () => {
    const statusz = await api.ask('GET /statusz', { headers: { accept: 'application/json, */*' } });
    assert.match(
      statusz.text,
      /^\napiserver statusz\nWarning: This endpoint is not meant to be machine parseable/,
    );
    assert.match(statusz.text, /\nUp: 0 hr 00 min \d\d sec\n/);
    assert.match(statusz.text, /\nPaths: .*\/livez .*\/readyz/);
    assert.match((await api.ask('GET /flagz')).text, /\nsecure-port=6443\n/);
  });

  test('statusz and flagz return API objects if the Accept header asks for the Statusz or Flagz kind', async () => {
    const form = (kind: string, version = 'v1beta1') => ({
      headers: { accept: `application/json;as=${kind};v=${version};g=config.k8s.io` },
    });
    const { json } = await api.ask('GET /flagz', form('Flagz'));
    assert.deepEqual([json.kind, json.apiVersion], ['Flagz', 'config.k8s.io/v1beta1']);
    assert.equal(json.flags['secure-port'], '6443');
    const yaml = { accept: 'application/yaml;as=Statusz;v=v1beta1;g=config.k8s.io' };
    assert.match((await api.ask('GET /statusz', { headers: yaml })).text, /^paths: \[.*"\/statusz"/m);
    const old = await api.ask('GET /statusz', form('Statusz', 'v1alpha1'));
    assert.match(old.warnings[0] ?? '', /deprecated/);
    assert.equal(old.json.emulationVersion, `1.${KUBERNETES_MINOR}`);
    assert.equal((await api.ask('GET /statusz', { headers: { accept: 'application/json' } })).code, 406);
  });

  test('the monitoring group can read statusz and flagz, but other users cannot', async () => {
    assert.equal(
      (await api.ask('GET /statusz', { as: { name: 'm', groups: ['system:monitoring'] } })).code,
      200,
    );
    assert.equal((await api.ask('GET /flagz', { as: 'jane' })).code, 403);
  });

  test('feature gates disable statusz and flagz', async () => {
    const without = await Harness.start({ flags: { 'feature-gates': ['ComponentStatusz=false'] } });
    assert.equal((await without.ask('GET /statusz')).code, 404);
    await without.stop();
  });
});
