import { factsOf } from '../facts.ts';
import type { Scenarios, Stage } from '../stage.ts';
import { type Hooks, serveHooks } from '../webhook.ts';
import { definition, named, pod, workload } from './objects.ts';

const patching = (...operations: readonly object[]) => ({
  allowed: true,
  patchType: 'JSONPatch',
  patch: Buffer.from(JSON.stringify(operations)).toString('base64'),
});

const HOOKS: Hooks = {
  /**
   * Rejects the request and lists every field of the review as a cause, so that the reviews can be compared.
   */
  echo(request) {
    const facts = [...factsOf(request)].filter(
      ([path, value]) => !/^userInfo\.(extra|uid)/.test(path) && !['null', '{}'].includes(value),
    );
    const causes = facts.map(([field, reason]) => ({ field, reason }));
    return { allowed: false, status: { code: 422, reason: 'Invalid', details: { causes } } };
  },
  deny: () => ({ allowed: false, warnings: ['one'] }),
  mild: () => ({ allowed: false, status: { code: 200, message: 'no' } }),
  warn: () => ({ allowed: true, warnings: ['one', 'two', 'one'] }),
  sidecar: () => patching({ op: 'add', path: '/spec/containers/-', value: { name: 'side', image: 'side' } }),
  count: ({ object }) => {
    const count = String((object as ReturnType<typeof pod>).spec.containers.length);
    return patching({ op: 'add', path: '/metadata/labels/containers', value: count });
  },
  invalid: () => patching({ op: 'add', path: '/metadata/labels/a', value: 'not a value' }),
  astray: () => patching({ op: 'remove', path: '/spec/absent' }),
  mistyped: () => patching({ op: 'add', path: '/spec/containers', value: 'text' }),
  unknown: () => patching({ op: 'add', path: '/spec/unknown', value: 'text' }),
  untyped: () => ({ ...patching(), patchType: undefined }),
  stranger: () => ({ allowed: true, uid: 'another' }),
  convert: ({ objects, desiredAPIVersion: apiVersion }) => ({
    result: { status: 'Success' },
    convertedObjects: (objects as { spec: { size?: number; amount?: number } }[]).map(
      ({ spec, ...object }) => ({
        ...object,
        apiVersion,
        spec: { size: spec.amount, amount: spec.size },
      }),
    ),
  }),
};

const inNamespace = (s: Stage) => ({ matchLabels: { 'kubernetes.io/metadata.name': s.namespace } });
const rule = (operations: readonly string[], resources: readonly string[]) => ({
  apiGroups: ['*'],
  apiVersions: ['*'],
  operations,
  resources,
});

/**
 * Registers one webhook for each entry in `hooks`. By default, a webhook is called for new pods whose `app`
 * label equals its name. The entry's fields override the defaults.
 */
async function configure(s: Stage, kind: string, hooks: Readonly<Record<string, object>>): Promise<void> {
  const clientConfig = await serveHooks(HOOKS);
  const webhooks = Object.entries(hooks).map(([name, fields]) => ({
    name: `${name}.example.com`,
    clientConfig: clientConfig(name),
    admissionReviewVersions: ['v1'],
    sideEffects: 'None',
    namespaceSelector: inNamespace(s),
    objectSelector: { matchLabels: { app: name } },
    rules: [rule(['CREATE'], ['pods'])],
    ...fields,
  }));
  await s.create(`${kind}webhookconfigurations`, { ...named(s.namespace), webhooks });
}

async function policy(s: Stage, name: string, spec: object, binding: object = {}): Promise<void> {
  const matchConstraints = {
    resourceRules: [rule(['CREATE', 'UPDATE', 'DELETE'], ['configmaps'])],
    objectSelector: { matchLabels: { app: name } },
  };
  await s.create('validatingadmissionpolicies', { ...named(name), spec: { matchConstraints, ...spec } });
  const matchResources = { namespaceSelector: inNamespace(s) };
  await s.create('validatingadmissionpolicybindings', {
    ...named(name),
    spec: { policyName: name, validationActions: ['Deny'], matchResources, ...binding },
  });
}

const labelled = (app: string, data: object = {}) => ({ metadata: { name: app, labels: { app } }, data });
const demands = (expression: string, more: object = {}) => ({ validations: [{ expression, ...more }] });

