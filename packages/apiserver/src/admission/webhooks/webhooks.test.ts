import assert from 'node:assert/strict';
import { after, before, suite, test } from 'node:test';
import { EndpointSlice } from '@kubelab/api';
import { served } from '../../objects/lookup.ts';
import { fileWith } from '../../testing/files.ts';
import { Harness } from '../../testing/harness.ts';
import { patch, type Respond, WebhookServer } from '../../testing/webhook-server.ts';

suite('admission webhooks', () => {
  let api: Harness;
  let hooks: WebhookServer;
  let port: number;
  before(async () => {
    hooks = await WebhookServer.start(['guard.ops.svc']);
    ({ port } = hooks);
    api = await Harness.start();
    await api.namespace('default-ns');
  });
  after(async () => {
    hooks.close();
    await api.stop();
  });

  const GROUP = '/apis/admissionregistration.k8s.io/v1';
  const rules = [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['configmaps'] }];
  const webhook = (more: object = {}) => ({
    name: 'guard.example.com',
    sideEffects: 'None',
    admissionReviewVersions: ['v1'],
    clientConfig: hooks.clientConfig('/judge'),
    rules,
    ...more,
  });

  /** Runs a function with these webhooks configured, and removes them afterwards. */
  async function having(
    kind: 'validating' | 'mutating',
    webhooks: object[],
    run: () => Promise<void>,
  ): Promise<void> {
    const path = `${GROUP}/${kind}webhookconfigurations`;
    await api.make(path, { metadata: { name: 'guard' }, webhooks });
    await api.ask(`GET ${path}`);
    hooks.seen.length = 0;
    try {
      await run();
    } finally {
      await api.ask(`DELETE ${path}/guard`);
      await api.ask(`GET ${path}`);
    }
  }
  const create = (name: string, query = '', labels = {}) =>
    api.ask(`POST /api/v1/namespaces/default-ns/configmaps${query}`, {
      body: { metadata: { name, labels } },
    });

  test('webhooks are not called for reviews, and a rule that names one causes a warning', async () => {
    const reviews = [
      { ...rules[0], apiGroups: ['authentication.k8s.io'], resources: ['selfsubjectreviews'] },
    ];
    await having('validating', [webhook({ rules: reviews })], async () => {
      hooks.respond = () => ({ allowed: false });
      const asked = await api.ask('POST /apis/authentication.k8s.io/v1/selfsubjectreviews', { body: {} });
      assert.equal(asked.code, 201);
    });

    const body = { metadata: { name: 'a' }, webhooks: [webhook({ rules: reviews })] };
    const { warnings } = await api.ask(`POST ${GROUP}/validatingwebhookconfigurations?dryRun=All`, { body });
    assert.deepEqual(warnings, [
      'webhooks[0].rules[0]: selfsubjectreviews.authentication.k8s.io is excluded from admission webhooks; this rule will have no effect',
    ]);
  });

  test('a webhook gets the credentials of the user that is named after its host', async (t) => {
    const users = [
      { name: '*', user: { token: 'for-all' } },
      { name: `127.0.0.1:${port}`, user: { token: 'for-guard' } },
    ];
    const configuration = { kubeConfigFile: fileWith({ users }) };
    const plugins = [{ name: 'ValidatingAdmissionWebhook', configuration }];
    const file = fileWith({ kind: 'AdmissionConfiguration', plugins });
    const own = await Harness.start({ flags: { 'admission-control-config-file': file } });
    t.after(() => own.stop());
    const sent: unknown[] = [];
    hooks.respond = () => (response) => {
      sent.push(response.req.headers.authorization);
      response.end();
    };
    for (const kind of ['mutating', 'validating']) {
      const path = `${GROUP}/${kind}webhookconfigurations`;
      await own.make(path, { metadata: { name: 'guard' }, webhooks: [webhook({ failurePolicy: 'Ignore' })] });
      await own.ask(`GET ${path}`);
    }
    await own.make('/api/v1/namespaces/default/configmaps', { metadata: { name: 'a' } });
    assert.deepEqual(sent, [undefined, 'Bearer for-guard']);
  });

  test('a validating webhook receives the request, and can deny it with a message, warn, and add audit annotations', async () => {
    await having('validating', [webhook()], async () => {
      hooks.respond = ({ request }) =>
        request.object.metadata.name === 'bad'
          ? { allowed: false, status: { code: 403, message: 'no bad ones' } }
          : { allowed: true, warnings: ['mind the gap'] };
      const denied = await create('bad');
      assert.equal(denied.code, 403);
      assert.equal(
        denied.json.message,
        'admission webhook "guard.example.com" denied the request: no bad ones',
      );
      const allowed = await create('good');
      assert.deepEqual([allowed.code, allowed.warnings], [201, ['mind the gap']]);
      const [review] = hooks.seen;
      const { kind, resource, namespace, userInfo, dryRun, options } = { ...review?.request } as Record<
        string,
        unknown
      >;
      assert.deepEqual(
        { kind, resource, namespace, userInfo, dryRun, options },
        {
          kind: { group: '', version: 'v1', kind: 'ConfigMap' },
          resource: { group: '', version: 'v1', resource: 'configmaps' },
          namespace: 'default-ns',
          userInfo: { username: 'admin', groups: ['system:masters', 'system:authenticated'] },
          dryRun: false,
          options: { kind: 'CreateOptions', apiVersion: 'meta.k8s.io/v1' },
        },
      );
    });
  });

  test('mutating webhooks run in order, and one with reinvocationPolicy IfNeeded sees later changes', async () => {
    const first = webhook({
      name: 'first.example.com',
      reinvocationPolicy: 'IfNeeded',
      clientConfig: { ...webhook().clientConfig, url: `https://127.0.0.1:${port}/first` },
    });
    const second = webhook({
      name: 'second.example.com',
      clientConfig: { ...webhook().clientConfig, url: `https://127.0.0.1:${port}/second` },
    });
    await having('mutating', [first, second], async () => {
      hooks.respond = (review, path) => {
        const data = (review.request.object as { data?: Record<string, string> }).data ?? {};
        if (path === '/second') return patch({ op: 'add', path: '/data', value: { ...data, second: 'yes' } });
        return patch({
          op: 'add',
          path: '/data',
          value: { ...data, first: Object.keys(data).join('+') || 'alone' },
        });
      };
      const { json } = await create('patched');
      assert.deepEqual(json.data, { first: 'first+second', second: 'yes' });
      assert.deepEqual(
        hooks.seen.map(({ path }) => path),
        ['/first', '/second', '/first'],
      );
    });
  });

  test('a mutating webhook may send `null` for a patch without operations', async () => {
    await having('mutating', [webhook()], async () => {
      const answer = (text: string) => () => ({
        allowed: true,
        patchType: 'JSONPatch',
        patch: Buffer.from(text).toString('base64'),
      });
      hooks.respond = answer('null');
      assert.equal((await create('unchanged')).code, 201);
      hooks.respond = answer('{}');
      assert.match((await create('changed')).json.message, /received undecodable patch in webhook response/);
    });
  });

  test('selectors and match conditions decide which webhooks are called', async () => {
    const conditions = [
      {
        name: 'not-mine',
        expression:
          "object.metadata.name != 'mine' && authorizer.group('').resource('pods').check('list').allowed()",
      },
    ];
    const choosy = webhook({
      objectSelector: { matchLabels: { judge: 'yes' } },
      matchConditions: conditions,
    });
    await having('validating', [choosy], async () => {
      hooks.respond = () => ({ allowed: false });
      assert.equal((await create('unlabelled')).code, 201);
      assert.equal((await create('mine', '', { judge: 'yes' })).code, 201);
      const denied = await create('other', '', { judge: 'yes' });
      assert.equal(
        denied.json.message,
        'admission webhook "guard.example.com" denied the request without explanation',
      );
      assert.equal((await create('dry', '?dryRun=All', { judge: 'yes' })).code, 400);
    });
  });

  test('a failed webhook call rejects the request with a reason, unless failurePolicy is Ignore', async () => {
    const cases: [string, object, Respond, RegExp][] = [
      [
        'down',
        { clientConfig: { url: 'https://127.0.0.1:1/' } },
        () => ({}),
        /failed to call webhook: Post "https:\/\/127.0.0.1:1\/\?timeout=10s": dial tcp 127.0.0.1:1: connect: connection refused/,
      ],
      [
        'slow',
        { timeoutSeconds: 1 },
        () => () => undefined,
        /Post "https:\/\/127.0.0.1:\d+\/judge\?timeout=1s": context deadline exceeded/,
      ],
      [
        'stranger',
        { clientConfig: { url: `https://127.0.0.1:${port}/` } },
        () => ({}),
        /x509: certificate signed by unknown authority/,
      ],
      [
        'nonsense',
        {},
        () => 'hello',
        /failed calling webhook "guard.example.com": failed to call webhook: couldn't get version\/kind; json parse error/,
      ],
      [
        'other-uid',
        {},
        () => ({ uid: 'x', allowed: true }),
        /received invalid webhook response: expected response.uid="[^"]+", got "x"/,
      ],
      ['patching', {}, () => patch({}), /validating webhook may not return response.patch/],
    ];
    for (const [name, more, respond, wanted] of cases) {
      hooks.respond = respond;
      await having('validating', [webhook(more)], async () => {
        const { code, json } = await create(name);
        assert.equal(code, 500, name);
        assert.match(json.message, wanted, name);
      });
      if (name === 'slow') continue;
      await having('validating', [webhook({ ...more, failurePolicy: 'Ignore' })], async () => {
        assert.equal((await create(name)).code, 201, name);
      });
    }
    const { text } = await api.ask('GET /metrics');
    assert.match(
      text,
      /apiserver_admission_webhook_fail_open_count\{name="guard.example.com",type="validating"\} \d/,
    );
  });

  test("a webhook Service resolves to a ready endpoint, whose certificate must match the Service's name", async () => {
    await api.namespace('ops');
    const config = {
      service: { namespace: 'ops', name: 'guard', path: '/svc' },
      caBundle: hooks.caBundle,
    };
    await having('validating', [webhook({ clientConfig: config })], async () => {
      const why = async () => String((await create('by-service')).json.message);
      assert.match(
        await why(),
        /Post "https:\/\/guard.ops.svc:443\/svc\?timeout=10s": service "guard" not found/,
      );
      await api.make('/api/v1/namespaces/ops/services', {
        metadata: { name: 'guard' },
        spec: { ports: [{ port: 443 }] },
      });
      assert.match(await why(), /no endpoints available for service "guard"/);
      // Write the EndpointSlice directly to the store, because the API would reject its address.
      const slice: EndpointSlice = {
        apiVersion: 'discovery.k8s.io/v1',
        kind: 'EndpointSlice',
        metadata: {
          name: 'guard-1',
          namespace: 'ops',
          uid: 'x',
          resourceVersion: '',
          creationTimestamp: '2026-01-01T00:00:00Z',
          labels: { 'kubernetes.io/service-name': 'guard' },
        },
        addressType: 'IPv4',
        endpoints: [{ addresses: ['127.0.0.1'] }],
        ports: [{ port }],
      };
      await api.server.objects.create(served(EndpointSlice), 'ops/guard-1', slice);
      await api.ask('GET /apis/discovery.k8s.io/v1/endpointslices');
      hooks.respond = () => ({ allowed: true });
      assert.equal((await create('by-service')).code, 201);
      assert.equal(hooks.seen.at(-1)?.path, '/svc');

      // Each call picks an endpoint, so the open connection to an endpoint that was removed is not used.
      await api.ask('DELETE /apis/discovery.k8s.io/v1/namespaces/ops/endpointslices/guard-1');
      await api.ask('GET /apis/discovery.k8s.io/v1/endpointslices');
      assert.match(await why(), /no endpoints available for service "guard"/);
    });
  });

  test('a webhook receives objects in the version that its rules name', async () => {
    const autoscaler = (name: string) => ({
      metadata: { name },
      spec: {
        scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name },
        maxReplicas: 3,
        targetCPUUtilizationPercentage: 50,
      },
    });
    const path = '/apis/autoscaling/v1/namespaces/default-ns/horizontalpodautoscalers';
    const newer = {
      apiGroups: ['autoscaling'],
      apiVersions: ['v2'],
      operations: ['CREATE'],
      resources: ['horizontalpodautoscalers'],
    };
    const matchConditions = [{ name: 'has-metrics', expression: 'object.spec.metrics.size() == 1' }];
    await having('mutating', [webhook({ rules: [newer], matchConditions })], async () => {
      hooks.respond = () =>
        patch({ op: 'replace', path: '/spec/metrics/0/resource/target/averageUtilization', value: 70 });
      const made = await api.make(path, autoscaler('seen'));
      assert.equal(made.apiVersion, 'autoscaling/v1');
      assert.equal(made.spec.targetCPUUtilizationPercentage, 70);
      const request = hooks.seen[0]?.request as unknown as Record<
        string,
        { version: string; apiVersion: string }
      >;
      assert.equal(request['object']?.apiVersion, 'autoscaling/v2');
      const versions = ['kind', 'resource', 'requestKind', 'requestResource'].map(
        (name) => request[name]?.version,
      );
      assert.deepEqual(versions, ['v2', 'v2', 'v1', 'v1']);
    });
    await having('mutating', [webhook({ rules: [newer], matchPolicy: 'Exact' })], async () => {
      await api.make(path, autoscaler('unseen'));
      assert.equal(hooks.seen.length, 0);
    });
  });

  test('an invalid webhook configuration gets 422, and a webhook cannot block the deletion of its own configuration', async () => {
    const wrong = {
      name: 'short',
      clientConfig: {},
      rules,
      admissionReviewVersions: [],
      matchConditions: [{ name: 'x', expression: 'object.' }],
    };
    const { code, json } = await api.ask(`POST ${GROUP}/validatingwebhookconfigurations`, {
      body: { metadata: { name: 'w' }, webhooks: [wrong] },
    });
    assert.equal(code, 422);
    for (const part of [
      'at least three segments',
      'webhooks[0].sideEffects: Required value',
      'exactly one of url or service is required',
      'compilation failed: ERROR: <input>:1:8',
    ])
      assert.ok(json.message.includes(part), `${part}: ${json.message}`);
    const all = [{ apiGroups: ['*'], apiVersions: ['*'], operations: ['*'], resources: ['*'] }];
    await having('validating', [webhook({ rules: all })], async () => {
      hooks.respond = () => ({ allowed: false });
      assert.equal((await api.ask(`DELETE ${GROUP}/validatingwebhookconfigurations/guard`)).code, 200);
    });
  });
});
