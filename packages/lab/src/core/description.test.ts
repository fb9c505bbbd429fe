import assert from 'node:assert/strict';
import { suite, test } from 'node:test';
import { composePlan } from '../compose/plan.ts';
import { testPlan } from '../testing/plans.ts';
import { describeLab, requireCapability, requireManagedMembers } from './description.ts';
import { planJoined } from './joining.ts';
import type { LabPlan } from './plan.ts';

const memberOf = (plan: LabPlan, name: string) =>
  describeLab(plan).members.find((member) => member.name === name) ?? assert.fail(name);

suite('the description of a lab', () => {
  test('describeLab reports whether each component runs as a process, a container or a static pod', () => {
    assert.equal(memberOf(testPlan(), 'etcd-1').runsAs, 'process');
    assert.equal(memberOf(testPlan({ driver: 'docker' }), 'etcd-1').runsAs, 'container');
    assert.equal(memberOf(testPlan({ controlPlanePods: true }), 'etcd-1').runsAs, 'static-pod');
    assert.equal(
      memberOf(testPlan({ parts: { upstream: { etcd: '/bin/etcd' } } }), 'etcd-1').program,
      '/bin/etcd',
    );
  });

  test('a component can be stopped on its own when components share a process, but not when they share a container', () => {
    assert.equal(memberOf(testPlan({ light: true }), 'etcd-1').canStopAlone, true);
    assert.equal(memberOf(testPlan({ light: true, driver: 'docker' }), 'etcd-1').canStopAlone, false);
  });

  test('a lab has a built-in CNI plugin unless its nodes are hollow or the user installs their own', () => {
    const plans = [testPlan(), testPlan({ driver: 'hollow' }), testPlan({ cni: 'none' })];
    assert.deepEqual(
      plans.map((plan) => describeLab(plan).hasBuiltInCni),
      [true, false, false],
    );
  });

  test('the capabilities of the presets follow from the fields that released versions have stored', () => {
    const names = [
      'hasDefaultStorageClass',
      'getsNodeTools',
      'suggestsPresets',
      'isMinikubeProfile',
    ] as const;
    const of = (fields: Partial<LabPlan>) =>
      names.filter((name) => describeLab({ ...testPlan(), ...fields })[name]);
    const minikube = { storageProvisioner: 'k8s.io/minikube-hostpath', context: 'dev' } as const;
    assert.deepEqual(of({}), ['hasDefaultStorageClass', 'suggestsPresets']);
    assert.deepEqual(of({ init: 'systemd' }), ['getsNodeTools']);
    assert.deepEqual(of({ ...minikube, context: undefined }), of({}));
    assert.deepEqual(of({ ...minikube, init: 'systemd' }), [
      'hasDefaultStorageClass',
      'getsNodeTools',
      'isMinikubeProfile',
    ]);
  });

  test('canRebuildEtcd is true only if the lab runs etcd-lite outside static pods', () => {
    const requests = [
      {},
      { controlPlanePods: true },
      { parts: { upstream: { etcd: '/e' } } },
      { parts: { store: { urls: [] } } },
    ];
    assert.deepEqual(
      requests.map((request) => describeLab(testPlan(request)).canRebuildEtcd),
      [true, false, false, false],
    );
  });

  test('requireCapability explains why a lab does not support a feature such as saves, backups or traces', () => {
    const upstream = testPlan({ parts: { upstream: { apiserver: '/bin/kube-apiserver' } } });
    assert.throws(() => requireCapability(upstream, 'canBeSaved'), /stores them in protobuf/);
    assert.throws(() => requireCapability(upstream, 'canBeBackedUp'), /uses external ones/);
    assert.throws(() => requireCapability(upstream, 'keepsTraces'), /runs upstream's kube-apiserver/);
    requireCapability(upstream, 'keepsSchedulerDecisions');

    const lab = { ...testPlan(), lab: 'first', internalServer: '', server: '' };
    const place = { address: '10.89.7.200', index: 100, kubeletPort: 10_250 };
    const joined = planJoined(lab, { name: 'extra', folderName: 'extra', driver: 'netns' }, place);
    assert.throws(() => requireCapability(joined, 'canBeSaved'), /extra is a node of lab "first"/);

    const compose = { ...composePlan(), compose: { project: 'p', network: 'n', containers: {} } };
    assert.equal(describeLab(compose).label, 'compose');
    assert.throws(() => requireManagedMembers(compose, 'remove it', (command) => command), {
      hint: 'docker compose -p p',
    });
  });
});