export const admission: Scenarios = {
  async 'validating-webhooks'(s) {
    const hooks = {
      deny: {},
      mild: {},
      warn: {},
      broken: {},
      ignored: { failurePolicy: 'Ignore' },
      stranger: {},
      sidecar: {},
      skipped: { matchConditions: [{ name: 'never', expression: 'object.metadata.name == "other"' }] },
      unsure: { matchConditions: [{ name: 'fails', expression: 'object.spec.absent == 1' }] },
    };
    await configure(s, 'validating', {
      Wrong: { sideEffects: 'Some', timeoutSeconds: 31, rules: [rule(['*', 'GET'], ['*', 'pods'])] },
    });
    await configure(s, 'validating', hooks);
    await s.untilDryRun('pods', pod('deny'), 400);
    for (const name of Object.keys(hooks)) await s.create('pods?dryRun=All', pod(name));
    await s.create('replicasets', workload('deny'));
    await s.until('replicasets/deny', 'status.conditions.ReplicaFailure.status', 'True');
    await s.see('replicasets');
    await s.kubectl(`get validatingwebhookconfigurations ${s.namespace}`);
  },

  async 'mutating-webhooks'(s) {
    const objectSelector = { matchLabels: { app: 'sidecar' } };
    const others = {
      invalid: {},
      astray: { failurePolicy: 'Ignore' },
      mistyped: {},
      unknown: {},
      untyped: {},
    };
    await configure(s, 'mutating', {
      count: { objectSelector, reinvocationPolicy: 'IfNeeded' },
      sidecar: {},
      ...others,
    });
    await s.untilDryRun('pods', pod('invalid'), 422);
    for (const name of ['sidecar', ...Object.keys(others)]) await s.create('pods?dryRun=All', pod(name));
  },

  async 'reviews-of-webhooks'(s) {
    await s.create('pods', pod('echo', { schedulingGates: [{ name: 'example.com/wait' }] }));
    await s.create('configmaps', labelled('echo'));
    await s.create('statefulsets', workload('echo', { replicas: 0 }));
    await s.until('statefulsets/echo', 'status.observedGeneration', 1);
    const resources = [
      'configmaps',
      'services',
      'statefulsets/scale',
      'pods/eviction',
      'pods/exec',
      'pods/binding',
    ];
    const echo = { objectSelector: {}, rules: [rule(['*'], resources)] };
    await configure(s, 'validating', { echo });
    await configure(s, 'mutating', {
      echo: { objectSelector: {}, rules: [rule(['CREATE'], ['jobs', 'secrets'])] },
    });
    await s.untilDryRun('configmaps', named('new'), 422);
    await s.untilDryRun('secrets', named('new'), 422);
    await s.create('configmaps?dryRun=All&fieldManager=me&fieldValidation=Strict', {
      metadata: { generateName: 'new-' },
    });
    await s.create('secrets', { metadata: { generateName: 'new-' }, stringData: { a: 'b' } });
    await s.create('jobs', workload('new'));
    await s.create('services', { ...named('new'), spec: { ports: [{ port: 80 }] } });
    await s.patch('configmaps/echo?fieldManager=me', { data: { a: 'b' } });
    await s.apply('configmaps/new?fieldManager=me', { apiVersion: 'v1', kind: 'ConfigMap', ...named('new') });
    await s.replace('configmaps/echo', labelled('echo', { a: 'c' }));
    await s.delete('configmaps/echo', 'Foreground');
    await s.delete('configmaps?labelSelector=app');
    await s.patch('statefulsets/echo/scale', { spec: { replicas: 1 } }, 'merge');
    await s.create('pods/echo/binding', { ...named('echo'), target: { name: 'node-1' } });
    await s.get('pods/echo/exec?command=ls&stdout=true');
    await s.evict();
    await s.delete(`validatingwebhookconfigurations/${s.namespace}`);
  },

  async 'conversion-webhook'(s) {
    const version = (name: string, field: string) => ({
      name,
      served: true,
      storage: name === 'v1',
      deprecated: name === 'v1',
      schema: {
        openAPIV3Schema: {
          type: 'object',
          properties: { spec: { type: 'object', properties: { [field]: { type: 'integer', default: 1 } } } },
        },
      },
    });
    const clientConfig = (await serveHooks(HOOKS))('convert');
    const conversion = { strategy: 'Webhook', webhook: { clientConfig, conversionReviewVersions: ['v1'] } };
    const target = 'customresourcedefinitions/widgets.example.com';
    const newer = `/apis/example.com/v2/namespaces/${s.namespace}/widgets`;
    const widget = (spec: object) => ({
      apiVersion: 'example.com/v2',
      kind: 'Widget',
      ...named('one'),
      spec,
    });
    await s.create(
      'customresourcedefinitions',
      definition('Widget', 'example.com', {
        conversion,
        versions: [version('v1', 'size'), version('v2', 'amount')],
      }),
    );
    await s.until('widgets', 'code', 200);
    await s.create(newer, widget({ amount: 3 }));
    await s.get('widgets/one');
    await s.patch('widgets/one', { spec: { size: 4 } }, 'merge');
    await s.apply(`${newer}/one?fieldManager=me`, widget({ amount: 5 }));
    await s.apply(`${newer}/one?fieldManager=me&force=true`, widget({ amount: 5 }));
    await s.get(newer);
    await s.create('widgets', widget({}));
    await s.kubectl('get widgets -o jsonpath={.items[*].apiVersion}');
    await s.patch(target, { spec: { versions: [{ ...version('v2', 'amount'), storage: true }] } }, 'merge');
    await s.see(target);
  },

  async 'policies-of-many-kinds'(s) {
    const paramKind = { apiVersion: 'v1', kind: 'ConfigMap' };
    const withinLimit = { paramKind, ...demands('size(object.data) <= int(params.data.most)') };
    const paramRef = (name: string, parameterNotFoundAction: string) => ({
      paramRef: { name, parameterNotFoundAction },
    });
    const policies: Readonly<Record<string, readonly [spec: object, binding?: object]>> = {
      warned: [demands('false'), { validationActions: ['Warn', 'Audit'] }],
      limited: [withinLimit, paramRef('limit', 'Deny')],
      lacking: [withinLimit, paramRef('absent', 'Deny')],
      lenient: [withinLimit, paramRef('absent', 'Allow')],
      failing: [demands('object.data.absent == ""')],
      forgiven: [{ failurePolicy: 'Ignore', ...demands('object.data.absent == ""') }],
      unmatched: [
        { matchConditions: [{ name: 'never', expression: 'request.dryRun' }], ...demands('false') },
      ],
      variable: [
        {
          variables: [{ name: 'keys', expression: 'object.data.map(key, key.upperAscii())' }],
          ...demands('!("A" in variables.keys)', {
            messageExpression: 'variables.keys.join()',
            reason: 'RequestEntityTooLarge',
          }),
        },
      ],
      libraries: [
        demands(
          'quantity("1Gi").isGreaterThan(quantity("1G")) && url("https://a.example/b").getHost() == "a.example" && ' +
            'cidr("192.0.2.0/24").containsIP("192.0.2.1") && object.?data.?c.orValue("none") == "none" && ' +
            'sets.contains([1, 2], [1]) && !format.dns1123Label().validate("web").hasValue()',
        ),
      ],
      authorized: [
        demands(
          'authorizer.group("").resource("secrets").check("get").allowed() && namespaceObject.metadata.name == request.namespace',
        ),
      ],
      frozen: [demands('oldObject == null')],
      unparsed: [demands('object.'), { validationActions: ['Deny', 'Warn'] }],
      last: [demands('false')],
    };
    await s.create('configmaps', labelled('limit', { most: '1' }));
    for (const [name, [spec, binding]] of Object.entries(policies)) await policy(s, name, spec, binding);
    await s.untilDryRun('configmaps', labelled('last'), 422);
    for (const name of Object.keys(policies))
      await s.create('configmaps', labelled(name, { a: '1', b: '2' }));
    await s.patch('configmaps/frozen', { data: { a: '2' } });
    await s.delete('configmaps/frozen');
    await policy(s, 'mistyped', {
      matchConstraints: {
        resourceRules: [{ ...rule(['CREATE'], ['podtemplates']), apiGroups: [''], apiVersions: ['v1'] }],
      },
      ...demands('object.replicas > 1'),
    });
    await s.until(
      'validatingadmissionpolicies/mistyped',
      'status.typeChecking.expressionWarnings.0.fieldRef',
      'spec.validations[0].expression',
    );
    await s.kubectl('get validatingadmissionpolicies/limited validatingadmissionpolicybindings/limited');
    await s.delete('validatingadmissionpolicybindings/frozen');
  },
};
