import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type CustomResourceDefinition, fieldErrorMessage } from '@kubelab/api';
import { planStatus } from './conditions.ts';
import { validateDefinition } from './validate-definition.ts';

const V1 = {
  name: 'v1',
  served: true,
  storage: true,
  schema: {
    openAPIV3Schema: {
      type: 'object',
      properties: {
        spec: { type: 'object', properties: { size: { type: 'integer' }, tags: { type: 'object' } } },
      },
    },
  },
};

type Changes = Partial<CustomResourceDefinition['spec']> & {
  readonly annotations?: Record<string, string>;
  readonly established?: boolean;
};

function definition({ annotations, established, ...spec }: Changes = {}): CustomResourceDefinition {
  const group = spec.group ?? 'example.com';
  const made = {
    metadata: { name: `boxes.${group}`, uid: 'u', ...(annotations && { annotations }) },
    spec: {
      group,
      scope: 'Namespaced',
      names: { plural: 'boxes', singular: 'box', kind: 'Box', listKind: 'BoxList' },
      versions: [V1],
      ...spec,
    },
    status: {
      storedVersions: ['v1'],
      conditions: established === true ? [{ type: 'Established', status: 'True' }] : [],
    },
  };
  return made as unknown as CustomResourceDefinition;
}

const errorsOf = (now: Changes, old?: Changes): string[] =>
  [...validateDefinition(definition(now), old && definition(old))].map(fieldErrorMessage);

const webhook = (clientConfig: object, conversionReviewVersions = ['v1']): Changes => ({
  conversion: { strategy: 'Webhook', webhook: { clientConfig, conversionReviewVersions } },
});
const AT = 'spec.conversion.webhookClientConfig';

test("an invalid CRD is rejected with upstream's field path and message", () => {
  const cases: readonly [Changes, ...string[]][] = [
    [{}],
    [{ scope: '' }, 'spec.scope: Required value'],
    [
      { versions: [{ ...V1, deprecationWarning: 'old' }] },
      'spec.versions[0].deprecationWarning: Invalid value: "old": can only be set for deprecated versions',
    ],
    [
      { versions: [{ ...V1, deprecated: true, deprecationWarning: 'a\nb' }] },
      'spec.versions[0].deprecationWarning: Invalid value: "a\\nb": must only contain printable UTF-8 characters; non-printable character found at index 1',
    ],
    [
      { versions: [{ ...V1, selectableFields: [{ jsonPath: '.spec.none' }] }] },
      'spec.selectableFields[0].jsonPath: Invalid value: ".spec.none": is an invalid path: does not refer to a valid field',
    ],
    [
      { versions: [{ ...V1, selectableFields: [{ jsonPath: ".spec['size']" }] }] },
      `spec.selectableFields[0].jsonPath: Invalid value: ".spec['size']": is an invalid path: array notation is not allowed`,
    ],
    [
      { versions: [{ ...V1, additionalPrinterColumns: [{ name: 'A', type: 'string', jsonPath: 'spec' }] }] },
      'spec.additionalPrinterColumns[0].JSONPath: Invalid value: "spec": must be a simple json path starting with .',
    ],
    [
      {
        versions: [{ ...V1, subresources: { scale: { specReplicasPath: '.size', statusReplicasPath: '' } } }],
      },
      'spec.subresources.scale.specReplicasPath: Invalid value: ".size": should be a json path under .spec',
      'spec.subresources.scale.statusReplicasPath: Required value',
    ],
    [
      { versions: [V1, { name: 'v2', served: true, storage: false }] },
      'spec.versions[1].schema.openAPIV3Schema: Required value',
    ],
    [webhook({}), `${AT}: Required value: exactly one of url or service is required`],
    [
      webhook({ url: 'http://hook.example/?a=b' }),
      `${AT}.url: Invalid value: "http": 'https' is the only allowed URL scheme; desired format: https://host[/path]`,
      `${AT}.url: Invalid value: "a=b": query parameters are not permitted in the URL`,
    ],
    [
      webhook({ service: { name: 'a', namespace: 'b', path: '/x//y', port: 0 } }),
      `${AT}.service.port: Invalid value: 0: port is not valid: must be between 1 and 65535, inclusive`,
      `${AT}.service.path: Invalid value: "/x//y": segment[1] may not be empty`,
    ],
    [
      webhook({ url: 'https://hook.example' }, ['v9', 'v9']),
      'spec.conversion.conversionReviewVersions[1]: Invalid value: "v9": duplicate version',
      'spec.conversion.conversionReviewVersions: Invalid value: ["v9","v9"]: must include at least one of v1, v1beta1',
    ],
    [
      { conversion: { strategy: 'None', webhook: { conversionReviewVersions: ['v1'] } } },
      'spec.conversion.conversionReviewVersions: Forbidden: should not be set when strategy is not set to Webhook',
    ],
  ];
  for (const [changes, ...wanted] of cases) assert.deepEqual(errorsOf(changes), wanted);
});

