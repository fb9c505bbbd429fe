import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { Endpoints, Namespace, ServiceAccount } from '@kubelab/api';
import { createClient, loadKubeconfig } from '@kubelab/client';
import { realClock, realRandom, silentLogger } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import { startLab } from '../../apiserver/src/testing/lab.ts';
import { kubeconfigText } from '../../pki/src/kubeconfig.ts';
import { runWorkloads, startManager } from './testing/own-accounts.ts';

test("ROLE-1 with kubeadm's flags, every controller runs as its own service account and no request is forbidden", async () => {
  const lab = await startLab();
  const user = 'system:kube-controller-manager';
  const kubeconfig = join(lab.folder, 'controller-manager.conf');
  await writeFile(
    kubeconfig,
    kubeconfigText({
      cluster: 'test',
      ca: lab.ca,
      server: lab.url,
      user,
      client: await lab.certificate(user),
    }),
  );
  const manager = startManager(kubeconfig, join(lab.folder, 'pki'));
  const client = createClient(await loadKubeconfig(lab.kubeconfig, { userAgent: 'test' }), {
    clock: realClock,
    random: realRandom,
    log: silentLogger,
  });
  try {
    await runWorkloads(client);
    const { metadata } = await client.get(Namespace, { name: 'kube-system' });
    assert.equal(metadata.annotations?.['storage.kubelab.dev/classes-installed'], 'true');
    await client.get(Endpoints, { namespace: 'kube-system', name: 'kube-dns' });

    // The token of a deleted account is invalid, so the controller has to get both again.
    const accountOf = (namespace: string, name: string) => client.get(ServiceAccount, { namespace, name });
    await accountOf('kube-system', 'cronjob-controller');
    await client.delete(ServiceAccount, { namespace: 'kube-system', name: 'service-account-controller' });
    await client.create(Namespace, { metadata: { name: 'later' }, spec: {} });
    await eventually('the default account exists', () => accountOf('later', 'default'));
    await accountOf('kube-system', 'service-account-controller');
  } finally {
    client.close();
    await manager.stop();
    await lab.stop();
    assert.deepEqual(manager.refusals(), []);
  }
});
