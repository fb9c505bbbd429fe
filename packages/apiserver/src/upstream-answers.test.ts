/** Tests of responses that were compared with those of kube-apiserver. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { createAuthority } from '@kubelab/pki';
import { type Answer, Harness, pod } from './testing/harness.ts';
import { SAMPLES } from './testing/samples.ts';

const CORE = '/api/v1/namespaces/surface';
const at = (version: string, resource: string) => `/apis/${version}/namespaces/surface/${resource}`;
const specOf = (kind: string) => (SAMPLES[kind] as { spec: Record<string, unknown> }).spec;
const APPLY = 'application/apply-patch+yaml';

let api: Harness;
before(async () => {
  api = await Harness.start();
  await api.namespace('surface');
});
after(() => api.stop());

/** Creates an object with these fields as a dry run. */
const tried = (path: string, fields: object, name = 'tried'): Promise<Answer> =>
  api.ask(`POST ${path}?dryRun=All`, { body: { metadata: { name }, ...fields } });

test('binding a pod does not increment its generation, and evicting it adds the DisruptionTarget condition', async () => {
  const path = `${CORE}/pods/evicted`;
  await api.make(`${CORE}/pods`, pod('evicted'));
  await api.make(`${path}/binding`, { target: { name: 'node-1' } });
  const bound = (await api.ask(`GET ${path}`)).json;
  assert.equal(bound.metadata.generation, 1);

  await api.make(`${path}/eviction?dryRun=All`, {});
  const other = await api.ask(`POST ${path}/eviction`, {
    body: { deleteOptions: { preconditions: { uid: 'x' } } },
  });
  assert.equal(other.code, 409);
  assert.deepEqual((await api.ask(`GET ${path}`)).json, bound);

  const { resourceVersion } = bound.metadata;
  await api.make(`${path}/eviction`, { deleteOptions: { preconditions: { resourceVersion } } });
  const { metadata, status } = (await api.ask(`GET ${path}`)).json;
  assert.ok(metadata.deletionTimestamp);
  assert.partialDeepStrictEqual(status.conditions, [
    { type: 'DisruptionTarget', status: 'True', reason: 'EvictionByEvictionAPI' },
  ]);
});

test('resourceVersion 0 is ignored on create, and any resourceVersion is ignored when an apply creates the object', async () => {
  const body = (resourceVersion: string) => ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'v', resourceVersion },
  });
  assert.equal((await tried(`${CORE}/configmaps`, body('0'))).code, 201);
  assert.equal((await tried(`${CORE}/configmaps`, body('5'))).code, 201);
  assert.match(
    (await api.ask(`POST ${CORE}/configmaps`, { body: body('5') })).json.message,
    /should not be set/,
  );
  assert.equal(
    (await api.ask(`PATCH ${CORE}/configmaps/v?fieldManager=m`, { body: body('5'), type: APPLY })).code,
    201,
  );
});

test('a non-storage version of a kind allows updates without a resourceVersion, like the storage version', async () => {
  for (const [path, sample] of [
    [at('events.k8s.io/v1', 'events'), 'events.events.k8s.io'],
    [at('autoscaling/v1', 'horizontalpodautoscalers'), 'horizontalpodautoscalers.autoscaling'],
  ] as const) {
    const body = { metadata: { name: 'a' }, ...SAMPLES[sample] };
    await api.make(path, body);
    assert.equal((await api.ask(`PUT ${path}/a`, { body })).code, 200, path);
  }
  const created = await api.ask('PUT /apis/node.k8s.io/v1/runtimeclasses/a', {
    body: { metadata: { name: 'a' }, handler: 'h' },
  });
  assert.equal(created.code, 201);
});

