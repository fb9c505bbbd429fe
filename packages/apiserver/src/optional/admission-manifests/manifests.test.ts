import assert from 'node:assert/strict';
import { rename } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { eventually, FakeClock } from '@kubelab/component-base/testing';
import { fileWith } from '../../testing/files.ts';
import { Harness } from '../../testing/harness.ts';
import { WebhookServer } from '../../testing/webhook-server.ts';

const apiVersion = 'admissionregistration.k8s.io/v1';
const GROUP = `/apis/${apiVersion}`;
const MAPS = '/api/v1/namespaces/default/configmaps';
const NAME = 'guard.static.k8s.io';
const rules = [{ apiGroups: ['*'], apiVersions: ['*'], operations: ['CREATE'], resources: ['*'] }];

const policy = (expression: string, name = NAME, more = {}) => ({
  apiVersion,
  kind: 'ValidatingAdmissionPolicy',
  metadata: { name },
  spec: { matchConstraints: { resourceRules: rules }, validations: [{ expression }], ...more },
});
const binding = (name = NAME) => ({
  apiVersion,
  kind: 'ValidatingAdmissionPolicyBinding',
  metadata: { name },
  spec: { policyName: NAME, validationActions: ['Deny'] },
});
const webhooks = (name: string, clientConfig: object) => ({
  apiVersion,
  kind: 'MutatingWebhookConfiguration',
  metadata: { name },
  webhooks: [
    { name: 'a.example.com', sideEffects: 'None', admissionReviewVersions: ['v1'], clientConfig, rules },
  ],
});
const yaml = (...objects: object[]) => objects.map((object) => JSON.stringify(object)).join('\n---\n');

function flagsFor(plugin: string, text: string, more = {}) {
  const staticManifestsDir = dirname(fileWith('not a manifest', { 'a.yaml': text }));
  const kind = plugin.endsWith('Webhook') ? 'WebhookAdmissionConfiguration' : `${plugin}Configuration`;
  const configuration = { apiVersion: 'apiserver.config.k8s.io/v1', kind, staticManifestsDir, ...more };
  const file = fileWith({ kind: 'AdmissionConfiguration', plugins: [{ name: plugin, configuration }] });
  return { flags: { 'admission-control-config-file': file }, manifest: join(staticManifestsDir, 'a.yaml') };
}

test('a policy from a file applies to policies too, and only valid changes are reloaded', async (t) => {
  const forbidding = (name: string) => yaml(policy(`object.metadata.name != '${name}'`), binding());
  const { flags, manifest } = flagsFor('ValidatingAdmissionPolicy', forbidding('a'));
  const clock = new FakeClock();
  const api = await Harness.start({ flags, clock });
  t.after(() => api.stop());
  const codeFor = async (name: string) =>
    (await api.ask(`POST ${MAPS}?dryRun=All`, { body: { metadata: { name } } })).code;
  const reloaded = (status: string, count: number) =>
    eventually(`${count} reloads with ${status}`, async () => {
      await clock.advance(10_000);
      const line = `reloads_total{.*plugin="ValidatingAdmissionPolicy",status="${status}"} ${count}\n`;
      return new RegExp(line).test((await api.ask('GET /metrics')).text);
    });

  assert.deepEqual([await codeFor('a'), await codeFor('b')], [422, 201]);
  const denied = await api.ask(`POST ${GROUP}/validatingadmissionpolicies`, { body: policy('true', 'a') });
  assert.match(denied.json.message, /'guard.static.k8s.io' with binding 'guard.static.k8s.io' denied/);

  await rename(fileWith(forbidding('b')), manifest);
  await reloaded('success', 2);
  assert.deepEqual([await codeFor('a'), await codeFor('b')], [201, 422]);

  await rename(fileWith(yaml(policy('not CEL'))), manifest);
  await reloaded('failure', 1);
  assert.equal(await codeFor('b'), 422);
});

test('the API can neither bind a policy from a file nor use its suffix', async (t) => {
  const list = { apiVersion: 'v1', kind: 'List', items: [policy('false')] };
  const api = await Harness.start(flagsFor('ValidatingAdmissionPolicy', yaml(list)));
  t.after(() => api.stop());
  const bindings = `${GROUP}/validatingadmissionpolicybindings`;

  await api.make(bindings, binding('own'));
  await api.ask(`GET ${bindings}`);
  await api.make(MAPS, { metadata: { name: 'a' } });
  assert.match(
    (await api.ask(`POST ${bindings}`, { body: binding() })).json.message,
    /are reserved for static/,
  );
});

test('staticOrder places mutating webhooks from files among those from the API', async (t) => {
  const hooks = await WebhookServer.start();
  t.after(() => hooks.close());
  const text = yaml(webhooks(NAME, hooks.clientConfig('/file')));
  for (const [staticOrder, order] of [
    [undefined, '/file /a /z'],
    ['ByName', '/a /file /z'],
    ['StaticLast', '/a /z /file'],
  ]) {
    const api = await Harness.start(flagsFor('MutatingAdmissionWebhook', text, { staticOrder }));
    t.after(() => api.stop());
    for (const name of ['z', 'a'])
      await api.make(
        `${GROUP}/mutatingwebhookconfigurations`,
        webhooks(name, hooks.clientConfig(`/${name}`)),
      );
    await api.ask(`GET ${MAPS}`);
    // Only the webhook from the file sees the configuration of webhooks.
    assert.deepEqual(
      hooks.seen.splice(0).map(({ path }) => path),
      ['/file', '/file'],
    );

    await api.make(MAPS, { metadata: { name: 'a' } });
    assert.equal(
      hooks.seen
        .splice(0)
        .map(({ path }) => path)
        .join(' '),
      order,
    );
  }
});

test('an invalid manifest or setting stops the server from starting', async () => {
  const service = { service: { namespace: 'a', name: 'b' } };
  const paramKind = { apiVersion: 'v1', kind: 'ConfigMap' };
  const POLICY = 'ValidatingAdmissionPolicy';
  for (const [plugin, text, more, message] of [
    [POLICY, yaml(policy('true', 'plain')), {}, /a.yaml: "plain" must have a name ending with/],
    [POLICY, yaml(policy('true'), policy('true')), {}, /duplicate name/],
    [POLICY, yaml(policy('1 +')), {}, /spec.validations\[0\].expression/],
    [POLICY, yaml(policy('true', NAME, { typo: 1 })), {}, /unknown field "spec.typo"/],
    [POLICY, yaml(policy('true', NAME, { paramKind })), {}, /paramKind is not supported/],
    [POLICY, yaml(binding()), {}, /does not exist in the manifest directory/],
    [POLICY, '', { staticManifestsDir: 'relative' }, /must be an absolute/],
    [POLICY, '', { staticManifestsDir: '/no/such/folder' }, /ENOENT/],
    ['MutatingAdmissionPolicy', yaml(policy('true')), {}, /unsupported resource type/],
    ['MutatingAdmissionWebhook', yaml(webhooks(NAME, service)), {}, /service is not supported/],
    ['MutatingAdmissionWebhook', '', { staticManifestDir: '/' }, /unknown field/],
    ['ValidatingAdmissionWebhook', '', { staticOrder: 'ByName' }, /only "StaticFirst"/],
  ] as const)
    await assert.rejects(Harness.start(flagsFor(plugin, text, more)), message);

  const flags = {
    ...flagsFor(POLICY, '').flags,
    'feature-gates': 'ManifestBasedAdmissionControlConfig=false',
  };
  await assert.rejects(Harness.start({ flags }), /requires the ManifestBasedAdmissionControlConfig/);
});
