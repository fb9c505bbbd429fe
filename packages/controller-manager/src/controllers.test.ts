import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errors, Namespace, StorageClass } from '@kubelab/api';
import { failing } from '@kubelab/client/testing';
import { silentLogger } from '@kubelab/component-base';
import { controllerNamed, controllers, selectControllers } from './controllers.ts';
import { waitingForOwnRole } from './own-roles.ts';
import { storageClassInstaller } from './storage-class/controller.ts';
import { startHarness } from './testing/harness.ts';

const selected = (text: string) => selectControllers(text.split(',')).selected.map(({ name }) => name);

test("--controllers accepts upstream's current and legacy names, and the names used in the log", () => {
  assert.deepEqual(selected('deployment,replicaset'), ['deployment-controller', 'replicaset-controller']);
  assert.equal(selected('*,bootstrapsigner,tokencleaner').length, controllers.length);
  assert.ok(!selected('*,-nodelifecycle').includes('node-lifecycle-controller'));
  for (const each of controllers) assert.equal(controllerNamed(each.name), each);
  const names =
    `attachdetach clusterrole-aggregation cronjob csrapproving csrcleaner csrsigning daemonset disruption endpoint endpointslice
    endpointslicemirroring ephemeral-volume garbagecollector horizontalpodautoscaling job namespace nodeipam persistentvolume-binder
    persistentvolume-expander podgc pv-protection pvc-protection replicationcontroller resource-claim-controller resourcequota
    root-ca-cert-publisher service serviceaccount serviceaccount-token statefulset ttl-after-finished cluster-dns`.split(
      /\s+/,
    );
  assert.equal(selected(names.join(',')).length, names.length);
  assert.deepEqual(selected('persistentvolume-attach-detach-controller'), ['attachdetach-controller']);
});

test('--controllers parsing reports unimplemented upstream controllers separately from misspelled names', () => {
  const { unknown, leftOut } = selectControllers(['ttl', '-route', 'deplyoment', '-jbo']);
  assert.deepEqual({ unknown, leftOut }, { unknown: ['deplyoment', '-jbo'], leftOut: ['ttl'] });
});

test('a controller that gets 403 because its ClusterRole is missing logs one warning and backs off', async (t) => {
  const warnings: string[] = [];
  const log = { ...silentLogger, warn: (message: string) => void warnings.push(message) };
  const { client, pass, stop } = await startHarness(
    (deps) => {
      const spec = waitingForOwnRole('storage-class-installer', storageClassInstaller(deps), deps.clock);
      return [{ ...spec, reconcile: (key, context) => spec.reconcile(key, { ...context, log }) }];
    },
    {
      prepare(fake) {
        fake.seed(Namespace, { metadata: { name: 'kube-system' }, spec: {} });
        fake.intercept(failing({ verb: 'create' }, errors.forbidden(StorageClass, '', 'no role'), 1000));
      },
    },
  );
  t.after(stop);
  await pass(120_000);
  client.clearActions();
  await pass(600_000);
  assert.equal(client.writes().length, 2);
  assert.equal(warnings.length, 1);
  assert.match(warnings[0] ?? '', /needs kubelab's ClusterRole system:controller:storage-class-installer/);
});
