import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  type FieldError,
  fieldErrorMessage,
  type MutatingAdmissionPolicy,
  type ValidatingAdmissionPolicy,
  type ValidatingAdmissionPolicyBinding,
} from '@kubelab/api';
import { webhookErrors } from '../webhooks/validate.ts';
import { mutatingPolicyErrors, validatingBindingErrors, validatingPolicyErrors } from './validate.ts';

const texts = (errors: Iterable<FieldError>): string[] => [...errors].map(fieldErrorMessage);
const RULE = { operations: ['CREATE'], apiGroups: [''], apiVersions: ['v1'], resources: ['pods'] };

test("an invalid webhook is rejected with upstream's field path and message", () => {
  const good = {
    name: 'a.example.com',
    clientConfig: { url: 'https://hook.example/a' },
    sideEffects: 'None',
    admissionReviewVersions: ['v1'],
  };
  const errorsOf = (changes: object): string[] => texts(webhookErrors([{ ...good, ...changes }]));
  const ofRule = (changes: object): string[] => errorsOf({ rules: [{ ...RULE, ...changes }] });
  const at = 'webhooks[0]';
  assert.deepEqual(errorsOf({}), []);
  assert.deepEqual(errorsOf({ name: 'k8s.io' }), [
    `${at}.name: Invalid value: "k8s.io": should be a domain with at least three segments separated by dots`,
  ]);
  assert.deepEqual(ofRule({ resources: ['a/*', 'a/x', '*/s', 'b/s'] }), [
    `${at}.rules[0].resources[1]: Invalid value: "a/x": if 'a/*' is present, must not specify a/x`,
    `${at}.rules[0].resources[3]: Invalid value: "b/s": if '*/s' is present, must not specify b/s`,
  ]);
  assert.deepEqual(ofRule({ resources: ['*', 'a'] }), [
    `${at}.rules[0].resources: Invalid value: ["*","a"]: if '*' is present, must not specify other resources without subresources`,
  ]);
  assert.deepEqual(ofRule({ resources: ['*', '*/status'] }), []);
  assert.deepEqual(ofRule({ operations: ['*', 'CREATE'], apiVersions: [''] }), [
    `${at}.rules[0].operations: Invalid value: ["*","CREATE"]: if '*' is present, must not specify other operations`,
    `${at}.rules[0].apiVersions[0]: Required value`,
  ]);
  assert.deepEqual(errorsOf({ failurePolicy: 'Maybe', timeoutSeconds: 31 }), [
    `${at}.failurePolicy: Unsupported value: "Maybe": supported values: "Fail", "Ignore"`,
    `${at}.timeoutSeconds: Invalid value: 31: the timeout value must be between 1 and 30 seconds`,
  ]);
  const condition = { name: 'a', expression: 'true' };
  const names = errorsOf({ matchConditions: [condition, condition, { name: 'a b', expression: ' ' }] });
  assert.equal(names[0], `${at}.matchConditions[1].name: Duplicate value: "a"`);
  assert.equal(names[1], `${at}.matchConditions[2].expression: Required value`);
  assert.match(names[2] ?? '', /matchConditions\[2\].name: Invalid value: "a b": name part must consist/);
});

