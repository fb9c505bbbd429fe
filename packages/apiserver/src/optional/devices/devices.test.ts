import assert from 'node:assert/strict';
import { suite, test } from 'node:test';
import { Harness } from '../../testing/harness.ts';

const GROUP = '/apis/resource.k8s.io/v1';
const CLAIMS = `${GROUP}/namespaces/ns/resourceclaims`;
const ROLES = '/apis/rbac.authorization.k8s.io/v1';
const DRIVER = 'gpu.example.com';

const claim = (name: string, exactly: object = {}) => ({
  metadata: { name },
  spec: { devices: { requests: [{ name: 'gpu', exactly: { deviceClassName: 'gpu', ...exactly } }] } },
});
const selecting = (expression: string) => claim('c', { selectors: [{ cel: { expression } }] });
const slice = (name: string, spec: object = {}) => ({
  metadata: { name },
  spec: {
    driver: DRIVER,
    nodeName: 'n',
    pool: { name: 'n', generation: 1, resourceSliceCount: 1 },
    devices: [{ name: 'gpu-0' }],
    ...spec,
  },
});
const result = { request: 'gpu', driver: DRIVER, pool: 'n', device: 'gpu-0' };
const onNode = { matchFields: [{ key: 'metadata.name', operator: 'In', values: ['n'] }] };
const allocation = { devices: { results: [result] }, nodeSelector: { nodeSelectorTerms: [onNode] } };
const report = { driver: DRIVER, pool: 'n', device: 'gpu-0', data: { temperature: 40 } };

async function start(t: { after(end: () => Promise<void>): void }): Promise<Harness> {
  const api = await Harness.start();
  t.after(() => api.stop());
  await api.namespace('ns');
  return api;
}

suite('devices', () => {
  test('CEL expressions in device selectors are compiled on write, and invalid ones are rejected', async (t) => {
    const api = await start(t);
    const refusal = async (expression: string) => {
      const { code, json } = await api.ask(`POST ${CLAIMS}`, { body: selecting(expression) });
      assert.equal(code, 422);
      return json.details.causes[0];
    };
    assert.deepEqual(await refusal('device.attributes[true].on'), {
      reason: 'FieldValueInvalid',
      message:
        'Invalid value: "device.attributes[true].on": compilation failed: ERROR: <input>:1:18: found no matching overload for ' +
        "'_[_]' applied to '(map(string, map(string, dyn)), bool)'\n | device.attributes[true].on\n | .................^",
      field: 'spec.devices.requests[0].exactly.selectors[0].cel.expression',
    });
    const names = ['a', 'b', 'c', 'd', 'e'];
    const costly = names.reduce((inner, name) => `device.attributes.all(${name}, ${inner})`, 'true');
    assert.equal((await refusal(costly)).message, 'Forbidden: too complex, exceeds cost limit');
    await api.make(CLAIMS, selecting(`device.driver == "${DRIVER}"`));
  });

  test('admin access to devices requires a namespace label', async (t) => {
    const api = await start(t);
    const admin = claim('admin', { adminAccess: true });
    const { code, json } = await api.ask(`POST ${CLAIMS}`, { body: admin });
    assert.equal(code, 422);
    assert.deepEqual(json.details.causes, [
      {
        reason: 'FieldValueForbidden',
        message:
          'Forbidden: admin access to devices requires the `resource.kubernetes.io/admin-access: true` label on the containing namespace',
        field: 'spec.devices.requests[0].adminAccess',
      },
    ]);
    const labels = { 'resource.kubernetes.io/admin-access': 'true' };
    const type = 'application/merge-patch+json';
    await api.ask('PATCH /api/v1/namespaces/ns', { body: { metadata: { labels } }, type });
    await api.make(CLAIMS, admin);
  });

  test('status.allocation and status.devices of a ResourceClaim each require their own write permission', async (t) => {
    const api = await start(t);
    await api.make(CLAIMS, claim('c'));
    const grant = async (name: string, user: string, rule: object) => {
      await api.make(`${ROLES}/clusterroles`, {
        metadata: { name },
        rules: [{ apiGroups: ['resource.k8s.io'], ...rule }],
      });
      await api.make(`${ROLES}/clusterrolebindings`, {
        metadata: { name },
        roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name },
        subjects: [{ kind: 'User', apiGroup: 'rbac.authorization.k8s.io', name: user }],
      });
    };
    for (const user of ['binder', 'driver'])
      await grant(`status-${user}`, user, { resources: ['resourceclaims/status'], verbs: ['patch'] });
    const patch = async (status: object, as: string) => {
      const type = 'application/merge-patch+json';
      const { code, json } = await api.ask(`PATCH ${CLAIMS}/c/status`, { as, type, body: { status } });
      return code === 200
        ? 'ok'
        : json.details.causes.map(({ message }: { message: string }) => message).join();
    };
    assert.match(
      await patch({ allocation }, 'binder'),
      /^Forbidden: changing status\.allocation or status\.reservedFor requires resource="resourceclaims\/binding", verb="patch" permission: .*User "binder" cannot patch resource "resourceclaims\/binding" in API group "resource\.k8s\.io" at the cluster scope/,
    );
    await grant('binding', 'binder', { resources: ['resourceclaims/binding'], verbs: ['patch'] });
    assert.equal(await patch({ allocation }, 'binder'), 'ok');
    assert.match(
      await patch({ devices: [report] }, 'driver'),
      /^Forbidden: changing status\.devices requires resource="resourceclaims\/driver", verb="\[arbitrary-node:patch\]" permission: /,
    );
    for (const device of [{ ...report, device: 'gpu-1' }, {}])
      assert.match(await patch({ devices: [device] }, 'driver'), /^Forbidden: .*must be an allocated device/);
    const verbs = ['arbitrary-node:patch'];
    await grant('driver', 'driver', { resources: ['resourceclaims/driver'], resourceNames: [DRIVER], verbs });
    assert.equal(await patch({ devices: [report] }, 'driver'), 'ok');
    // Deallocating the claim also removes its device status.
    assert.equal(await patch({ allocation: null }, 'binder'), 'ok');
    assert.equal((await api.ask(`GET ${CLAIMS}/c`)).json.status?.devices, undefined);
  });

  test('ResourceSlices get a generation and taint timestamps, and support field selectors', async (t) => {
    const api = await start(t);
    const taints = [{ key: 'broken', effect: 'NoSchedule' }];
    const made = await api.make(
      `${GROUP}/resourceslices`,
      slice('a', { devices: [{ name: 'gpu-0', taints }] }),
    );
    assert.equal(made.metadata.generation, 1);
    assert.equal(made.spec.devices[0].taints[0].timeAdded, made.metadata.creationTimestamp);
    made.spec.pool.generation = 2;
    const { json } = await api.ask(`PUT ${GROUP}/resourceslices/a`, { body: made });
    assert.equal(json.metadata.generation, 2);
    const { warnings } = await api.ask(`POST ${GROUP}/resourceslices`, {
      body: slice('b', { driver: 'GPU.example.com', nodeName: undefined, allNodes: true }),
    });
    assert.match(warnings.join(), /driver names should be lowercase; "GPU\.example\.com" contains uppercase/);
    for (const selector of ['spec.nodeName=n', `spec.driver=${DRIVER}`]) {
      const found = await api.ask(`GET ${GROUP}/resourceslices?fieldSelector=${selector}`);
      assert.deepEqual(
        found.json.items.map(({ metadata }: { metadata: { name: string } }) => metadata.name),
        ['a'],
      );
    }
  });
});
