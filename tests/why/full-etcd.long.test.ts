/** `why` and `status` name a full etcd, and the steps that they give make it accept writes again. */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { execute, must, TestLab } from '../support/lab.ts';
import { expectWarnings } from '../support/logged-errors.ts';

expectWarnings(/space exceeded/);

const withoutEtcdctl = (await execute('sh', ['-c', 'command -v etcdctl'])).code !== 0 && 'needs etcdctl';

/**
 * Returns a lab whose etcd has raised the alarm, and from which the large objects have been deleted again.
 */
async function filledLab(t: TestContext): Promise<TestLab> {
  const lab = new TestLab('full-etcd');
  t.after(() => lab.remove());
  const flags = ['--driver=hollow', '--light', '--etcd-arg=quota-backend-bytes=8000000'];
  await lab.ok(['up', ...flags], { timeoutMs: 300_000 });
  await lab.kubectlOk(['create', 'configmap', 'kept']);

  const metadata = { generateName: 'large-', labels: { large: 'yes' } };
  const input = JSON.stringify({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata,
    data: { a: 'x'.repeat(1e6) },
  });
  await assert.rejects(async () => {
    for (let count = 0; count < 10; count++) await lab.kubectlOk(['create', '-f-'], { input });
  }, /database space exceeded/);
  await lab.kubectlOk(['delete', 'configmap', '-l=large']);
  return lab;
}

async function assertRepaired(lab: TestLab): Promise<void> {
  await lab.kubectlOk(['get', 'configmap', 'kept']);
  await lab.kubectlOk(['create', 'deployment', 'web', '--image=any']);
  await lab.kubectlOk(['rollout', 'status', 'deployment/web']);
  assert.doesNotMatch((await lab.ok(['why', '-A'])) + (await lab.ok(['status'])), /etcd is full|NOSPACE/);
}

test('a full etcd is named, and a save and a reset repair it', { timeout: 900_000 }, async (t) => {
  const lab = await filledLab(t);

  const status = await lab.ok(['status']);
  const why = await lab.ok(['why', '-A']);
  t.diagnostic(status + why);
  assert.match(status, /etcd is full.*kubelab save etcd-full.*kubelab reset etcd-full/);
  assert.match(why, /etcd is full.*kubelab save etcd-full.*kubelab reset etcd-full/s);
  assert.match(await lab.ok(['why', 'configmap/kept']), /etcd is full/);

  await lab.ok(['save', 'etcd-full']);
  await lab.ok(['reset', 'etcd-full'], { timeoutMs: 300_000 });
  await assertRepaired(lab);
});

test('etcdctl repairs a full etcd too', { skip: withoutEtcdctl, timeout: 900_000 }, async (t) => {
  const lab = await filledLab(t);

  const steps = `${await lab.ok(['env'])}
    etcdctl compact "$(etcdctl endpoint status -w fields | sed -n 's/"Revision" : //p' | head -n 1)"
    etcdctl defrag
    etcdctl alarm disarm`;
  must(steps, await execute('sh', ['-ec', steps]));
  await assertRepaired(lab);
});