test("an invalid schema is rejected with upstream's field path and message", () => {
  const at = 'spec.validation.openAPIV3Schema.properties[a]';
  const errorsOfSchema = (a: object): string[] => {
    const schema = { openAPIV3Schema: { type: 'object', properties: { a } } };
    return errorsOf({ versions: [{ ...V1, schema }] });
  };
  const text = { type: 'string' };
  const list = (items: object, more: object): object => ({ type: 'array', items, ...more });
  const embedded = { type: 'object', 'x-kubernetes-embedded-resource': true };
  const meta = { type: 'object', properties: { labels: { type: 'object', additionalProperties: text } } };
  const keyed = { 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['k', 'k'] };
  const cases: readonly [object, ...string[]][] = [
    [
      { type: 'object', required: ['b'], properties: { b: text }, default: {} },
      `${at}.default.b: Required value`,
    ],
    [
      list({ type: 'object', required: ['k'], properties: { k: { ...text, nullable: true } } }, keyed),
      `${at}.items.properties[k].nullable: Forbidden: this property is in x-kubernetes-list-map-keys, so it cannot be nullable`,
      `${at}.x-kubernetes-list-map-keys: Invalid value: ["k","k"]: must not contain duplicate entries`,
      `${at}.items.properties[k].nullable: Forbidden: this property is in x-kubernetes-list-map-keys, so it cannot be nullable`,
    ],
    [
      { ...embedded, properties: { kind: { type: 'number' } } },
      `${at}.properties[kind].type: Invalid value: "number": must be string`,
    ],
    [
      { ...embedded, properties: { metadata: meta }, default: { apiVersion: 'v1', metadata: {} } },
      `${at}.default.kind: Required value`,
    ],
    [
      { ...embedded, properties: { metadata: meta }, default: { metadata: { labels: 1 } } },
      `${at}.default.metadata: Invalid value: {"labels":1}: json: cannot unmarshal number into Go struct field ObjectMeta.labels of type map[string]string`,
    ],
    [
      { ...embedded, properties: { metadata: { ...meta, default: { labels: { a: 'x y' } } } } },
      `${at}.properties[metadata].default: Invalid value: {"labels":{"a":"x y"}}: must result in valid metadata: metadata.labels: Invalid value: "x y": a valid label`,
    ],
    [
      { ...text, 'x-kubernetes-list-type': 'set' },
      `${at}.type: Invalid value: "string": must be array if x-kubernetes-list-type is specified`,
    ],
  ];
  for (const [schema, ...wanted] of cases) {
    const found = errorsOfSchema(schema);
    assert.equal(found.length, wanted.length, found.join('\n'));
    for (const [i, message] of wanted.entries())
      assert.ok(found[i]?.startsWith(message), `${found[i]}\n${message}`);
  }
  const word = { type: 'object', properties: { namespace: text } };
  const rules = ["self.namespace != ''", "self.__namespace__ != ''"].map((rule) => ({ rule }));
  assert.deepEqual(errorsOfSchema({ ...word, 'x-kubernetes-validations': rules }), []);
});

