import assert from 'node:assert/strict';
import { rename } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { ClusterRoleBinding, ConfigMap, isStatus } from '@kubelab/api';
import { createClient, createInformerFactory } from '@kubelab/client';
import { realClock, realRandom, silentLogger } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import { startLab } from './testing/lab.ts';

const deps = { clock: realClock, random: realRandom, log: silentLogger };

test('the API server and its clients recover after etcd ran on an empty data directory', async (t) => {
  const lab = await startLab();
  t.after(() => lab.stop());
  const connect = (identity: object) => {
    const client = createClient({ servers: [lab.url], ca: lab.ca, ...identity, userAgent: 'swap' }, deps);
    t.after(() => client.close());
    return client;
  };
  const [admin, user] = [connect(lab.admin), connect(await lab.certificate('ada'))];
  await admin.create(ClusterRoleBinding, {
    metadata: { name: 'ada' },
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'cluster-admin' },
    subjects: [{ kind: 'User', name: 'ada' }],
  });
  const ref = { name: 'old', namespace: 'default' };
  await admin.create(ConfigMap, { metadata: ref });
  const bindingCount = (await admin.list(ClusterRoleBinding)).items.length;
  const informers = createInformerFactory(admin, deps);
  const maps = informers.of(ConfigMap);
  informers.start(t.signal);
  await informers.waitForSync();
  const restartStore = async (from: string, to: string, original?: string) => {
    await lab.store.stop();
    await rename(join(lab.folder, from), join(lab.folder, to));
    if (original !== undefined) await rename(join(lab.folder, original), join(lab.folder, from));
    lab.store.start();
  };
  const verdict = () =>
    user.get(ConfigMap, ref).then(
      () => 'found',
      (error: unknown) => (isStatus(error, 'Forbidden') ? 'forbidden' : 'failed'),
    );

  await restartStore('etcd', 'etcd-original');
  await eventually('the user has lost access', async () => (await verdict()) === 'forbidden', 60_000, 200);
  await eventually('the informer is empty', () => maps.get('default/old') === undefined, 60_000);

  await restartStore('etcd', 'etcd-empty', 'etcd-original');
  await eventually('the user has access again', async () => (await verdict()) === 'found', 60_000, 200);
  assert.equal((await user.list(ClusterRoleBinding)).items.length, bindingCount);
  await eventually('the informer has the object', () => maps.get('default/old') !== undefined, 60_000);
});
