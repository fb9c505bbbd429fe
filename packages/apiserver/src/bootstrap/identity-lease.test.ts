import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Lease } from '@kubelab/api';
import { eventually, FakeClock } from '@kubelab/component-base/testing';
import { Harness } from '../testing/harness.ts';

const LEASES = '/apis/coordination.k8s.io/v1/namespaces/kube-system/leases';

test('each API server renews its own Lease, and deletes those that have expired', async (t) => {
  const clock = new FakeClock();
  const api = await Harness.start({ clock });
  t.after(() => api.stop());
  const other = await Harness.start({ clock, store: api.store, flags: { 'secure-port': 6445 } });
  await other.stop();
  const leases = async (): Promise<Lease[]> =>
    (await api.ask(`GET ${LEASES}?labelSelector=apiserver.kubernetes.io/identity=kube-apiserver`)).json.items;
  assert.equal((await leases()).length, 2);

  await eventually('one Lease is left', async () => {
    await clock.advance(1_000_000);
    return (await leases()).length === 1;
  });
  const [own] = await leases();
  assert.match(own?.spec?.holderIdentity ?? '', /^apiserver-[a-z2-7]{26}_/);
  assert.ok(
    Date.parse(own?.spec?.renewTime ?? '') > Date.parse(own?.metadata.creationTimestamp ?? '') + 3_600_000,
  );
});
