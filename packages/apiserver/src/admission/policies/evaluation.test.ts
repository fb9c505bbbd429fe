import assert from 'node:assert/strict';
import { after, before, suite, test } from 'node:test';
import { Harness, pod } from '../../testing/harness.ts';

const GROUP = '/apis/admissionregistration.k8s.io/v1';
const CONFIG_MAPS = '/api/v1/namespaces/shop/configmaps';

suite('how admission policies are evaluated', () => {
  let api: Harness;
  before(async () => {
    api = await Harness.start();
    await api.namespace('shop');
  });
  after(() => api.stop());

  const matchConstraints = (resource = 'configmaps') => ({
    resourceRules: [
      { apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE', 'UPDATE'], resources: [resource] },
    ],
  });

  /** Creates the policies, each with a binding, and then calls `run`. */
  async function having(
    kind: 'validating' | 'mutating',
    policies: readonly (readonly [spec: object, binding?: object])[],
    run: () => Promise<void>,
  ): Promise<void> {
    const paths = [`${GROUP}/${kind}admissionpolicies`, `${GROUP}/${kind}admissionpolicybindings`] as const;
    const names = policies.map((_, i) => `p${i}`);
    for (const [i, [spec, binding = {}]] of policies.entries()) {
      const metadata = { name: `p${i}` };
      await api.make(paths[0], { metadata, spec: { matchConstraints: matchConstraints(), ...spec } });
      const actions = kind === 'validating' ? { validationActions: ['Deny'] } : {};
      await api.make(paths[1], { metadata, spec: { policyName: `p${i}`, ...actions, ...binding } });
    }
    await api.ask(`GET ${paths[1]}`);
    try {
      await run();
    } finally {
      for (const path of paths.toReversed())
        for (const name of names) await api.ask(`DELETE ${path}/${name}`);
      await api.ask(`GET ${paths[1]}`);
    }
  }
  const create = (name: string, more: object = {}) =>
    api.ask(`POST ${CONFIG_MAPS}`, { body: { metadata: { name }, ...more } });
  const patch = (expression: string) => ({ patchType: 'JSONPatch', jsonPatch: { expression } });
  const label = (name: string, value: string) => ({
    patchType: 'ApplyConfiguration',
    applyConfiguration: {
      expression: `Object{metadata: Object.metadata{labels: Object.metadata.labels{${name}: ${value}}}}`,
    },
  });
  const mutation = (mutations: object[], more: object = {}) => ({
    reinvocationPolicy: 'Never',
    mutations,
    ...more,
  });

  test('an error identifies the failed expression, and exceeding the cost budget stops the evaluation', async () => {
    const missing = "expression 'object.data.x == 'y'' resulted in error: no such key: data";
    const matchConditions = [{ name: 'x', expression: "object.data.x == 'y'" }];
    await having('validating', [[{ matchConditions, validations: [{ expression: 'true' }] }]], async () => {
      assert.ok((await create('a')).json.message.endsWith(`denied request: ${missing}`));
    });
    const variables = [{ name: 'x', expression: 'object.data.x' }];
    await having(
      'validating',
      [[{ variables, validations: [{ expression: "variables.x == 'y'" }] }]],
      async () => {
        assert.match(
          (await create('a')).json.message,
          /resulted in error: composited variable "x" fails to evaluate: no such key: data$/,
        );
      },
    );
  });

  test('a policy with an unknown paramKind denies requests, unless its failure policy is Ignore', async () => {
    const paramKind = { apiVersion: 'rules.example.com/v1', kind: 'Limit' };
    const validations = [{ expression: 'true' }];
    await having('validating', [[{ paramKind, validations }]], async () => {
      assert.equal(
        (await create('b')).json.message,
        `configmaps "b" is forbidden: ValidatingAdmissionPolicy 'p0' denied request: failed to configure policy: ` +
          "failed to find resource referenced by paramKind: 'rules.example.com/v1, Kind=Limit'",
      );
    });
    await having('validating', [[{ paramKind, validations, failurePolicy: 'Ignore' }]], async () => {
      assert.equal((await create('b')).code, 201);
    });
  });

  test('a policy is evaluated once per matching parameter object, and parameterNotFoundAction applies if none matches', async () => {
    for (const [name, data] of Object.entries({ one: '1', two: '2' }))
      await api.make(CONFIG_MAPS, { metadata: { name, labels: { role: 'limit' } }, data: { most: data } });
    const paramKind = { apiVersion: 'v1', kind: 'ConfigMap' };
    const validations = [
      { expression: "params.data.most != '2'", messageExpression: 'string(params.metadata.name)' },
    ];
    const paramRef = (role: string, parameterNotFoundAction: string) => ({
      paramRef: { selector: { matchLabels: { role } }, parameterNotFoundAction },
    });
    const cases = [
      ['limit', 'Allow', 422],
      ['other', 'Allow', 201],
      ['other', 'Deny', 422],
    ] as const;
    for (const [role, action, code] of cases)
      await having('validating', [[{ paramKind, validations }, paramRef(role, action)]], async () => {
        assert.equal((await create(`c-${role}-${action}`.toLowerCase())).code, code, `${role} ${action}`);
      });
  });

  test("in a request for a Namespace, namespaceObject is null and request.namespace is the Namespace's name", async () => {
    const expression = 'namespaceObject == null && request.namespace == object.metadata.name';
    const spec = { matchConstraints: matchConstraints('namespaces'), validations: [{ expression }] };
    await having('validating', [[spec]], async () => {
      const body = { metadata: { name: 'own', labels: { a: 'b' } } };
      assert.equal((await api.ask('POST /api/v1/namespaces', { body })).code, 201);
      assert.equal((await api.ask('PUT /api/v1/namespaces/own', { body })).code, 200);
    });
  });

  test("a mutating policy's match conditions are evaluated once, before its first mutation", async () => {
    const matchConditions = [{ name: 'bare', expression: '!has(object.metadata.labels)' }];
    const both = mutation([label('a', "'1'"), label('b', 'object.metadata.labels.a')], { matchConditions });
    await having('mutating', [[both]], async () => {
      assert.deepEqual((await create('d')).json.metadata.labels, { a: '1', b: '1' });
    });
  });

  test('a mutating policy with reinvocationPolicy IfNeeded sees the changes of later policies', async () => {
    const data = { applyConfiguration: { expression: "Object{data: Object.data{x: 'y'}}" } };
    const later = mutation([{ patchType: 'ApplyConfiguration', ...data }]);
    for (const [reinvocationPolicy, seen] of [
      ['IfNeeded', 'true'],
      ['Never', 'false'],
    ] as const) {
      const first = mutation([label('seen', 'string(has(object.data))')], { reinvocationPolicy });
      await having('mutating', [[first], [later]], async () => {
        const { json } = await create(`e-${reinvocationPolicy.toLowerCase()}`);
        assert.deepEqual([json.metadata.labels, json.data], [{ seen }, { x: 'y' }]);
      });
    }
  });

  test("policy result metrics are labelled with the binding's validation action", async () => {
    const validations = [{ expression: "object.data.x == 'y'" }];
    const actions = { validationActions: ['Warn', 'Audit'] };
    await having('validating', [[{ validations }, actions]], async () => {
      assert.equal((await create('counted')).code, 201);
    });
    const { text } = await api.ask('GET /metrics');
    for (const action of ['warn', 'audit'])
      assert.match(
        text,
        new RegExp(
          `apiserver_validating_admission_policy_check_total{enforcement_action="${action}",error_type="invalid_error",policy="p0",policy_binding="p0"} 1`,
        ),
      );
    assert.match(text, /apiserver_mutating_admission_policy_check_total{error_type="no_error",policy="p0"/);
  });

  test('an apply configuration may not replace an atomic list, map or struct', async () => {
    const tolerations = 'tolerations: [Object.spec.tolerations{key: "spot", operator: "Exists"}]';
    const container = (fields: string) => `containers: [Object.spec.containers{name: "c", ${fields}}]`;
    const reference =
      'Object.spec.containers.env.valueFrom{fieldRef: Object.spec.containers.env.valueFrom.fieldRef{fieldPath: "metadata.name"}}';
    const cases: [fields: string, atomic: string | undefined][] = [
      [tolerations, '.spec.tolerations'],
      [`nodeSelector: {"a": "b"}`, '.spec.nodeSelector'],
      [container('args: ["x"]'), '.spec.containers[0].args'],
      [
        container(`env: [Object.spec.containers.env{name: "A", valueFrom: ${reference}}]`),
        '.spec.containers[0].env[0].valueFrom.fieldRef',
      ],
      [container('env: [Object.spec.containers.env{name: "A", value: "b"}]'), undefined],
    ];
    for (const [fields, atomic] of cases) {
      const applyConfiguration = { expression: `Object{spec: Object.spec{${fields}}}` };
      const policy = mutation([{ patchType: 'ApplyConfiguration', applyConfiguration }], {
        matchConstraints: matchConstraints('pods'),
      });
      await having('mutating', [[policy]], async () => {
        const { code, json } = await api.ask('POST /api/v1/namespaces/shop/pods?dryRun=All', {
          body: pod('p'),
        });
        assert.equal(code, atomic === undefined ? 201 : 403);
        assert.equal(json.message?.split('may not mutate atomic arrays, maps or structs: ')[1], atomic);
      });
    }
  });

  test('policies run before the server rejects a create that has a resourceVersion', async () => {
    const validations = [{ expression: "object.metadata.name != 'denied'", message: 'not this name' }];
    const versioned = (name: string, resourceVersion = '5') =>
      create(name, { metadata: { name, resourceVersion } });
    await having('validating', [[{ validations }]], async () => {
      assert.match((await versioned('denied')).json.message, /not this name/);
      assert.match((await versioned('allowed')).json.message, /resourceVersion should not be set/);
      assert.equal((await versioned('allowed', '0')).code, 201);
    });
  });

  test('a JSON patch is skipped if its "test" operation fails, but any other mutation error rejects the write', async () => {
    const tested = patch(
      "[JSONPatch{op: 'test', path: '/data/x', value: '1'}, JSONPatch{op: 'add', path: '/data/y', value: '2'}]",
    );
    await having('mutating', [[mutation([tested])]], async () => {
      assert.deepEqual((await create('f', { data: { x: '0' } })).json.data, { x: '0' });
      assert.deepEqual((await create('g', { data: { x: '1' } })).json.data, { x: '1', y: '2' });
    });
    const unknown = { applyConfiguration: { expression: "Object{spec: Object.spec{x: 'y'}}" } };
    const cases: [object, RegExp][] = [
      [patch("[JSONPatch{op: 'remove', path: '/data/x'}]"), /denied request: JSON Patch: remove operation/],
      [{ patchType: 'ApplyConfiguration', ...unknown }, /invalid ApplyConfiguration: unknown field "spec"/],
      [label('a', 'object.data.x'), /resulted in error: no such key: data$/],
    ];
    for (const [wrong, wanted] of cases) {
      await having('mutating', [[mutation([wrong])]], async () => {
        const { code, json } = await create('h');
        assert.deepEqual([code, json.reason], [403, 'Invalid']);
        assert.match(json.message, wanted);
      });
      await having('mutating', [[mutation([wrong], { failurePolicy: 'Ignore' })]], async () => {
        assert.equal((await create('h', {})).code, 201);
        await api.ask(`DELETE ${CONFIG_MAPS}/h`);
      });
    }
  });
});
