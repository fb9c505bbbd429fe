import assert from 'node:assert/strict';
import { after, before, suite, test } from 'node:test';
import { IMAGE_PULLS_ANNOTATION } from '@kubelab/api/image-pulls';
import { TRACE_HEADER, TRACE_LIMITS, type TraceRingPart, type TraceStep } from '@kubelab/api/trace';
import { eventually } from '@kubelab/component-base/testing';
import * as fc from 'fast-check';
import { noteOf } from '../core/trace-note.ts';
import { type Asked, asNode, Harness, pod } from '../testing/harness.ts';
import { RING_CHARACTERS_MAX, TraceRing } from './ring.ts';

fc.configureGlobal({ seed: 1 });

const MAPS = '/api/v1/namespaces/shop/configmaps';
const PODS = '/api/v1/namespaces/shop/pods';
const RBAC = '/apis/rbac.authorization.k8s.io/v1';
const MERGE = 'application/merge-patch+json';
const NOTE = { by: 'mine', causes: [{ revision: 3, seenMs: 5 }] };
const withNote = (text = JSON.stringify(NOTE)) => ({ headers: { [TRACE_HEADER]: text } });

suite("the API server's ring buffer of traces", () => {
  let api: Harness;
  before(async () => {
    api = await Harness.start();
    await api.namespace('shop');
  });
  after(() => api.stop());

  const read = async (since = '', asked: Asked = {}) =>
    (await api.ask(`GET /debug/traces?since=${since}`, asked)).json as TraceRingPart;
  async function stepsOf(act: () => Promise<unknown>): Promise<readonly TraceStep[]> {
    const { cursor } = await read();
    await act();
    return (await read(cursor)).steps;
  }

  test('each stored write is traced with its revision, user and trace note, but dry runs and no-op writes are not', async () => {
    const versions: number[] = [];
    const steps = await stepsOf(async () => {
      const ownerReferences = [{ apiVersion: 'v1', kind: 'Node', name: 'n', uid: 'owner' }];
      const made = await api.make(
        PODS,
        pod('web', {}, { finalizers: ['a.b/c'], ownerReferences }),
        withNote(),
      );
      versions.push(Number(made.metadata.resourceVersion));
      await api.ask(`POST ${PODS}?dryRun=All`, { body: pod('dry') });
      await api.ask(`PATCH ${PODS}/web`, { type: MERGE, body: {} });
      await api.make(`${PODS}/web/binding`, { metadata: { name: 'web' }, target: { name: 'n' } });
      await api.ask(`PATCH ${PODS}/web/status`, { type: MERGE, body: { status: { phase: 'Running' } } });
      await api.ask(`DELETE ${PODS}/web?gracePeriodSeconds=0`);
      await api.ask(`PATCH ${PODS}/web`, { type: MERGE, body: { metadata: { finalizers: null } } });
    });
    assert.deepEqual(
      steps.map(({ verb, subresource, change, state }) =>
        [verb, subresource, change, state].filter(Boolean).join(' '),
      ),
      ['create', 'update binding', 'update status Running', 'update mark', 'delete finalizers'],
    );
    const [first] = steps;
    assert.deepEqual(
      [first?.revision, first?.user, first?.agent, first?.owner, first?.note],
      [versions[0], 'admin', 'test', 'owner', NOTE],
    );
    assert.deepEqual(
      steps.slice(1).map(({ previous }) => previous),
      steps.slice(0, -1).map(({ revision }) => revision),
    );
  });

  test('the trace records whether a write changed only labels or annotations', async () => {
    const metadata = { name: 'noted', annotations: { a: '1' } };
    await api.make(MAPS, { metadata: { name: 'noted' } });
    const steps = await stepsOf(async () => {
      await api.ask(`PUT ${MAPS}/noted`, { body: { metadata } });
      await api.ask(`PUT ${MAPS}/noted`, { body: { metadata, data: { a: '1' } } });
      await api.ask(`PUT ${MAPS}/noted`, { body: { metadata: { name: 'noted' }, data: { a: '2' } } });
    });
    assert.deepEqual(
      steps.map(({ change }) => change),
      ['metadata', undefined, undefined],
    );
  });

  test("the trace marks updates of a Node's image pulls as progress", async () => {
    await api.make('/api/v1/nodes', { metadata: { name: 'pulling' } });
    const annotate = (path: string, annotations: object) =>
      api.ask(`PATCH /api/v1/nodes/${path}`, { type: MERGE, body: { metadata: { annotations } } });
    const steps = await stepsOf(async () => {
      await annotate('pulling', { [IMAGE_PULLS_ANNOTATION]: '[]' });
      await annotate('pulling', { a: '1' });
      await annotate('pulling/status', { [IMAGE_PULLS_ANNOTATION]: null });
    });
    assert.deepEqual(
      steps.map(({ change }) => change),
      ['progress', 'metadata', 'progress'],
    );
  });

  test('a rejected request with a trace header is traced with its code and reason, but not its error message', async () => {
    const body = { metadata: { name: 'bad' }, data: { 'no key': 'secret' } };
    const steps = await stepsOf(async () => {
      await api.ask(`POST ${MAPS}`, { body });
      await api.ask(`DELETE ${MAPS}/none`, withNote());
      await api.ask(`POST ${MAPS}`, { body, ...withNote() });
    });
    assert.deepEqual(
      steps.map(({ refusal, revision }) => [refusal, revision]),
      [['422 Invalid', undefined]],
    );
  });

  test('TRACE-2 an invalid header is ignored, and the write is still stored and traced', async () => {
    const texts = [
      '',
      '{',
      'null',
      '[]',
      '{"causes":7}',
      '\n',
      JSON.stringify({ ...NOTE, by: 'x'.repeat(5000) }),
      '['.repeat(4000),
    ];
    const steps = await stepsOf(async () => {
      for (const text of texts) await api.make(MAPS, { metadata: { generateName: 'm-' } }, withNote(text));
    });
    assert.deepEqual(
      steps.map(({ note }) => note),
      texts.map(() => undefined),
    );
  });

  test('TRACE-3 Leases and Events are not traced', async () => {
    const steps = await stepsOf(async () => {
      await api.make('/apis/coordination.k8s.io/v1/namespaces/shop/leases', { metadata: { name: 'l' } });
      await api.make('/api/v1/namespaces/shop/events', {
        metadata: { name: 'e' },
        involvedObject: { namespace: 'shop' },
      });
    });
    assert.deepEqual(steps, []);
  });

  test('TRACE-4 reading /debug/traces requires permission, and only shows objects that the user can list', async () => {
    assert.equal((await api.ask('GET /debug/traces', { as: 'reader' })).code, 403);
    const grant = async (kind: string, path: string, rule: object) => {
      await api.make(`${path}s`, { metadata: { name: 'reader' }, rules: [rule] });
      const subjects = [{ kind: 'User', name: 'reader' }];
      await api.make(`${path}bindings`, {
        metadata: { name: 'reader' },
        roleRef: { kind, name: 'reader' },
        subjects,
      });
    };
    await grant('ClusterRole', `${RBAC}/clusterrole`, { verbs: ['get'], nonResourceURLs: ['/debug/traces'] });
    await grant('Role', `${RBAC}/namespaces/shop/role`, {
      verbs: ['list'],
      apiGroups: [''],
      resources: ['configmaps'],
    });
    const { cursor } = await read();
    for (const path of [MAPS, '/api/v1/namespaces/default/configmaps', '/api/v1/namespaces/shop/secrets'])
      await api.make(path, { metadata: { name: 'seen' } });
    const { steps, hiddenCount } = await read(cursor, { as: 'reader' });
    assert.deepEqual(
      [steps.map(({ resource, namespace }) => `${resource} ${namespace}`), hiddenCount],
      [['configmaps shop'], 2],
    );
  });

  test('only kube-proxy may post to /debug/traces, and its user name is recorded with each trace note', async () => {
    const body = [{ ...NOTE, service: { namespace: 'shop', name: 'web' } }, 'no note'];
    const post = async (as: NonNullable<Asked['as']>, notes: unknown) =>
      (await api.ask('POST /debug/traces', { as, body: notes })).code;
    const steps = await stepsOf(async () => {
      assert.equal(await post(asNode('node-1'), body), 403);
      assert.equal(await post('system:kube-proxy', {}), 400);
      assert.equal(
        await post(
          'system:kube-proxy',
          Array.from({ length: TRACE_LIMITS.notes + 1 }, () => body[0]),
        ),
        400,
      );
      assert.equal(await post('system:kube-proxy', body), 200);
    });
    assert.deepEqual(
      steps.map(({ verb, name, user }) => [verb, name, user]),
      [['report', 'web', 'system:kube-proxy']],
    );
    assert.equal((await api.ask('GET /debug/traces', { as: 'system:kube-proxy' })).code, 403);
  });

  test('the delivery of a custom resource change is traced once per client, even if the client has several watches', async () => {
    const versions = [
      { name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } },
    ];
    await api.make('/apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
      metadata: { name: 'sites.example.com' },
      spec: { group: 'example.com', scope: 'Cluster', names: { plural: 'sites', kind: 'Site' }, versions },
    });
    const sites = '/apis/example.com/v1/sites';
    await eventually('sites are served', async () => (await api.ask(`GET ${sites}`)).code === 200);
    const site = (name: string) =>
      api.make(sites, { apiVersion: 'example.com/v1', kind: 'Site', metadata: { name } });
    await site('old');
    const watches = await Promise.all(
      ['operator/1', 'operator/1', 'kubectl/v1'].map((agent) =>
        api.raw(`GET ${sites}?watch=1`, { headers: { 'user-agent': agent } }),
      ),
    );
    const [write, ...sent] = await stepsOf(async () => {
      await site('new');
      for (const watch of watches) {
        assert.ok(watch.kind === 'watch');
        for (let count = 0; count < 2; count += watch.watcher.take().length) await watch.watcher.wait();
      }
    });
    assert.deepEqual(
      sent.map((step) => [step.agent, step.name, step.sent]),
      [['operator', 'new', write?.revision]],
    );
  });
});

