import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Place, problems } from '../../testing/problems.ts';

const FLOWS: Place = ['flowcontrol.apiserver.k8s.io', 'flowschemas'];

const flow = {
  priorityLevelConfiguration: { name: 'global-default' },
  rules: [
    {
      subjects: [{ kind: 'User', user: { name: '*' } }],
      resourceRules: [{ verbs: ['*'], apiGroups: ['*'], resources: ['*'], namespaces: ['*'] }],
    },
  ],
};

test('a valid FlowSchema is accepted', () => {
  assert.equal(problems(FLOWS, { spec: flow }), '');
});

test('an invalid FlowSchema is rejected with the reason', () => {
  assert.match(
    problems(FLOWS, { spec: {} }),
    /priorityLevelConfiguration\.name: Required value: must reference a priority level/,
  );
  assert.match(
    problems(FLOWS, { spec: { ...flow, rules: [{ subjects: [] }] } }),
    /subjects must contain at least one value/,
  );
});

test('the mandatory flow schemas cannot be changed', () => {
  const schema = { matchingPrecedence: 10_000, priorityLevelConfiguration: { name: 'catch-all' } };
  assert.match(
    problems(FLOWS, { metadata: { name: 'catch-all' }, spec: schema }),
    /^spec: .*spec of 'catch-all' must equal the fixed value$/,
  );
});

test('the rules of a flow schema must have known verbs and valid paths', () => {
  const subjects = [{ kind: 'User', user: { name: 'a' } }];
  const rule = (verbs: string[], nonResourceURLs: string[]) =>
    problems(FLOWS, {
      spec: {
        priorityLevelConfiguration: { name: 'a' },
        rules: [{ subjects, nonResourceRules: [{ verbs, nonResourceURLs }] }],
      },
    });
  assert.equal(rule(['get'], ['/', '/healthz', '/apis/*']), '');
  assert.match(rule(['post'], ['/']), /verbs: Unsupported value: \["post"\]/);
  assert.match(rule(['*', 'get'], ['*', '/a']), /other verbs\n.*other non-resource URLs$/);
  assert.match(rule(['get'], ['/a*']), /wildcard can only do suffix matching$/);
  assert.match(rule(['get'], ['//a']), /must not contain double slash$/);
});