test("an invalid policy is rejected with upstream's field path and message", () => {
  const matchConstraints = { resourceRules: [RULE] };
  const errorsOf = (spec: object): string[] =>
    texts(
      validatingPolicyErrors({
        metadata: { name: 'p' },
        spec: { matchConstraints, validations: [{ expression: 'true' }], ...spec },
      } as unknown as ValidatingAdmissionPolicy),
    );
  assert.deepEqual(errorsOf({}), []);
  assert.deepEqual(errorsOf({ validations: [{ expression: 'object.spec.paused' }] }), [
    'spec.validations[0].expression: Invalid value: "object.spec.paused": must evaluate to bool but got dyn',
  ]);
  assert.deepEqual(errorsOf({ auditAnnotations: [{ key: 'k', valueExpression: 'null' }] }), []);
  assert.deepEqual(errorsOf({ paramKind: { apiVersion: 'a/b/c', kind: 'My Kind' } }).length, 2);
  assert.deepEqual(errorsOf({ validations: [{ expression: ' ', message: ' ', reason: 'Why' }] }), [
    'spec.validations[0].expression: Required value: expression is not specified',
    'spec.validations[0].message: Invalid value: " ": must be non-empty if specified',
    'spec.validations[0].reason: Unsupported value: "Why": supported values: "Forbidden", "Invalid", "RequestEntityTooLarge"',
  ]);
  assert.deepEqual(errorsOf({ variables: [{ name: 'for', expression: '1' }] }), [
    'spec.variables[0].name: Invalid value: "for": must be a valid CEL identifier',
  ]);
  const withMessage = (messageExpression: string): string[] =>
    errorsOf({
      variables: [{ name: 'reason', expression: "authorizer.path('/').check('get').reason()" }],
      validations: [{ expression: "authorizer.path('/').check('get').allowed()", messageExpression }],
    });
  assert.deepEqual(withMessage('variables.reason'), []);
  for (const check of ["authorizer.path('/')", 'authorizer.requestResource'])
    assert.match(
      withMessage(`${check}.check('get').reason()`).join(),
      /^spec.validations\[0\].messageExpression: .*undeclared reference to 'authorizer/s,
    );
  const annotation = { key: 'k', valueExpression: "'v'" };
  assert.deepEqual(errorsOf({ auditAnnotations: [annotation, annotation] }), [
    'spec.auditAnnotations[1].key: Duplicate value: "k"',
  ]);
  const mutating = (mutation: object, operations = ['CREATE']): string[] =>
    texts(
      mutatingPolicyErrors({
        metadata: { name: 'p' },
        spec: {
          matchConstraints: { resourceRules: [{ ...RULE, operations }] },
          reinvocationPolicy: 'Never',
          mutations: [mutation],
        },
      } as unknown as MutatingAdmissionPolicy),
    );
  assert.deepEqual(mutating({ patchType: 'JSONPatch', applyConfiguration: { expression: 'Object{}' } }), [
    'spec.mutations[0].jsonPatch: Required value: must be specified when patchType is JSONPatch',
    'spec.mutations[0].applyConfiguration: Invalid value: "{applyConfiguration}": must not be specified when patchType is JSONPatch',
  ]);
  const apply = { patchType: 'ApplyConfiguration', applyConfiguration: { expression: 'Object{}' } };
  assert.deepEqual(mutating(apply, ['DELETE']), [
    'spec.matchConstraints.resourceRules.operations: Unsupported value: "DELETE": supported values: "*", "CONNECT", "CREATE", "UPDATE"',
  ]);
});

test('a paramRef needs either a name or a selector, and a parameterNotFoundAction', () => {
  const errorsOf = (spec: object): string[] =>
    texts(
      validatingBindingErrors({
        spec: { policyName: 'p', validationActions: ['Deny'], ...spec },
      } as unknown as ValidatingAdmissionPolicyBinding),
    );
  assert.deepEqual(errorsOf({ paramRef: { name: 'a', parameterNotFoundAction: 'Deny' } }), []);
  assert.deepEqual(errorsOf({ paramRef: {} }), [
    'spec.paramRef: Required value: one of name or selector must be specified',
    'spec.paramRef.parameterNotFoundAction: Required value',
  ]);
  assert.deepEqual(errorsOf({ paramRef: { name: 'a', selector: {}, parameterNotFoundAction: 'Allow' } }), [
    'spec.paramRef.name: Forbidden: name and selector are mutually exclusive',
    'spec.paramRef.selector: Forbidden: name and selector are mutually exclusive',
  ]);
  assert.deepEqual(errorsOf({ validationActions: ['Audit', 'Audit'] }), [
    'spec.validationActions[1]: Duplicate value: "Audit"',
  ]);
});

test('a mutation must have the type of its patch, and may match every operation', () => {
  const errorsOf = (expression: string): string[] =>
    texts(
      mutatingPolicyErrors({
        metadata: { name: 'p' },
        spec: {
          matchConstraints: { resourceRules: [{ ...RULE, operations: ['*'] }] },
          reinvocationPolicy: 'Never',
          mutations: [{ patchType: 'JSONPatch', jsonPatch: { expression } }],
        },
      } as unknown as MutatingAdmissionPolicy),
    );
  assert.deepEqual(errorsOf('[JSONPatch{op: "remove", path: "/a"}]'), []);
  assert.match(errorsOf('Object{}').join(), /must evaluate to list\(JSONPatch\) but got Object$/);
});
