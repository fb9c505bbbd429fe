/** Requests that are easy to accept by mistake. Kubernetes rejects each of them. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { formatError } from './custom-resources/formats.ts';
import { Harness } from './testing/harness.ts';

const NS = '/api/v1/namespaces/shop';
let api: Harness;
before(async () => {
  api = await Harness.start();
  await api.namespace('shop');
});
after(() => api.stop());

test('an integer cannot be written as 1.0 in a JSON or merge patch, but can in the other kinds of patch', async () => {
  const leases = '/apis/coordination.k8s.io/v1/namespaces/shop/leases';
  await api.make(leases, { metadata: { name: 'a' }, spec: {} });
  for (const [type, text, code] of [
    ['merge', '{"spec": {"leaseTransitions": 1.0}}', 422],
    ['json', '[{"op": "add", "path": "/spec/leaseTransitions", "value": 1.0}]', 422],
    ['strategic-merge', '{"spec": {"leaseTransitions": 1.0}}', 200],
    ['merge', '{"spec": {"holderIdentity": "v1.0, 1e3]"}}', 200],
  ] as const) {
    const asked = { bytes: Buffer.from(text), type: `application/${type}-patch+json` };
    assert.equal((await api.ask(`PATCH ${leases}/a`, asked)).code, code, text);
  }
});

test("a null in a Secret's data is an empty value", async () => {
  assert.deepEqual((await api.make(`${NS}/secrets`, { metadata: { name: 'a' }, data: { key: null } })).data, {
    key: '',
  });
});

test("a pod's limit of huge pages must cover the sum of its containers' limits", async () => {
  const resources = (size: string) => ({ limits: { cpu: '1', 'hugepages-2Mi': size } });
  const containers = ['a', 'b'].map((name) => ({ name, image: 'x', resources: resources('2Mi') }));
  const body = { metadata: { name: 'a' }, template: { spec: { containers, resources: resources('2Mi') } } };
  assert.match(
    (await api.ask(`POST ${NS}/podtemplates`, { body })).json.message,
    /aggregate container limits of 4Mi/,
  );
});

for (const [schema, message] of [
  [{ default: {} }, /default.apiVersion: Required value/],
  [{ dependencies: {} }, /dependencies is not supported/],
  [{ $ref: '' }, /\$ref is not supported/],
  [{ anyOf: [{ 'x-kubernetes-preserve-unknown-fields': false }] }, /must be true or undefined/],
  [
    { properties: { metadata: { type: 'object', additionalProperties: false } } },
    /other than name and generateName/,
  ],
] as const)
  test(`a CRD's schema cannot have ${JSON.stringify(schema)}`, async () => {
    const openAPIV3Schema = { type: 'object', ...schema };
    const versions = [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema } }];
    const spec = { group: 'example.com', scope: 'Cluster', names: { kind: 'A', plural: 'as' }, versions };
    const body = { metadata: { name: 'as.example.com' }, spec };
    const { json } = await api.ask('POST /apis/apiextensions.k8s.io/v1/customresourcedefinitions', { body });
    assert.match(json.message, message);
  });

for (const [format, valid, ...invalid] of [
  ['bsonobjectid', '507f1f77bcf86cd799439011', 'a'],
  ['byte', 'YQ==', ''],
  ['cidr', '10.0.0.0/8', '10.0.0.0/8/8', 'fe80::1%eth0/64'],
  ['creditcard', '4111 1111 1111 1111', '4111111111111112'],
  ['date', '2020-02-29', '2020-02-30'],
  [
    'date-time',
    '2020-01-01t00:00:00z',
    '2020-01-01 00:00:00Z',
    '2020-01-01T00:00:00+0100',
    '2020-01-01T24:00:00Z',
  ],
  ['duration', '1 min', '1', '1y'],
  ['email', 'A <a@b>', 'a..b@c', 'a,b@c', 'a@b.'],
  ['hexcolor', '#fff', '#ffff'],
  ['hostname', 'ab-c.de', 'a.b', '1.2.3.4', 'a-.bc', 'ab-c'],
  ['ipv6', '::1', 'fe80::1%eth0'],
  ['isbn10', '0-321-75104-3', '0321751044'],
  ['isbn13', '978-0321751041', '9780321751042'],
  ['mac', '00-00-00-00-00-00', '00-00:00:00:00:00'],
  ['rgbcolor', 'rgb(1, 2,3)', 'rgb(256,0,0)', 'rgb(01,0,0)'],
  ['ssn', '111-11-1111', '111111111'],
  ['uri', 'http://a/b c', '/%zz', ' http://a'],
] as const)
  test(`custom resources check the format ${format}`, () => {
    assert.deepEqual(
      [valid, ...invalid].filter((value) => formatError(format, value)),
      invalid,
    );
  });
