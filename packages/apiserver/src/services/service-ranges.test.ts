import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventually, FakeClock } from '@kubelab/component-base/testing';
import { Harness } from '../testing/harness.ts';

const SERVICES = '/api/v1/namespaces/default/services';
const DEFAULT_CIDR = '/apis/networking.k8s.io/v1/servicecidrs/kubernetes';

async function restartWith(range: string, clock = new FakeClock()): Promise<Harness> {
  const first = await Harness.start();
  await first.stop();
  return Harness.start({ store: first.store, clock, flags: { 'service-cluster-ip-range': range } });
}

test('a changed Service IP range applies only once the default ServiceCIDR has been deleted', async (t) => {
  const clock = new FakeClock();
  const api = await restartWith('10.99.0.0/24', clock);
  t.after(() => api.stop());
  const create = (name: string) =>
    api.make(SERVICES, { metadata: { name }, spec: { ports: [{ port: 80 }] } });
  assert.match((await create('a')).spec.clusterIP, /^10\.96\./);

  await api.ask(`DELETE ${DEFAULT_CIDR}`);
  await api.ask(`DELETE ${SERVICES}/kubernetes`);
  await eventually('the Service is recreated', async () => {
    await clock.advance(10_000);
    return (await api.ask(`GET ${SERVICES}/kubernetes`)).json.spec?.clusterIP === '10.99.0.1';
  });
  assert.match((await create('b')).spec.clusterIP, /^10\.99\./);
});

test('the default ServiceCIDR gets a second range when the cluster becomes dual-stack', async (t) => {
  const api = await restartWith('10.96.0.0/24,fd00::/112');
  t.after(() => api.stop());
  assert.deepEqual((await api.ask(`GET ${DEFAULT_CIDR}`)).json.spec.cidrs, ['10.96.0.0/24', 'fd00::/112']);
});

test('a stored Service that has only clusterIP can be updated, and gets an IPAddress', async (t) => {
  const api = await Harness.start();
  t.after(() => api.stop());
  const metadata = { name: 'old', namespace: 'default', uid: 'u', creationTimestamp: '2020-01-01T00:00:00Z' };
  const body = {
    kind: 'Service',
    apiVersion: 'v1',
    metadata,
    spec: { clusterIP: '10.96.0.11', ports: [{ port: 80 }] },
  };
  const put = {
    type: 'put',
    key: '/registry/services/specs/default/old',
    value: Buffer.from(`${JSON.stringify(body)}\n`),
  } as const;
  await api.store.txn({ compare: [], success: [put], failure: [] });
  assert.deepEqual((await api.ask(`PUT ${SERVICES}/old`, { body })).json.spec?.clusterIPs, ['10.96.0.11']);
  await eventually(
    'the IPAddress exists',
    async () => (await api.ask('GET /apis/networking.k8s.io/v1/ipaddresses/10.96.0.11')).code === 200,
  );
});