test('TRACE-1 a full trace buffer drops its oldest entries, and an unknown cursor returns all remaining entries', () => {
  const ring = new TraceRing('now');
  const step = {
    verb: 'create',
    group: '',
    resource: 'pods',
    kind: 'Pod',
    name: 'web',
    user: 'admin',
    atMs: 1,
  };
  for (let revision = 1; revision <= 3000; revision++) ring.add({ ...step, revision }, 'x'.repeat(4000));
  const { steps, cursor } = ring.since('before.2999');
  assert.ok(steps.length > 900 && steps.length * 4000 < RING_CHARACTERS_MAX);
  assert.equal(steps.at(-1)?.revision, 3000);
  assert.deepEqual(ring.since(cursor).steps, []);
});

test('TRACE-2 arbitrary JSON is either parsed into a trace note that respects the size limits, or ignored', async () => {
  const some = fc.oneof(fc.jsonValue(), fc.integer(), fc.string({ size: 'large' }));
  const item = fc.oneof(
    some,
    fc.dictionary(fc.constantFrom('revision', 'seenMs', 'what', 'detail', 'startMs', 'endMs', 'error'), some),
  );
  const list = fc.array(item, { maxLength: 30, size: 'max' });
  await fc.assert(
    fc.property(fc.oneof(some, fc.record({ by: some, causes: list, work: list, service: some })), (value) => {
      const { by = '', causes = [], work = [] } = noteOf(value) ?? {};
      assert.ok(
        by.length <= TRACE_LIMITS.textCharacters &&
          causes.length <= TRACE_LIMITS.causes &&
          work.length <= TRACE_LIMITS.work,
      );
      assert.ok(causes.every(({ revision }) => Number.isSafeInteger(revision) && revision > 0));
      assert.ok(work.every(({ startMs, endMs }) => Number.isFinite(startMs) && startMs <= endMs));
    }),
  );
});