test("a Job without labels gets its template's labels, and deleting it without a propagation policy warns", async () => {
  const jobs = at('batch/v1', 'jobs');
  const labels = { app: 'x' };
  const spec = { template: { ...(specOf('jobs.batch')['template'] as object), metadata: { labels } } };
  const made = await api.make(jobs, { metadata: { name: 'a' }, spec });
  assert.deepEqual(made.metadata.labels, made.spec.template.metadata.labels);
  assert.equal(made.metadata.labels['job-name'], 'a');
  assert.deepEqual((await api.make(jobs, { metadata: { name: 'b', labels }, spec })).metadata.labels, labels);
  assert.match((await api.ask(`DELETE ${jobs}/a`)).warnings.join(), /^child pods are preserved by default/);
  assert.deepEqual((await api.ask(`DELETE ${jobs}/b?propagationPolicy=Orphan`)).warnings, []);
});

test('system priority classes cannot be deleted', async () => {
  for (const name of ['system-node-critical', 'system-cluster-critical'])
    assert.equal((await api.ask(`DELETE /apis/scheduling.k8s.io/v1/priorityclasses/${name}`)).code, 403);
});

test('a time zone must be spelled as in the IANA database', async () => {
  const good =
    'UTC GMT EST CET Etc/GMT+1 Etc/UTC Japan US/Pacific Asia/Kolkata Europe/Berlin America/Argentina/Buenos_Aires';
  const bad = 'PST Pst utc Utc europe/berlin Europe/BERLIN us/pacific Asia/KOLKATA SystemV/AST4 +02:00';
  for (const [names, code] of [
    [good, 201],
    [bad, 422],
  ] as const) {
    for (const timeZone of names.split(' ')) {
      const answer = await tried(at('batch/v1', 'cronjobs'), {
        spec: { ...specOf('cronjobs.batch'), timeZone },
      });
      assert.equal(answer.code, code, timeZone);
    }
  }
});

test("a volumeClaimTemplate's name must be a valid volume name, and an HPA's scaleTargetRef needs an API group", async () => {
  for (const name of [undefined, 'Bad_name', 'a.b']) {
    const volumeClaimTemplates = [{ metadata: { name }, spec: specOf('persistentvolumeclaims') }];
    const answer = await tried(at('apps/v1', 'statefulsets'), {
      spec: { ...specOf('statefulsets.apps'), volumeClaimTemplates },
    });
    assert.match(answer.json.message, /spec.template.spec.volumes\[0\].name/);
  }
  const scaling = async (kind: string, apiVersion?: string) => {
    const spec = { maxReplicas: 2, scaleTargetRef: { kind, apiVersion, name: 'a' } };
    return (await tried(at('autoscaling/v2', 'horizontalpodautoscalers'), { spec })).code;
  };
  assert.deepEqual(
    [await scaling('Deployment'), await scaling('Deployment', 'v1'), await scaling('ReplicationController')],
    [422, 422, 201],
  );
});

test('a CRD is rejected for an empty list or map type, and gets a warning for unrecognized formats and sets of objects', async () => {
  const defined = (properties: object) => {
    const schema = { openAPIV3Schema: { type: 'object', properties } };
    const spec = {
      ...specOf('customresourcedefinitions.apiextensions.k8s.io'),
      versions: [{ name: 'v1', served: true, storage: true, schema }],
    };
    return tried('/apis/apiextensions.k8s.io/v1/customresourcedefinitions', { spec }, 'samples.example.com');
  };
  const list = { type: 'array', items: { type: 'string', format: 'nope' } };
  assert.equal((await defined({ a: { ...list, 'x-kubernetes-list-type': '' } })).code, 422);
  assert.equal((await defined({ a: { type: 'object', 'x-kubernetes-map-type': '' } })).code, 422);
  const made = await defined({
    list,
    b: { type: 'string', format: 'date-time' },
    c: { type: 'integer', format: 'int32' },
    d: {
      type: 'array',
      'x-kubernetes-list-type': 'set',
      items: { type: 'object', 'x-kubernetes-map-type': 'atomic' },
    },
  });
  assert.deepEqual(made.warnings, [
    'unrecognized format "nope"',
    'x-kubernetes-list-type: set for items of type "object" is not supported by server-side apply or CEL validation rules',
  ]);
  assert.deepEqual(made.json.status, { acceptedNames: { plural: '', kind: '' }, storedVersions: ['v1'] });
});

