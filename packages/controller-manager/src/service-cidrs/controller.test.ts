import assert from 'node:assert/strict';
import { test } from 'node:test';
import { IPAddress, ServiceCIDR } from '@kubelab/api';
import { startHarness } from '../testing/harness.ts';
import { serviceCidrController } from './controller.ts';

test('CIDR-1 a ServiceCIDR becomes Ready at once, and is deleted only when no IPAddress depends on it', async (t) => {
  const { client, quiet, pass, stop } = await startHarness((deps) => [serviceCidrController(deps)], {
    prepare(fake) {
      fake.seed(ServiceCIDR, {
        metadata: { name: 'more' },
        spec: { cidrs: ['10.97.0.0/24', 'fd00:97::/112'] },
      });
      fake.seed(IPAddress, { metadata: { name: 'fd00:97::5' }, spec: {} as IPAddress['spec'] });
    },
  });
  t.after(stop);
  const ready = () => client.find(ServiceCIDR, 'more')?.status?.conditions?.[0];
  assert.equal(ready()?.status, 'True');
  assert.deepEqual(client.find(ServiceCIDR, 'more')?.metadata.finalizers, [
    'networking.k8s.io/service-cidr-finalizer',
  ]);

  await client.delete(ServiceCIDR, { name: 'more' });
  await quiet();
  assert.deepEqual([ready()?.status, ready()?.reason], ['False', 'Terminating']);
  client.removeNow(IPAddress, 'fd00:97::5');
  await quiet();
  assert.notEqual(client.find(ServiceCIDR, 'more'), undefined);
  await pass(11_000);
  assert.equal(client.find(ServiceCIDR, 'more'), undefined);
});
