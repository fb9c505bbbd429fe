import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DaemonSet, Job, type KubeObject, Node, objectKey, Pod, ReplicaSet, StatefulSet } from '@kubelab/api';
import { must } from '@kubelab/component-base';
import { daemonSetController } from '../daemon-set/controller.ts';
import { jobController } from '../job/controller.ts';
import { replicaSetController } from '../replica-set/controller.ts';
import { statefulSetController } from '../stateful-set/controller.ts';
import { podSpec, startHarness } from '../testing/harness.ts';

const labels = { app: 'web' };
const owner = {
  metadata: { name: 'web', namespace: 'default' },
  spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: podSpec } },
};

for (const [type, controller] of [
  [ReplicaSet, replicaSetController],
  [DaemonSet, daemonSetController],
  [Job, jobController],
] as const)
  test(`a ${type.kind} replaces a pod that was created and deleted while the watch was broken`, async (t) => {
    const { client, pass, stop } = await startHarness((deps) => [controller(deps)]);
    t.after(stop);
    client.seed(Node, { metadata: { name: 'a' }, spec: {} });
    const repaired = Promise.withResolvers<undefined>();
    client.intercept(({ verb, resource }) =>
      resource === 'pods' && (verb === 'watch' || verb === 'list') ? repaired.promise : undefined,
    );
    client.dropWatches();
    await pass(10_000);
    client.seed<KubeObject>(type, owner);
    await pass(10_000);
    client.removeNow(Pod, objectKey(must(client.objects(Pod)[0])));
    client.forgetHistory();
    repaired.resolve(undefined);

    await pass(60_000);
    assert.equal(client.objects(Pod).length, 0, 'the controller still expects the first pod');
    await pass(240_000);
    assert.equal(client.objects(Pod).length, 1);
  });

for (const [type, controller] of [
  [ReplicaSet, replicaSetController],
  [DaemonSet, daemonSetController],
  [Job, jobController],
  [StatefulSet, statefulSetController],
] as const)
  test(`a ${type.kind} does not create its pod again, however long the cache stays stale`, async (t) => {
    const { client, pass, stop } = await startHarness((deps) => [controller(deps)]);
    t.after(stop);
    client.seed(Node, { metadata: { name: 'a' }, spec: {} });
    client.intercept(({ verb, resource }) =>
      resource === 'pods' && (verb === 'watch' || verb === 'list')
        ? new Promise<undefined>(() => {})
        : undefined,
    );
    client.dropWatches();
    await pass(10_000);
    client.seed<KubeObject>(type, owner);

    for (let minutes = 0; minutes < 7; minutes++) await pass(60_000);
    const creates = client.writes().filter(({ verb, resource }) => verb === 'create' && resource === 'pods');
    assert.equal(creates.length, 1);
  });
