import assert from 'node:assert/strict';
import { after, before, suite, test } from 'node:test';
import { KindCaller } from '../support/kind.ts';
import { ownName } from '../support/lab.ts';

const PROFILE = ownName('rm');

suite('removing a node whose pod a PodDisruptionBudget protects', { timeout: 900_000 }, () => {
  const caller = new KindCaller('hollow');
  const env = { MINIKUBE_PROFILE: PROFILE, N: `--name=minikube-${PROFILE}`, NODE: `${PROFILE}-m02` };
  const sh = (line: string) => caller.output(line, { env });
  const addNode = () =>
    sh(`minikube start --nodes 2; kubectl run web --image web --overrides '{"spec":{"nodeName":"${env.NODE}"}}'
      kubectl wait --for condition=Ready pod/web`);
  const assertGone = async () => {
    assert.equal(await sh('kubectl get nodes,pods -o name'), `node/${PROFILE}\n`);
    assert.doesNotMatch(await sh('kubelab status $N --json'), /m02/);
  };

  before(() =>
    sh(`kubelab minikube --install bin; minikube start --driver hollow
      kubectl create poddisruptionbudget guard --selector run=web --min-available 1`),
  );
  after(() => caller[Symbol.asyncDispose]());

  test('kubelab remove names the budget, and minikube node delete ignores it', async () => {
    await addNode();
    const refused = await caller.run('kubelab remove $N $NODE', { env });
    assert.match(refused.stderr, /default\/web has no controller.*"--delete-data"/s);
    const { code, stderr } = await caller.run('kubelab remove $N $NODE --delete-data --timeout 2s', { env });
    assert.equal(code, 1);
    assert.match(stderr, /still on .*: web\. The disruption budget guard .*"--force"/);
    await sh('minikube node delete m02');
    await assertGone();
  });

  for (const line of [
    'kubelab kill $N $NODE; kubelab remove $N $NODE',
    'kubelab cut $N $NODE; kubelab remove $N $NODE',
    'kubelab kill $N $NODE; minikube node delete m02',
  ])
    test(`a dead node is not drained: ${line}`, async () => {
      await addNode();
      await sh(line);
      await assertGone();
    });

  test('minikube node delete keeps the only copy of a volume, and its hint works', async () => {
    await addNode();
    const terms = [
      { matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In', values: [env.NODE] }] },
    ];
    const spec = {
      capacity: { storage: '1Gi' },
      accessModes: ['ReadWriteOnce'],
      local: { path: '/data' },
      nodeAffinity: { required: { nodeSelectorTerms: terms } },
    };
    const volume = { apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name: 'data' }, spec };
    await sh(`echo '${JSON.stringify(volume)}' | kubectl create -f -`);
    const { stderr } = await caller.run('minikube node delete m02', { env });
    await sh(/Hint: run "(.*)"/.exec(stderr)?.[1] ?? assert.fail(stderr));
    await sh('kubectl wait --for delete pv/data');
    await assertGone();
  });
});