test('a CRD update is not rejected for errors in unchanged fields', () => {
  const eleven = Array.from({ length: 11 }, (_, i) => `f${i}`);
  const schema = {
    openAPIV3Schema: {
      type: 'object',
      properties: Object.fromEntries(eleven.map((name) => [name, { type: 'string' }])),
    },
  };
  const selectableFields = eleven.map((name) => ({ jsonPath: `.${name}` }));
  const many: Changes = { versions: [{ ...V1, schema, selectableFields }] };
  assert.deepEqual(errorsOf(many), ['spec.selectableFields: Too many: 11: must have at most 8 items']);
  assert.deepEqual(errorsOf(many, many), []);
  const community: Changes = { group: 'apps.k8s.io' };
  assert.match(
    errorsOf(community)[0] ?? '',
    /^metadata.annotations\[api-approved.*: Required value: protected/,
  );
  assert.deepEqual(errorsOf(community, community), []);
  const bundle = webhook({ url: 'https://hook.example', caBundle: 'eA==' });
  assert.deepEqual(errorsOf(bundle), [], 'a new definition shows a wrong bundle in its conditions');
  assert.deepEqual(errorsOf(bundle, { established: true }), [
    `${AT}.caBundle: Invalid value: "eA==": unable to load root certificates: unable to parse bytes as PEM block`,
  ]);
  assert.deepEqual(errorsOf({ scope: 'Cluster' }, { established: true }), [
    'spec.scope: Invalid value: "Cluster": field is immutable',
  ]);
});

test("a CRD's conditions report an invalid CA bundle and whether a Kubernetes API group is approved", () => {
  const conditionOf = (changes: Changes, type: string): object => {
    const { conditions = [] } = planStatus(definition(changes), [], '2026-01-01T00:00:00Z');
    const { status, reason } = conditions.find((condition) => condition.type === type) ?? {};
    return { status, reason };
  };
  const bundle = webhook({ url: 'https://hook.example', caBundle: 'eA==' });
  assert.deepEqual(conditionOf(bundle, 'Established'), { status: 'False', reason: 'InvalidCABundle' });
  const of = (text: string): Changes => ({
    group: 'apps.k8s.io',
    annotations: { 'api-approved.kubernetes.io': text },
  });
  const type = 'KubernetesAPIApprovalPolicyConformant';
  const approved = { status: 'True', reason: 'ApprovedAnnotation' };
  assert.deepEqual(conditionOf(of('https://github.com/kubernetes/kubernetes/pull/1'), type), approved);
  const not = { status: 'False', reason: 'UnapprovedAnnotation' };
  assert.deepEqual(conditionOf(of('unapproved, experimental'), type), not);
});

test('restrictions, defaults and metadata in a schema are checked', () => {
  const ofSchema = (root: object): string =>
    errorsOf({ versions: [{ ...V1, schema: { openAPIV3Schema: { type: 'object', ...root } } }] }).join('\n');
  const ofSize = (size: object): string => ofSchema({ properties: { size: { type: 'integer', ...size } } });
  const rules = { 'x-kubernetes-validations': [{ rule: 'self > 1' }] };
  assert.equal(ofSize({ ...rules, default: 2 }), '');
  assert.match(ofSize({ ...rules, default: 1 }), /properties\[size\]\.default: .*failed rule: self > 1$/);
  assert.match(ofSize({ not: { pattern: '(' } }), /not\.pattern: .*must be a valid regular expression/);
  assert.match(
    ofSchema({ oneOf: [{ properties: { a: {} } }] }),
    /properties\[a\]: Required value: because it is defined in/,
  );
  assert.match(
    ofSchema({ properties: { metadata: { type: 'object', description: 'd' } } }),
    /other than name and generateName/,
  );
  assert.match(ofSchema({ $schema: 'http://json-schema.org/schema#' }), /not supported$/);
});

test('versions that share a schema must share their selectable fields', () => {
  const selectableFields = [{ jsonPath: '.spec.size' }];
  const [first, second] = [
    { ...V1, selectableFields },
    { ...V1, name: 'v2', storage: false },
  ];
  assert.deepEqual(errorsOf({ versions: [first, { ...second, selectableFields }] }), []);
  assert.match(errorsOf({ versions: [first, second] }).join(), /^spec\.versions\[0\]\.selectableFields: /);
});

test('a stored CRD has the NonStructuralSchema condition until its schema is fixed', () => {
  const now = '2026-01-01T00:00:00Z';
  const messageOf = ({ conditions }: ReturnType<typeof planStatus>) =>
    conditions?.find(({ type }) => type === 'NonStructuralSchema')?.message;
  const crd = definition({});
  const versions = [{ ...V1, schema: { openAPIV3Schema: { type: 'object', properties: { a: {} } } } }];
  const status = planStatus({ ...crd, spec: { ...crd.spec, versions } }, [], now);
  assert.match(
    messageOf(status) ?? '',
    /^spec\.versions\[0\]\.schema\.openAPIV3Schema\.properties\[a\]\.type: Required/,
  );
  assert.equal(messageOf(planStatus({ ...crd, status }, [], now)), undefined);
});

test('CEL rules cannot be added to a schema that is not structural', () => {
  const of = (more: object): Changes => ({
    versions: [{ ...V1, schema: { openAPIV3Schema: { type: 'object', properties: { a: {} }, ...more } } }],
  });
  assert.deepEqual(errorsOf(of({ description: 'new' }), of({})), []);
  assert.match(
    errorsOf(of({ 'x-kubernetes-validations': [{ rule: 'true' }] }), of({})).join(),
    /type: Required/,
  );
});