test('edge-case values, such as a negative grace period or port 0, are handled as in upstream', async () => {
  const topologySpreadConstraints = [
    { maxSkew: 1, topologyKey: 'Not ok!', whenUnsatisfiable: 'DoNotSchedule' },
  ];
  const odd = await tried(
    `${CORE}/pods`,
    pod('p', { terminationGracePeriodSeconds: -1, topologySpreadConstraints }),
  );
  assert.equal(odd.json.spec.terminationGracePeriodSeconds, 1);
  const claim = await tried(`${CORE}/persistentvolumeclaims`, {
    spec: { ...specOf('persistentvolumeclaims'), dataSource: { name: 'a' } },
  });
  assert.deepEqual([claim.json.spec.dataSource, claim.json.spec.dataSourceRef], [undefined, undefined]);
  const slice = await tried(at('discovery.k8s.io/v1', 'endpointslices'), {
    addressType: 'IPv4',
    ports: [{ port: 0 }],
  });
  assert.equal(slice.json.ports[0].port, 0);
  const external = await tried(`${CORE}/services`, {
    spec: { type: 'ExternalName', externalName: 'a.b', internalTrafficPolicy: 'Local' },
  });
  assert.deepEqual(external.json.spec, {
    type: 'ExternalName',
    externalName: 'a.b',
    sessionAffinity: 'None',
  });
});

test('an unusable TLS Secret is stored with a warning', async () => {
  const [one, other] = await Promise.all([
    createAuthority('one', Date.now()),
    createAuthority('other', Date.now()),
  ]);
  const warnings = async (cert: string, key: string) =>
    (
      await tried(`${CORE}/secrets`, {
        type: 'kubernetes.io/tls',
        stringData: { 'tls.crt': cert, 'tls.key': key },
      })
    ).warnings;
  assert.deepEqual(await warnings('x', 'y'), ['tls: failed to find any PEM data in certificate input']);
  assert.deepEqual(await warnings(one.cert, other.key), ['tls: private key does not match public key']);
  assert.deepEqual(await warnings(one.cert, one.key), []);
});

test('field validation reports duplicate keys by line number for apply, and in document order for other requests', async () => {
  const bytes = Buffer.from('apiVersion: v1\nkind: ConfigMap\ndata:\n  a: b\n  a: c\n');
  const applied = (mode: string) =>
    api.ask(`PATCH ${CORE}/configmaps/twice?fieldManager=m&fieldValidation=${mode}`, { bytes, type: APPLY });
  const strict = await applied('Strict');
  assert.equal(strict.code, 400);
  assert.match(strict.json.message, /line 5: key "a" already set in map$/);
  assert.deepEqual((await applied('Warn')).warnings, ['line 5: key "a" already set in map']);
  const json = Buffer.from('{"metadata":{"name":"a"},"u":1,"data":{"a":"b","a":"c"},"v":1}');
  const created = await api.ask(`POST ${CORE}/configmaps?fieldValidation=Strict`, { bytes: json });
  assert.match(created.json.message, /: unknown field "u", duplicate field "data.a", unknown field "v"$/);
});

test('a Forbidden error mentions a bound role that does not exist', async () => {
  await api.make(at('rbac.authorization.k8s.io/v1', 'rolebindings'), {
    metadata: { name: 'a' },
    roleRef: { kind: 'Role', name: 'absent' },
    subjects: [{ kind: 'User', name: 'ann' }],
  });
  const { json } = await api.ask(`GET ${CORE}/pods`, { as: 'ann' });
  assert.match(json.message, /: RBAC: role.rbac.authorization.k8s.io "absent" not found$/);
});

test('q-values in Accept take precedence over order', async () => {
  const typeFor = async (accept: string) =>
    (await api.ask(`GET ${CORE}`, { headers: { accept } })).headers['content-type'];
  assert.equal(await typeFor('application/json;q=0.5, application/yaml'), 'application/yaml');
  assert.equal(await typeFor('*/*, application/yaml'), 'application/yaml');
  assert.equal(await typeFor('application/yaml;q=0, application/json;q=0.1'), 'application/json');
});

