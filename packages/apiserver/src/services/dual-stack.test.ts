import assert from 'node:assert/strict';
import { after, before, suite, test } from 'node:test';
import { Harness } from '../testing/harness.ts';

const PATH = '/api/v1/namespaces/default/services';
const service = (name: string, spec: object = {}) => ({
  metadata: { name },
  spec: { ports: [{ port: 80 }], selector: { app: name }, ...spec },
});
const merge = 'application/merge-patch+json';

suite('dual-stack Services', () => {
  let api: Harness;
  before(async () => {
    api = await Harness.start({ flags: { 'service-cluster-ip-range': '10.96.0.0/24,fd00:10:96::/112' } });
  });
  after(() => api.stop());

  test('a Service gets one family by default, or two in the requested order if dual-stack is preferred or required', async () => {
    const plain = await api.make(PATH, service('plain'));
    assert.deepEqual([plain.spec.ipFamilies, plain.spec.ipFamilyPolicy], [['IPv4'], 'SingleStack']);
    const both = await api.make(PATH, service('both', { ipFamilyPolicy: 'PreferDualStack' }));
    assert.deepEqual(both.spec.ipFamilies, ['IPv4', 'IPv6']);
    assert.match(both.spec.clusterIPs.join(), /^10\.96\.0\.\d+,fd00:10:96::[0-9a-f]+$/);
    assert.equal(both.spec.clusterIP, both.spec.clusterIPs[0]);
    const six = { ipFamilyPolicy: 'RequireDualStack', ipFamilies: ['IPv6'] };
    const reversed = await api.make(PATH, service('reversed', six));
    assert.match(reversed.spec.clusterIPs.join(), /^fd00:10:96::[0-9a-f]+,10\.96\.0\.\d+$/);
    const asked = await api.make(PATH, service('asked', { clusterIP: 'fd00:10:96::5' }));
    assert.deepEqual([asked.spec.clusterIPs, asked.spec.ipFamilies], [['fd00:10:96::5'], ['IPv6']]);
    const taken = await api.ask(`POST ${PATH}`, { body: service('late', { clusterIP: 'fd00:10:96:0::5' }) });
    assert.match(taken.json.message, /provided IP is already allocated/);
  });

  test('a secondary IP can be added and removed, and the IPAddress objects are updated', async () => {
    const made = await api.make(PATH, service('changing'));
    const change = (spec: object) => api.ask(`PATCH ${PATH}/changing`, { body: { spec }, type: merge });
    const { json: wide } = await change({ ipFamilyPolicy: 'PreferDualStack' });
    assert.equal(wide.spec.clusterIPs[0], made.spec.clusterIP);
    const second = wide.spec.clusterIPs[1];
    const object = `/apis/networking.k8s.io/v1/ipaddresses/${second}`;
    const found = await api.ask(`GET ${object}`);
    assert.equal(found.json.metadata.labels['ipaddress.kubernetes.io/ip-family'], 'IPv6');

    const dropped = await change({ clusterIPs: [made.spec.clusterIP], ipFamilies: ['IPv4'] });
    assert.match(
      dropped.json.message,
      /spec\.ipFamilyPolicy: .*must be 'SingleStack' to release the secondary cluster IP/,
    );
    const { json: narrow } = await change({ ipFamilyPolicy: 'SingleStack' });
    assert.deepEqual([narrow.spec.clusterIPs, narrow.spec.ipFamilies], [[made.spec.clusterIP], ['IPv4']]);
    assert.equal((await api.ask(`GET ${object}`)).code, 404);
  });

  test('headless Services have IP families but no cluster IP', async () => {
    const headless = { clusterIP: 'None' };
    const plain = await api.make(PATH, service('headless', headless));
    assert.deepEqual([plain.spec.clusterIPs, plain.spec.ipFamilies], [['None'], ['IPv4']]);
    const free = await api.make(PATH, service('free', { ...headless, selector: undefined }));
    assert.deepEqual(
      [free.spec.ipFamilyPolicy, free.spec.ipFamilies],
      ['RequireDualStack', ['IPv4', 'IPv6']],
    );
  });

  test('inconsistent IP family settings are rejected with a field error', async () => {
    const cases: [object, RegExp][] = [
      [
        { ipFamilies: ['IPv4', 'IPv6'], ipFamilyPolicy: 'SingleStack' },
        /spec\.ipFamilyPolicy: .*multiple IP families/,
      ],
      [
        { clusterIP: '10.96.0.7', clusterIPs: ['10.96.0.7', '10.96.0.8'], ipFamilyPolicy: 'PreferDualStack' },
        /spec\.clusterIPs: .*no more than one IP for each IP family/,
      ],
      [{ clusterIP: '10.96.0.9', clusterIPs: ['10.96.0.8'] }, /first value must match `clusterIP`/],
      [{ clusterIP: 'garbage' }, /must be a valid IP address/],
      [{ clusterIP: 'fd00::1' }, /fd00::1: the provided network does not match the current range/],
    ];
    for (const [spec, message] of cases) {
      const refused = await api.ask(`POST ${PATH}`, { body: service('wrong', spec) });
      assert.equal(refused.code, 422);
      assert.match(refused.json.message, message);
    }
  });
});

test('an additional ServiceCIDR is used as soon as it is ready', async (t) => {
  const api = await Harness.start({ flags: { 'service-cluster-ip-range': '10.96.0.0/29' } });
  t.after(() => api.stop());
  const names = ['a', 'b', 'c', 'd', 'e', 'f'];
  const answers = [];
  for (const name of names) answers.push(await api.ask(`POST ${PATH}`, { body: service(name) }));
  assert.match(answers.at(-1)?.json.message, /range is full/);

  const path = '/apis/networking.k8s.io/v1/servicecidrs';
  const { json: initial } = await api.ask(`GET ${path}/kubernetes`);
  assert.deepEqual(initial.spec.cidrs, ['10.96.0.0/29']);
  await api.make(path, { metadata: { name: 'more' }, spec: { cidrs: ['10.97.0.0/24'] } });
  const condition = {
    type: 'Ready',
    status: 'True',
    lastTransitionTime: '2026-01-01T00:00:00Z',
    reason: '',
    message: '',
  };
  const status = { conditions: [condition] };
  const { json: ready } = await api.ask(`PATCH ${path}/more/status`, { body: { status }, type: merge });
  assert.equal(ready.status.conditions[0].status, 'True');
  // A linearizable read makes the cache catch up.
  await api.ask(`GET ${path}`);
  const made = await api.make(PATH, service('roomy'));
  assert.match(made.spec.clusterIP, /^10\.97\.0\./);
});
