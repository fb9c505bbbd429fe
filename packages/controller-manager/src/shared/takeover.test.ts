import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  ControllerRevision,
  DaemonSet,
  type KubeObject,
  newControllerRef,
  Node,
  Pod,
  type ResourceType,
  StatefulSet,
} from '@kubelab/api';
import type { FakeKubeClient } from '@kubelab/client/testing';
import { must } from '@kubelab/component-base';
import { daemonSetController } from '../daemon-set/controller.ts';
import { statefulSetController } from '../stateful-set/controller.ts';
import { podSpec, startHarness } from '../testing/harness.ts';

const POD_HASH = 'controller-revision-hash';
const SET_HASH = 'controller.kubernetes.io/hash';
const labels = { app: 'web' };
const template = { metadata: { labels }, spec: podSpec };
const web = (annotations = {}) => ({
  metadata: { name: 'web', namespace: 'default', annotations },
  spec: { replicas: 1, serviceName: 'web', selector: { matchLabels: labels }, template },
});
const start = (prepare: (client: FakeKubeClient) => void) =>
  startHarness((deps) => [statefulSetController(deps), daemonSetController(deps)], {
    prepare(client) {
      client.seed(Node, { metadata: { name: 'a' }, spec: {} });
      prepare(client);
    },
  });

/**
 * A pre-existing workload: every revision has the same template, and one pod runs the revision with the hash
 * `aaa`.
 */
interface Stored {
  readonly revisions: readonly { hash: string; labels: readonly string[]; isOrphan?: boolean }[];
  readonly isPodOrphan?: boolean;
}

function seed(client: FakeKubeClient, type: ResourceType, { revisions, isPodOrphan }: Stored): Pod {
  const owner = must(client.seed(type, web() as unknown as KubeObject)[0]);
  const metadata = (name: string, more: Record<string, string>, isOrphan = false) => ({
    name,
    namespace: 'default',
    labels: { ...labels, ...more },
    ownerReferences: isOrphan ? [] : [newControllerRef(owner, type)],
  });
  for (const { hash, labels: keys, isOrphan } of revisions) {
    client.seed(ControllerRevision, {
      metadata: metadata(`web-${hash}`, Object.fromEntries(keys.map((key) => [key, hash])), isOrphan),
      // Kubernetes wrote `creationTimestamp: null` up to version 1.33.
      data: {
        spec: { template: { ...template, metadata: { labels, creationTimestamp: null }, $patch: 'replace' } },
      },
      revision: 1,
    });
  }
  const [pod] = client.seed(Pod, {
    metadata: metadata(
      'web-0',
      { [POD_HASH]: type.kind === DaemonSet.kind ? 'aaa' : 'web-aaa' },
      isPodOrphan,
    ),
    spec: { ...podSpec, nodeName: 'a' },
    status: { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] },
  });
  return must(pod);
}

for (const [type, ownLabel] of [
  [StatefulSet, SET_HASH],
  [DaemonSet, POD_HASH],
] as [ResourceType, string][]) {
  const both = [SET_HASH, POD_HASH];
  const cases: Record<string, Stored> = {
    'was deleted with --cascade=orphan and created again': {
      revisions: [{ hash: 'aaa', labels: [ownLabel], isOrphan: true }],
      isPodOrphan: true,
    },
    "upstream's controller has run": { revisions: [{ hash: 'aaa', labels: [ownLabel] }] },
    'an earlier version of kubelab has run': { revisions: [{ hash: 'aaa', labels: both }] },
    'an earlier version left with an orphaned duplicate of its revision': {
      revisions: [
        { hash: 'aaa', labels: both },
        { hash: 'zzz', labels: both, isOrphan: true },
      ],
    },
  };
  for (const [past, stored] of Object.entries(cases)) {
    test(`HIST-1 a ${type.kind} that ${past} keeps its pod and creates no revision`, async (t) => {
      let uid = '';
      const { client, pass, stop } = await start((fake) => (uid = seed(fake, type, stored).metadata.uid));
      t.after(stop);
      await pass(1000);
      const ownerOf = ({ metadata }: KubeObject) => metadata.ownerReferences?.[0]?.kind;
      assert.deepEqual(
        client.objects(Pod).map((pod) => [pod.metadata.uid, ownerOf(pod)]),
        [[uid, type.kind]],
      );
      assert.deepEqual(
        client.objects(ControllerRevision).map(ownerOf),
        stored.revisions.map(() => type.kind),
      );
    });
  }

  test(`a ControllerRevision of a ${type.kind} gets the change-cause annotation and a single hash label`, async (t) => {
    const annotations = { 'kubernetes.io/change-cause': 'first try' };
    const { client, stop } = await start((fake) => fake.seed(type, web(annotations)));
    t.after(stop);
    const { metadata } = must(client.objects(ControllerRevision)[0]);
    assert.deepEqual(metadata.annotations, annotations);
    assert.deepEqual(Object.keys(metadata.labels ?? {}), ['app', ownLabel]);
  });

  test(`a ${type.kind} that is being deleted does not recreate a ControllerRevision that it has orphaned`, async (t) => {
    const { client, quiet, stop } = await start((fake) =>
      seed(fake, type, { revisions: [{ hash: 'aaa', labels: [ownLabel] }] }),
    );
    t.after(stop);
    client.mutate(type, 'default/web', ({ metadata }) => {
      Object.assign(metadata, { finalizers: ['orphan'], deletionTimestamp: '2026-01-01T00:00:00Z' });
    });
    await quiet();
    client.mutate(
      ControllerRevision,
      'default/web-aaa',
      ({ metadata }) => void (metadata.ownerReferences = []),
    );
    await quiet();
    assert.deepEqual(
      client.objects(ControllerRevision).map(({ metadata }) => [metadata.name, metadata.ownerReferences]),
      [['web-aaa', []]],
    );
  });
}

test('a daemon pod has a template generation label, and a StatefulSet pod has a generateName', async (t) => {
  const daemons = await start((fake) =>
    fake.seed(DaemonSet, web({ 'deprecated.daemonset.template.generation': '3' })),
  );
  t.after(daemons.stop);
  assert.equal(daemons.client.objects(Pod)[0]?.metadata.labels?.['pod-template-generation'], '3');
  const members = await start((fake) => fake.seed(StatefulSet, web()));
  t.after(members.stop);
  assert.equal(members.client.find(Pod, 'default/web-0')?.metadata.generateName, 'web-');
});
