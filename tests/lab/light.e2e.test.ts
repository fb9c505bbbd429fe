import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Deployment } from '@kubelab/api';
import { createClient, loadKubeconfig } from '@kubelab/client';
import { realClock, realRandom, silentLogger } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import { createLab } from '../../packages/cli/src/library/index.ts';
import { labTraces } from '../support/traces.ts';

test('a --light lab runs in a single process, runs a Deployment, and leaves nothing behind when removed', {
  timeout: 300_000,
}, async (t) => {
  await using lab = await createLab({ light: true });
  assert.equal((await labTraces(lab.name)).length, 1);
  const { driver, members } = await lab.status();
  assert.equal(driver, 'hollow');
  assert.deepEqual(
    members.map(({ name, state, role }) => `${name} ${role ?? state}`),
    [
      'etcd-1 leader',
      'apiserver-1 running',
      'lb-1 running',
      'node-1 running',
      'controller-manager-1 leader',
      'scheduler-1 leader',
      'dashboard-1 running',
    ],
  );

  const config = await loadKubeconfig(lab.kubeconfig, { userAgent: 'test' });
  const client = createClient(config, { clock: realClock, random: realRandom, log: silentLogger });
  t.after(() => client.close());
  const [metadata, labels] = [{ namespace: 'default', name: 'web' }, { app: 'web' }];
  const template = { metadata: { labels }, spec: { containers: [{ name: 'web', image: 'web' }] } };
  await client.create(Deployment, {
    metadata,
    spec: { replicas: 2, selector: { matchLabels: labels }, template },
  });
  const areReady = async () => (await client.get(Deployment, metadata)).status?.readyReplicas === 2;
  await eventually('its pods are Ready', areReady, 60_000);

  const stateOfNode = async () => (await lab.status()).members.find(({ name }) => name === 'node-1')?.state;
  await lab.kill('node-1');
  assert.deepEqual(await Promise.all([stateOfNode(), stateOfNode()]), ['down', 'down']);
  await assert.rejects(lab.kill('node-9'), /^Error: kubelab kill: Error: .*node-9/);
  await lab.start('node-1');
  assert.equal(await stateOfNode(), 'running');

  await lab.down();
  await eventually('the process has exited', async () => (await labTraces(lab.name)).length === 0, 60_000);
});