test('responses include the same zero-valued fields as upstream, and the Status of a successful delete has no code', async () => {
  const sets = at('apps/v1', 'statefulsets');
  const set = await api.make(sets, {
    metadata: { name: 'a' },
    spec: { ...specOf('statefulsets.apps'), serviceName: undefined },
  });
  const { json } = await api.ask(`PUT ${sets}/a/status`, {
    body: { ...set, status: { replicas: 1, availableReplicas: 0 } },
  });
  assert.deepEqual([json.spec.serviceName, json.status.availableReplicas], ['', 0]);
  assert.deepEqual(Object.keys((await api.ask(`DELETE ${sets}/a`)).json), [
    'kind',
    'apiVersion',
    'metadata',
    'status',
    'details',
  ]);
});

test('list items of built-in kinds have no kind or apiVersion', async () => {
  for (const name of ['i', 'j'])
    await api.make('/api/v1/namespaces/default/configmaps', { metadata: { name }, data: { a: 'b' } });
  const { json } = await api.ask('GET /api/v1/namespaces/default/configmaps');
  assert.deepEqual(json.items.map(Object.keys), [
    ['metadata', 'data'],
    ['metadata', 'data'],
  ]);
  assert.equal(json.items[0].metadata.managedFields.length, 1);
  const yaml = await api.ask('GET /api/v1/namespaces/default/configmaps', {
    headers: { accept: 'application/yaml' },
  });
  assert.deepEqual(yaml.text.match(/kind: .*/g), ['kind: ConfigMapList']);
});

test('pod-level resources can be resized, but not removed', async () => {
  await api.make(`${CORE}/pods`, pod('whole', { resources: { requests: { cpu: '1' } } }));
  const resize = (resources: object | null) =>
    api.ask(`PATCH ${CORE}/pods/whole/resize`, {
      body: { spec: { resources } },
      type: 'application/merge-patch+json',
    });
  assert.deepEqual((await resize({ requests: { cpu: '2' } })).json.spec.resources, {
    requests: { cpu: '2' },
  });
  assert.deepEqual((await resize(null)).json.spec.resources, { requests: { cpu: '2' } });
});

test('responses include the same null fields as upstream, and a PUT of such a response changes nothing', async () => {
  const slices = at('discovery.k8s.io/v1', 'endpointslices');
  await api.make(slices, { metadata: { name: 'empty' }, addressType: 'IPv4', ports: [] });
  await api.make(`${CORE}/pods`, pod('probed'));
  await api.make(`${CORE}/pods/probed/binding`, { target: { name: 'node-1' } });
  const slice = (await api.ask(`GET ${slices}/empty`)).json;
  const bound = (await api.ask(`GET ${CORE}/pods/probed`)).json;
  assert.deepEqual(
    [slice.endpoints, slice.ports, bound.status.conditions[0].lastProbeTime],
    [null, null, null],
  );
  assert.deepEqual((await api.ask(`PUT ${slices}/empty`, { body: slice })).json, slice);
  assert.deepEqual((await api.ask(`PUT ${CORE}/pods/probed/status`, { body: bound })).json, bound);
});

test('a Scale with 0 replicas omits spec.replicas, and an access review is returned with empty metadata', async () => {
  const path = at('apps/v1', 'deployments');
  await api.make(path, { metadata: { name: 'off' }, spec: { ...specOf('deployments.apps'), replicas: 0 } });
  assert.deepEqual((await api.ask(`GET ${path}/off/scale`)).json.spec, {});
  const body = { spec: { nonResourceAttributes: { verb: 'get', path: '/' } } };
  const review = await api.ask('POST /apis/authorization.k8s.io/v1/selfsubjectaccessreviews', { body });
  assert.deepEqual(review.json.metadata, {});
});

test('a single object cannot be requested as a PartialObjectMetadataList', async () => {
  const headers = { accept: 'application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1' };
  assert.equal((await api.ask('GET /api/v1/namespaces/surface', { headers })).code, 406);
});
