// needs: engine
/** Compares each preset with the cluster that it imitates. `differences.yaml` lists what may differ. */
import assert from 'node:assert/strict';
import { after, before, suite, test } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { reserveEngine, startEngine } from '../support/engine.ts';
import { KIND_HEADER, KindCaller } from '../support/kind.ts';
import { ownName } from '../support/lab.ts';
import { compare } from './compare.ts';
import { assertSilent, labFacts, pendingOf, TOOLBOX } from './observe.ts';

const SLOW = { timeoutMs: 1_200_000 };

suite('presets', { skip: await reserveEngine(), timeout: 3_600_000 }, () => {
  const lab = ownName('like');
  const up = (like: string) => `kubelab up --driver docker --like ${like} --merge-kubeconfig --name ${lab}`;
  let stopEngine = () => Promise.resolve();
  before(async () => void (stopEngine = await startEngine()));
  after(() => stopEngine());

  test('kubeadm', async () => {
    await using user = new KindCaller('docker');
    await user.output(up('kubeadm'), SLOW);
    await assertSilent(user, lab);
    assert.deepEqual(compare('kubeadm', await labFacts(user, lab, 'controlplane')), []);

    // The learner switches to a user of their own, and back in the way that courses teach.
    const switchTo = (name: string) => `kubectl config set-context --current --user=${name}`;
    await user.output(`${switchTo('nobody')}; ${switchTo('kubernetes-admin')}; kubectl get nodes`);
    await user.output(`kubelab shell controlplane --name ${lab} -- sh -e`, {
      input: `${switchTo('nobody')}; cp /etc/kubernetes/admin.conf ~/.kube/config; kubectl get nodes`,
    });
  });

  test('minikube', async () => {
    await using user = new KindCaller('docker');
    await user.output(`${up('minikube')} --nodes 2`, SLOW);
    await assertSilent(user, lab);
    assert.deepEqual(compare('minikube', await labFacts(user, lab, 'minikube')), []);

    assert.match(await user.output('kubectl -n kube-system logs kube-scheduler-minikube'), /"scheduler"/);
    const top = async () => (await user.run('kubectl -n kube-system top pod etcd-minikube')).code === 0;
    await eventually('etcd has metrics', top, 120_000, 2000);
  });

  test('Docker Desktop', async () => {
    await using user = new KindCaller('docker');
    await user.output(up('docker-desktop'), SLOW);
    await assertSilent(user, lab);
    assert.deepEqual(compare('docker-desktop', await labFacts(user, lab, 'docker-desktop')), []);

    const volumes = [{ name: 'site', hostPath: { path: '/Users/me/site' } }];
    const volumeMounts = [{ name: 'site', mountPath: '/site' }];
    const spec = { volumes, containers: [{ ...TOOLBOX, volumeMounts }] };
    await user.output('kubectl create -f -; kubectl wait --for=condition=Ready pod/site --timeout=200s', {
      input: JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'site' }, spec }),
    });
    assert.match(await user.output(`kubelab why --name ${lab}`), /empty hostPath folder.*`mounts`/);

    // As on Docker Desktop, the system pods leave room for six such pods on four CPUs.
    assert.equal(await pendingOf(user, 8, '500m'), 2);
  });

  test('kind', async () => {
    await using user = new KindCaller('docker');
    const input = `${KIND_HEADER}nodes: [{role: control-plane}, {role: worker}]`;
    await user.output(`kubelab kind create cluster --name ${lab} --config -`, { ...SLOW, input });
    const name = (await user.output('ls labs')).trim();
    await assertSilent(user, name);

    const format =
      '{{range $name, $_ := .NetworkSettings.Networks}}network {{slice $.Name 1}}: {{println $name}}{{end}}';
    const networks = await user.output(`docker inspect -f '${format}' ${lab}-control-plane ${lab}-worker`);
    const facts = [
      ...(await labFacts(user, name, `${lab}-control-plane`)),
      ...networks.split('\n').filter(Boolean),
    ];
    assert.deepEqual(
      compare(
        'kind',
        facts.map((fact) => fact.replaceAll(lab, 'kind')),
      ),
      [],
    );
  });
});
