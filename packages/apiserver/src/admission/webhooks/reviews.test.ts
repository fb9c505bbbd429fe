import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { realClock } from '@kubelab/component-base';
import { fileWith } from '../../testing/files.ts';
import { Harness } from '../../testing/harness.ts';
import { patch, type Respond, WebhookServer } from '../../testing/webhook-server.ts';

const GROUP = '/apis/admissionregistration.k8s.io/v1';
const POLICY = `apiVersion: audit.k8s.io/v1
kind: Policy
omitStages: [RequestReceived]
rules:
- level: Metadata
  resources: [{ group: "", resources: [secrets] }]
- level: Request
`;

suite('webhook requests and responses', () => {
  let api: Harness;
  let hooks: WebhookServer;
  let folder: string;
  let aheadMs = 0;
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'kubelab-webhooks-'));
    const flags = { 'audit-policy-file': fileWith(POLICY), 'audit-log-path': join(folder, 'audit.log') };
    hooks = await WebhookServer.start();
    api = await Harness.start({
      flags,
      clock: { ...realClock, monotonic: () => realClock.monotonic() + aheadMs },
    });
    await api.namespace('shop');
  });
  after(async () => {
    hooks.close();
    await api.stop();
    await rm(folder, { recursive: true });
  });

  const webhook = (path: string, more: object = {}) => ({
    name: `${path}.example.com`,
    sideEffects: 'None',
    admissionReviewVersions: ['v1'],
    clientConfig: hooks.clientConfig(`/${path}`),
    rules: [{ apiGroups: ['*'], apiVersions: ['*'], operations: ['*'], resources: ['*/*'] }],
    ...more,
  });

  async function having(
    kind: 'validating' | 'mutating',
    webhooks: object[],
    respond: Respond,
    run: () => Promise<void>,
  ): Promise<void> {
    const path = `${GROUP}/${kind}webhookconfigurations`;
    await api.make(path, { metadata: { name: 'guard' }, webhooks });
    await api.ask(`GET ${path}`);
    hooks.seen.length = 0;
    hooks.respond = respond;
    try {
      await run();
    } finally {
      await api.ask(`DELETE ${path}/guard`);
      await api.ask(`GET ${path}`);
    }
  }
  const allow = () => ({ allowed: true });
  const CONFIG_MAPS = '/api/v1/namespaces/shop/configmaps';
  const create = (metadata: object, query = '') =>
    api.ask(`POST ${CONFIG_MAPS}${query}`, { body: { metadata } });
  const annotations = async (): Promise<Record<string, string>> => {
    const lines = (await readFile(join(folder, 'audit.log'), 'utf8')).trim().split('\n');
    return JSON.parse(lines.at(-1) ?? '').annotations;
  };

  test("repeated and trailing slashes are removed from a webhook's path", async () => {
    const webhooks = ['//one', '/two//deep/', '//'].map((path, index) =>
      webhook(`w${index}`, { clientConfig: hooks.clientConfig(path) }),
    );
    await having('mutating', webhooks, allow, async () => {
      await create({ name: 'cleaned' }, '?dryRun=All');
      assert.deepEqual(
        hooks.seen.map(({ path }) => path),
        ['/one', '/two/deep', '/'],
      );
    });
  });

  test('the generated name and uid are set after mutating webhooks and before validating ones', async () => {
    await having('mutating', [webhook('m')], allow, async () => {
      const { json } = await create({ generateName: 'web-' });
      assert.match(json.metadata.name, /^web-\w{5}$/);
      const { name, object } = hooks.seen[0]?.request ?? {};
      assert.equal(name, undefined);
      const { managedFields: _, ...metadata } = object?.metadata ?? {};
      assert.deepEqual(metadata, { generateName: 'web-', namespace: 'shop' });
    });
    await having('validating', [webhook('v')], allow, async () => {
      const { json } = await create({ generateName: 'web-' });
      const { name, object } = hooks.seen[0]?.request ?? {};
      assert.deepEqual([name, object?.metadata.name], [json.metadata.name, json.metadata.name]);
    });
  });

  test('a review has the correct request.options for server-side apply, and request.namespace for a Namespace', async () => {
    await having('validating', [webhook('v')], allow, async () => {
      const apply = () =>
        api.ask(`PATCH ${CONFIG_MAPS}/applied?fieldManager=me`, {
          type: 'application/apply-patch+yaml',
          body: { apiVersion: 'v1', kind: 'ConfigMap', data: { at: String(hooks.seen.length) } },
        });
      assert.deepEqual([(await apply()).code, (await apply()).code], [201, 200]);
      await api.make('/api/v1/namespaces', { metadata: { name: 'self' } });
      const told = hooks.seen.map(({ request }) => [request.options?.kind, request.namespace]);
      assert.deepEqual(told, [
        ['CreateOptions', 'shop'],
        ['UpdateOptions', 'shop'],
        ['CreateOptions', 'self'],
      ]);
    });
  });

  test('validating webhooks are called for token requests and evictions, but not for the pod deletion that follows', async () => {
    await api.make('/api/v1/namespaces/shop/pods', {
      metadata: { name: 'p' },
      spec: { containers: [{ name: 'c', image: 'i' }] },
    });
    const ask = (path: string, body: object) => api.ask(`POST /api/v1/namespaces/shop/${path}`, { body });
    const evict = () => ask('pods/p/eviction', { metadata: { name: 'p' } });
    await having(
      'validating',
      [webhook('v')],
      () => ({ allowed: false }),
      async () => {
        assert.match((await evict()).json.message, /denied the request/);
        const token = await ask('serviceaccounts/default/token', { spec: { audiences: [] } });
        assert.match(token.json.message, /denied the request/);
      },
    );
    await having('validating', [webhook('v')], allow, async () => {
      assert.equal((await evict()).code, 201);
      assert.deepEqual(
        hooks.seen.map(({ request }) => [request.operation, request.object?.metadata.namespace]),
        [['CREATE', 'shop']],
      );
    });
  });

  test('an AdmissionReview for a deletecollection request has oldObject but no request.name', async () => {
    await create({ name: 'one-of-many', labels: { many: 'true' } });
    await having('validating', [webhook('v')], allow, async () => {
      await api.ask(`DELETE ${CONFIG_MAPS}?labelSelector=many`);
      const { name, oldObject } = hooks.seen[0]?.request ?? {};
      assert.deepEqual([name, oldObject?.metadata.name], [undefined, 'one-of-many']);
    });
  });

  test('validating webhooks can deny pod proxy and exec requests, and receive the options of the CONNECT', async () => {
    await api.make('/api/v1/namespaces/shop/pods', {
      metadata: { name: 'connected' },
      spec: { containers: [{ name: 'c', image: 'i' }] },
    });
    await having(
      'validating',
      [webhook('v')],
      () => ({ allowed: false }),
      async () => {
        const { json } = await api.ask('GET /api/v1/namespaces/shop/pods/connected/proxy/a/b?path=x');
        assert.match(json.message, /denied the request/);
        const { operation, object, oldObject, options } = hooks.seen[0]?.request ?? {};
        assert.deepEqual(
          [operation, object?.kind, oldObject, options],
          ['CONNECT', 'PodProxyOptions', null, null],
        );
        const plain = await api.ask('GET /api/v1/namespaces/shop/pods/connected/exec?command=ls');
        assert.match(plain.json.message, /denied the request/);
      },
    );
  });

  test('a webhook that denies an update is only called once', async () => {
    await create({ name: 'kept' });
    await having(
      'validating',
      [webhook('v')],
      () => ({ allowed: false }),
      async () => {
        assert.equal((await api.ask(`DELETE ${CONFIG_MAPS}/kept`)).code, 400);
        assert.equal(hooks.seen.length, 1);
      },
    );
  });

  test('a v1beta1 webhook gets a v1beta1 review, and its response needs no uid or patchType', async () => {
    const old = webhook('old', { admissionReviewVersions: ['v0', 'v1beta1', 'v1'] });
    const { patch: encoded } = patch({ op: 'add', path: '/data', value: { by: 'old' } }) as { patch: string };
    const answer = JSON.stringify({ response: { allowed: true, patch: encoded } });
    await having(
      'mutating',
      [old],
      () => answer,
      async () => {
        assert.deepEqual((await create({ name: 'old' })).json.data, { by: 'old' });
        assert.equal(hooks.seen[0]?.apiVersion, 'admission.k8s.io/v1beta1');
      },
    );
  });

  test('requests are still admitted if a webhook closes a reused keep-alive connection', async () => {
    const used = new Set<unknown>();
    const respond: Respond =
      ({ request }) =>
      (response) => {
        const { socket } = response;
        if (used.has(socket)) socket?.destroy();
        used.add(socket);
        const answer = { uid: request.uid, allowed: true };
        response.end(
          JSON.stringify({ apiVersion: 'admission.k8s.io/v1', kind: 'AdmissionReview', response: answer }),
        );
      };
    await having('validating', [webhook('v')], respond, async () => {
      for (const name of ['x', 'y', 'z']) assert.equal((await create({ name })).code, 201, name);
    });
  });

  test('the request timeout applies to all webhook calls combined, even with failurePolicy Ignore', async () => {
    const slow = ['first', 'second'].map((path) =>
      webhook(path, { failurePolicy: 'Ignore', timeoutSeconds: 20 }),
    );
    const never: Respond = () => () => undefined;
    await having('mutating', slow, never, async () => {
      const { code, json } = await create({ name: 'late' }, '?timeout=300ms');
      assert.equal(code, 504);
      assert.equal(
        json.message,
        'Timeout: the server was unable to return a response in the time allotted, but may still be processing the request',
      );
      assert.equal(hooks.seen.length, 1);
    });
  });

  test('TIME-1 a write has 34 seconds, and is not stored after that or after its client has gone', async () => {
    const allowLater =
      (meanwhile: () => void): Respond =>
      () => {
        meanwhile();
        return { allowed: true };
      };
    const rules = [
      { apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['configmaps'] },
    ];
    const gone = new AbortController();
    const cases = [
      ['overdue', () => void (aheadMs += 35_000), undefined],
      ['abandoned', () => gone.abort(), gone.signal],
    ] as const;
    for (const [name, meanwhile, signal] of cases)
      await having('validating', [webhook('slow', { rules })], allowLater(meanwhile), async () => {
        const path = '/api/v1/namespaces/default/configmaps';
        const response = await api.raw(`POST ${path}`, { body: { metadata: { name } } }, signal);
        assert.equal(response.code, 504);
        assert.equal(hooks.seen.length, 1);
        assert.equal((await api.ask(`GET ${path}/${name}`)).code, 404);
      });
  });

  test('an invalid response is reported with its reason, and the metrics record the error type', async () => {
    const code = (status: number, text: string) => (): ReturnType<Respond> => (response) => {
      response.writeHead(status);
      response.end(text);
    };
    const cases: [string, Respond, number, RegExp][] = [
      ['type', () => ({ allowed: 'yes' }), 500, /cannot unmarshal string into .*allowed of type bool/],
      ['text', () => '', 500, /0-length response with status code: 200/],
      ['busy', code(429, 'x'), 500, /has received too many requests/],
      ['stopped', code(403, 'not you'), 500, /failed to call webhook: not you/],
      ['status', code(500, '{"kind":"Status","status":"Failure","message":"mine"}'), 500, /webhook: mine$/],
      [
        'missing',
        () => patch({ op: 'remove', path: '/data/x' }),
        500,
        /remove operation does not apply: .*\/data\/x/,
      ],
      [
        'elsewhere',
        () => patch({ op: 'add', path: '/metadata/namespace', value: 'default' }),
        400,
        /namespace/,
      ],
      ['code', () => ({ allowed: false, status: { code: 4000 } }), 500, /without explanation/],
    ];
    for (const [name, respond, wantedCode, wanted] of cases)
      await having('mutating', [webhook(name)], respond, async () => {
        const { code: given, json } = await create({ name });
        assert.equal(given, wantedCode, name);
        assert.match(json.message, wanted, name);
      });
    const { text } = await api.ask('GET /metrics');
    for (const [name, cause, rejection] of [
      ['type', 'calling_webhook_error', 503],
      ['busy', 'calling_webhook_error', 429],
      ['missing', 'apiserver_internal_error', 0],
      ['code', 'no_error', 500],
    ])
      assert.ok(
        text.includes(
          `apiserver_admission_webhook_rejection_count{error_type="${cause}",name="${name}.example.com",operation="CREATE",rejection_code="${rejection}",type="admit"} 1`,
        ),
        `${name}`,
      );
  });

  test('the audit event records the mutating webhook, but omits the patch if the object must not be logged', async () => {
    const respond: Respond = () => ({
      ...patch({ op: 'add', path: '/metadata/labels', value: { canary: 'c4711' } }),
      auditAnnotations: { why: 'because', 'not*valid': 'x' },
    });
    const told = { configuration: 'guard', webhook: 'm.example.com', mutated: true };
    await having('mutating', [webhook('m')], respond, async () => {
      await create({ name: 'open' });
      const open = await annotations();
      assert.equal(open['mutation.webhook.admission.k8s.io/round_0_index_0'], JSON.stringify(told));
      assert.match(`${open['patch.webhook.admission.k8s.io/round_0_index_0']}`, /c4711/);
      assert.equal(open['m.example.com/why'], 'because');
      assert.ok(!('m.example.com/not*valid' in open));
      await api.make('/api/v1/namespaces/shop/secrets', { metadata: { name: 'closed' } });
      const closed = await annotations();
      assert.equal(closed['mutation.webhook.admission.k8s.io/round_0_index_0'], JSON.stringify(told));
      assert.ok(!JSON.stringify(closed).includes('c4711'));
    });
    await having(
      'mutating',
      [webhook('m')],
      () => ({ allowed: false }),
      async () => {
        await create({ name: 'refused' });
        const refused = JSON.parse(
          `${(await annotations())['mutation.webhook.admission.k8s.io/round_0_index_0']}`,
        );
        assert.equal(refused.mutated, false);
      },
    );
  });

  test('skipped validating webhooks do not count towards the index in the failed-open audit annotation', async () => {
    const elsewhere = { objectSelector: { matchLabels: { no: 'match' } } };
    const broken = webhook('broken', { failurePolicy: 'Ignore' });
    await having(
      'validating',
      [webhook('other', elsewhere), broken],
      () => 'nonsense',
      async () => {
        assert.equal((await create({ name: 'left-out' })).code, 201);
        const key = 'failed-open.validating.webhook.admission.k8s.io/round_0_index_0';
        assert.equal((await annotations())[key], 'broken.example.com');
      },
    );
  });

  test('the failure policy decides whether a match condition error rejects the request or skips the webhook', async () => {
    const matchConditions = [{ name: 'labelled', expression: "object.metadata.labels['a'] == 'b'" }];
    await having('validating', [webhook('v', { matchConditions })], allow, async () => {
      const { code, json } = await create({ name: 'unlabelled' });
      assert.deepEqual([code, hooks.seen.length], [403, 0]);
      assert.match(json.message, /no such key: labels/);
      assert.equal((await create({ name: 'other', labels: { a: 'c' } })).code, 201);
    });
    const ignoring = webhook('v', { matchConditions, failurePolicy: 'Ignore' });
    await having('validating', [ignoring], allow, async () => {
      assert.deepEqual([(await create({ name: 'unlabelled' })).code, hooks.seen.length], [201, 0]);
    });
    const { text } = await api.ask('GET /metrics');
    const who = 'kind="webhook",name="v.example.com",operation="CREATE",type="validate"';
    assert.ok(text.includes(`apiserver_admission_match_condition_exclusions_total{${who}} 1`));
    assert.ok(text.includes(`apiserver_admission_match_condition_evaluation_errors_total{${who}} 2`));
  });
});
