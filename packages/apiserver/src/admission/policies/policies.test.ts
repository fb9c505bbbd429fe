import assert from 'node:assert/strict';
import { after, before, suite, test } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { Harness } from '../../testing/harness.ts';

const GROUP = '/apis/admissionregistration.k8s.io/v1';
const deployments = {
  resourceRules: [
    {
      apiGroups: ['apps'],
      apiVersions: ['v1'],
      operations: ['CREATE', 'UPDATE'],
      resources: ['deployments'],
    },
  ],
};
const deployment = (name: string, replicas = 1, labels = {}) => {
  const template = { metadata: { labels: { app: name } }, spec: { containers: [{ name: 'c', image: 'x' }] } };
  return {
    metadata: { name, labels },
    spec: { replicas, selector: { matchLabels: { app: name } }, template },
  };
};

suite('admission policies', () => {
  let api: Harness;
  before(async () => {
    api = await Harness.start();
    await api.namespace('shop');
  });
  after(() => api.stop());

  async function having(
    kind: 'validating' | 'mutating',
    spec: object,
    binding: object,
    run: () => Promise<void>,
  ): Promise<void> {
    const [policies, bindings] = [
      `${GROUP}/${kind}admissionpolicies`,
      `${GROUP}/${kind}admissionpolicybindings`,
    ];
    await api.make(policies, { metadata: { name: 'limits' }, spec });
    await api.make(bindings, { metadata: { name: 'here' }, spec: { policyName: 'limits', ...binding } });
    await api.ask(`GET ${bindings}`);
    try {
      await run();
    } finally {
      await api.ask(`DELETE ${bindings}/here`);
      await api.ask(`DELETE ${policies}/limits`);
      await api.ask(`GET ${bindings}`);
    }
  }
  const create = (name: string, replicas?: number, labels?: object) =>
    api.ask('POST /apis/apps/v1/namespaces/shop/deployments', { body: deployment(name, replicas, labels) });

  test('validations can use parameters, variables and custom messages', async () => {
    await api.make('/api/v1/namespaces/shop/configmaps', {
      metadata: { name: 'max' },
      data: { replicas: '3' },
    });
    const spec = {
      matchConstraints: deployments,
      paramKind: { apiVersion: 'v1', kind: 'ConfigMap' },
      matchConditions: [{ name: 'people', expression: "!('system:nodes' in request.userInfo.groups)" }],
      variables: [{ name: 'most', expression: 'int(params.data.replicas)' }],
      validations: [
        {
          expression: 'object.spec.replicas <= variables.most',
          messageExpression: "'at most ' + string(variables.most) + ' in ' + namespaceObject.metadata.name",
          reason: 'Forbidden',
        },
      ],
    };
    await having(
      'validating',
      spec,
      { validationActions: ['Deny'], paramRef: { name: 'max', parameterNotFoundAction: 'Deny' } },
      async () => {
        assert.equal((await create('small', 3)).code, 201);
        const { code, json } = await create('large', 4);
        assert.deepEqual([code, json.reason], [403, 'Forbidden']);
        assert.equal(
          json.message,
          `deployments.apps "large" is forbidden: ValidatingAdmissionPolicy 'limits' with binding 'here' denied request: at most 3 in shop`,
        );
      },
    );
  });

  test('a scale request is validated as a Scale object, and only matches rules for the scale subresource', async () => {
    const merge = 'application/merge-patch+json';
    const scale = () =>
      api.ask('PATCH /apis/apps/v1/namespaces/shop/deployments/small/scale', {
        body: { spec: { replicas: 9 } },
        type: merge,
      });
    const rule = deployments.resourceRules[0];
    const spec = {
      matchConstraints: { resourceRules: [{ ...rule, resources: ['deployments/scale'] }] },
      validations: [{ expression: "object.kind == 'Scale' && object.spec.replicas <= 3" }],
    };
    await having('validating', spec, { validationActions: ['Deny'] }, async () => {
      assert.equal((await scale()).code, 422);
      assert.equal((await create('large', 9)).code, 201);
    });
    await having(
      'validating',
      { ...spec, matchConstraints: deployments },
      { validationActions: ['Deny'] },
      async () => {
        assert.equal((await scale()).code, 200);
      },
    );
  });

  test('a binding can warn instead of denying, and can select by namespace labels', async () => {
    const spec = {
      matchConstraints: deployments,
      validations: [{ expression: "'team' in object.metadata.labels", message: 'whose is it?' }],
    };
    await having('validating', spec, { validationActions: ['Warn', 'Audit'] }, async () => {
      const { code, warnings } = await create('nobodys', 1, { a: 'b' });
      assert.equal(code, 201);
      assert.deepEqual(warnings, [
        "Validation failed for ValidatingAdmissionPolicy 'limits' with binding 'here': whose is it?",
      ]);
    });
    const elsewhere = { namespaceSelector: { matchLabels: { env: 'production' } } };
    await having('validating', spec, { validationActions: ['Deny'], matchResources: elsewhere }, async () => {
      assert.equal((await create('free', 1, { a: 'b' })).code, 201);
    });
  });

  test('policies can call the authorizer, and fail closed when an expression fails', async () => {
    const spec = {
      matchConstraints: deployments,
      validations: [
        {
          expression:
            "authorizer.requestResource.check('escape').allowed() || object.metadata.annotations['x'] == 'y'",
        },
      ],
    };
    await having('validating', spec, { validationActions: ['Deny'] }, async () => {
      assert.equal((await create('masters')).code, 201);
      await api.make('/apis/rbac.authorization.k8s.io/v1/clusterrolebindings', {
        metadata: { name: 'eve' },
        roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'edit' },
        subjects: [{ kind: 'User', apiGroup: 'rbac.authorization.k8s.io', name: 'eve' }],
      });
      const body = deployment('eves');
      const { code, json } = await api.ask('POST /apis/apps/v1/namespaces/shop/deployments', {
        as: 'eve',
        body,
      });
      assert.equal(code, 422);
      assert.match(json.message, /resulted in error: no such key: annotations/);
    });
  });

  test('policies apply to webhook configurations, but not to policies and their bindings', async () => {
    const everything = {
      apiGroups: ['admissionregistration.k8s.io'],
      apiVersions: ['*'],
      operations: ['*'],
      resources: ['*'],
    };
    const spec = {
      matchConstraints: { resourceRules: [everything] },
      validations: [{ expression: 'false' }],
    };
    await having('validating', spec, { validationActions: ['Deny'] }, async () => {
      const body = { metadata: { name: 'hooks' } };
      assert.equal((await api.ask(`POST ${GROUP}/validatingwebhookconfigurations`, { body })).code, 422);
    });
    assert.equal((await api.ask(`GET ${GROUP}/validatingadmissionpolicies/limits`)).code, 404);
  });

  test('mutating policies apply configurations and JSON patches', async () => {
    const spec = {
      matchConstraints: deployments,
      reinvocationPolicy: 'Never',
      mutations: [
        {
          patchType: 'ApplyConfiguration',
          applyConfiguration: {
            expression:
              'Object{spec: Object.spec{template: Object.spec.template{spec: Object.spec.template.spec{' +
              "containers: [Object.spec.template.spec.containers{name: 'helper', image: 'helper:1'}]}}}}",
          },
        },
        {
          patchType: 'JSONPatch',
          jsonPatch: {
            expression:
              "[JSONPatch{op: 'add', path: '/metadata/labels', value: {'containers': string(size(object.spec.template.spec.containers))}}]",
          },
        },
      ],
    };
    await having('mutating', spec, {}, async () => {
      const { code, json } = await create('helped');
      assert.equal(code, 201, json.message);
      assert.deepEqual(
        json.spec.template.spec.containers.map(({ name }: { name: string }) => name),
        ['c', 'helper'],
      );
      assert.deepEqual(json.metadata.labels, { containers: '2' });
    });
  });

  test('a JSON patch that cannot be decoded strictly fails the request, whatever the failure policy', async () => {
    for (const [path, message] of [
      ['/spec/Paused', /strict decoding error: unknown field "spec.Paused"/],
      ['/spec/replicas', /cannot unmarshal bool/],
    ] as const) {
      const expression = `[JSONPatch{op: 'add', path: '${path}', value: true}]`;
      const mutations = [{ patchType: 'JSONPatch', jsonPatch: { expression } }];
      const spec = {
        matchConstraints: deployments,
        reinvocationPolicy: 'Never',
        failurePolicy: 'Ignore',
        mutations,
      };
      await having('mutating', spec, {}, async () => {
        const { code, json } = await create('misspelt');
        assert.equal(code, 500);
        assert.match(json.message, message);
      });
    }
  });

  test('policies that do not compile are rejected, and type errors are reported in the status', async () => {
    const wrong = { matchConstraints: deployments, validations: [{ expression: 'object.spec.replicas <' }] };
    const refused = await api.ask(`POST ${GROUP}/validatingadmissionpolicies`, {
      body: { metadata: { name: 'w' }, spec: wrong },
    });
    assert.equal(refused.code, 422);
    assert.match(
      refused.json.message,
      /spec.validations\[0\].expression: Invalid value: "object.spec.replicas <": compilation failed: ERROR/,
    );
    const misspelt = {
      matchConstraints: deployments,
      validations: [{ expression: 'object.spec.replicsa <= 5' }],
    };
    const made = await api.make(`${GROUP}/validatingadmissionpolicies`, {
      metadata: { name: 'm' },
      spec: misspelt,
    });
    const [warning] = made.status.typeChecking.expressionWarnings;
    assert.equal(warning.fieldRef, 'spec.validations[0].expression');
    assert.match(
      warning.warning,
      /^apps\/v1, Kind=Deployment: ERROR: <input>:1:12: undefined field 'replicsa'/,
    );
  });

  test('expressions are type-checked against custom resources and parameters', async () => {
    const spec = { type: 'object', properties: { size: { type: 'integer' } } };
    const schema = { openAPIV3Schema: { type: 'object', properties: { spec } } };
    await api.make('/apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
      metadata: { name: 'boxes.example.com' },
      spec: {
        group: 'example.com',
        scope: 'Cluster',
        names: { plural: 'boxes', kind: 'Box' },
        versions: [{ name: 'v1', served: true, storage: true, schema }],
      },
    });
    await eventually('boxes', async () => (await api.ask('GET /apis/example.com/v1/boxes')).code === 200);
    const rule = {
      apiGroups: ['example.com'],
      apiVersions: ['v1'],
      operations: ['CREATE'],
      resources: ['boxes'],
    };
    const expressions = [
      "object.spec.size > 1 && object.metadata.labels.a == params.data.a && object.kind == 'Box'",
      "object.spec.size > '1'",
      'object.spec.weight < 10',
      "params.date.a == 'b'",
    ];
    const made = await api.make(`${GROUP}/validatingadmissionpolicies?dryRun=All`, {
      metadata: { name: 'boxes' },
      spec: {
        matchConstraints: { resourceRules: [rule] },
        paramKind: { apiVersion: 'v1', kind: 'ConfigMap' },
        validations: expressions.map((expression) => ({ expression })),
      },
    });
    assert.deepEqual(
      made.status.typeChecking.expressionWarnings.map(
        ({ warning }: { warning: string }) => /: ERROR: \S+ (.*)/.exec(warning)?.[1],
      ),
      [
        "found no matching overload for '_>_' applied to '(int, string)'",
        "undefined field 'weight'",
        "undefined field 'date'",
      ],
    );
  });

  test('policies see and mutate objects in the version that their rules name', async () => {
    const newer = {
      apiGroups: ['autoscaling'],
      apiVersions: ['v2'],
      operations: ['CREATE'],
      resources: ['horizontalpodautoscalers'],
    };
    const autoscaler = (name: string, targetCPUUtilizationPercentage: number) =>
      api.ask('POST /apis/autoscaling/v1/namespaces/shop/horizontalpodautoscalers', {
        body: {
          metadata: { name },
          spec: {
            scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name },
            maxReplicas: 3,
            targetCPUUtilizationPercentage,
          },
        },
      });
    const target = 'object.spec.metrics[0].resource.target.averageUtilization';
    const matchConstraints = { resourceRules: [newer] };
    const validations = [{ expression: `${target} < 90`, message: 'too hot' }];
    await having(
      'validating',
      { matchConstraints, validations },
      { validationActions: ['Deny'] },
      async () => {
        assert.match((await autoscaler('hot', 95)).json.message, /too hot/);
        assert.equal((await autoscaler('cool', 50)).code, 201);
      },
    );
    const expression = '[JSONPatch{op: "replace", path: "/spec/maxReplicas", value: 7}]';
    const mutations = [{ patchType: 'JSONPatch', jsonPatch: { expression } }];
    await having('mutating', { matchConstraints, mutations, reinvocationPolicy: 'Never' }, {}, async () => {
      const { json } = await autoscaler('wide', 50);
      assert.deepEqual([json.spec.maxReplicas, json.spec.targetCPUUtilizationPercentage], [7, 50]);
    });
  });
});
