import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Node } from '@kubelab/api';
import { eventually } from '@kubelab/component-base/testing';
import { HollowLab } from '../support/hollow-lab.ts';

const ADMISSION = '/apis/admissionregistration.k8s.io/v1';
const WORKER = 'node-role.kubernetes.io/worker';

test('kubelab up retries if the API server rejects its request to label a Ready node', {
  timeout: 300_000,
}, async (t) => {
  const lab = new HollowLab('labels');
  t.after(() => lab.remove());
  await lab.up(1, ['--light', '--timings=lab']);
  const head = { apiVersion: 'admissionregistration.k8s.io/v1', metadata: { name: 'no-workers' } };
  const rule = { apiGroups: [''], apiVersions: ['v1'], operations: ['UPDATE'], resources: ['nodes'] };
  await lab.client.raw('create', `${ADMISSION}/validatingadmissionpolicies`, {
    ...head,
    kind: 'ValidatingAdmissionPolicy',
    spec: {
      matchConstraints: { resourceRules: [rule] },
      validations: [{ expression: `!('${WORKER}' in object.metadata.labels)`, message: 'not now' }],
    },
  });
  await lab.client.raw('create', `${ADMISSION}/validatingadmissionpolicybindings`, {
    ...head,
    kind: 'ValidatingAdmissionPolicyBinding',
    spec: { policyName: 'no-workers', validationActions: ['Deny'] },
  });

  const grown = lab.kubelab(['up', '--nodes=2']);
  await lab.readyNodes(2);
  const refusals = async () => {
    const metrics = await lab.kubectlOk(['get', '--raw', '/metrics']);
    return Number(/^apiserver_request_total\{verb="PATCH".*"nodes".*code="422"\} (\d+)/m.exec(metrics)?.[1]);
  };
  await eventually('the label is rejected several times', async () => (await refusals()) > 5, 60_000, 500);
  await lab.kubectlOk(['delete', 'validatingadmissionpolicybinding', 'no-workers']);

  const { code, stdout, stderr } = await grown;
  assert.equal(code, 0, stderr);
  assert.match(stdout + stderr, /not now/);
  assert.equal((await lab.client.get(Node, { name: 'node-2' })).metadata.labels?.[WORKER], '');
});
