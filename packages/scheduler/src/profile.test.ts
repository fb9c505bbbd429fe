import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { test } from 'node:test';
import { ignoredFields, type ProfileConfig, readConfiguration } from './configuration.ts';
import { buildProfile } from './profile.ts';

const names = (config?: ProfileConfig) => {
  const { filters, scores } = buildProfile(config);
  return {
    filters: filters.map(({ name }) => name),
    scores: scores.map(({ plugin, weight }) => `${plugin.name}:${weight}`),
  };
};

test("without a configuration every plugin is enabled, with upstream's weights", () => {
  const { filters, scores } = names();
  assert.deepEqual(filters, [
    'NodeName',
    'NodeUnschedulable',
    'TaintToleration',
    'NodeAffinity',
    'NodePorts',
    'NodeResourcesFit',
    'VolumeRestrictions',
    'NodeVolumeLimits',
    'VolumeBinding',
    'VolumeZone',
    'PodTopologySpread',
    'InterPodAffinity',
    'DynamicResources',
    'NodeDeclaredFeatures',
  ]);
  assert.deepEqual(scores, [
    'TaintToleration:3',
    'NodeAffinity:2',
    'NodeResourcesFit:1',
    'VolumeBinding:1',
    'PodTopologySpread:2',
    'InterPodAffinity:2',
    'NodeResourcesBalancedAllocation:1',
    'ImageLocality:1',
    'DynamicResources:2',
  ]);
});

test('plugins can be enabled, disabled and weighted for each extension point', () => {
  const { filters, scores } = names({
    plugins: {
      filter: { disabled: [{ name: 'NodePorts' }] },
      score: { disabled: [{ name: '*' }], enabled: [{ name: 'ImageLocality', weight: 7 }] },
    },
  });
  assert.ok(!filters.includes('NodePorts') && filters.includes('NodeName'));
  assert.deepEqual(scores, ['ImageLocality:7']);
});

test('an extension point overrides multiPoint, and an entry without a weight has weight 1', () => {
  const plugins = {
    multiPoint: {
      enabled: ['NodeAffinity', 'TaintToleration', 'DefaultPreemption'].map((name) => ({ name })),
    },
    score: { disabled: [{ name: '*' }], enabled: [{ name: 'TaintToleration' }] },
    postFilter: { disabled: [{ name: 'DefaultPreemption' }] },
  };
  assert.deepEqual(names({ plugins }).scores, ['TaintToleration:1']);
  assert.ok(names({ plugins }).filters.includes('NodeAffinity'));
  assert.equal(buildProfile({ plugins }).canPreempt, false);
});

test("reads a configuration file in upstream's format", async () => {
  const folder = await mkdtemp(path.join(tmpdir(), 'scheduler-'));
  const file = path.join(folder, 'config.yaml');
  await writeFile(
    file,
    `apiVersion: kubescheduler.config.k8s.io/v1
kind: KubeSchedulerConfiguration
podMaxBackoffSeconds: 3
profiles:
- schedulerName: packer
  pluginConfig:
  - name: NodeResourcesFit
    args: { scoringStrategy: { type: MostAllocated } }
  plugins:
    postFilter: { disabled: [{ name: DefaultPreemption }] }
`,
  );
  const config = await readConfiguration(file);
  await writeFile(file, 'kind: Pod');
  await assert.rejects(readConfiguration(file), /kind must be KubeSchedulerConfiguration/);
  await writeFile(file, 'kind: KubeSchedulerConfiguration\nprofiles: [{ plugin: {} }]\n---\n');
  await assert.rejects(
    readConfiguration(file),
    /strict decoding error: unknown field "profiles\[0\]\.plugin"/,
  );
  await rm(folder, { recursive: true });
  assert.equal(config.podMaxBackoffSeconds, 3);
  const profile = buildProfile(config.profiles?.[0]);
  assert.equal(profile.schedulerName, 'packer');
  assert.equal(profile.canPreempt, false);
});

for (const [name, config, message] of [
  [
    'an unknown plugin',
    { plugins: { filter: { disabled: [{ name: 'NoSuch' }] } } },
    /unknown scheduler plugin "NoSuch"/,
  ],
  [
    'an unknown strategy',
    { pluginConfig: [{ name: 'NodeResourcesFit', args: { scoringStrategy: { type: 'X' } } }] },
    /unknown scoringStrategy "X"/,
  ],
] as const) {
  test(`${name} is rejected at startup`, () => assert.throws(() => buildProfile(config), message));
}

test('ignoredFields lists the configuration fields that have no effect', () => {
  const managedResources = [{ name: 'example.com/gpu', ignoredByScheduler: true }];
  const extenders = [{ urlPrefix: 'http://x', filterVerb: 'f', preemptVerb: 'p', managedResources }];
  assert.deepEqual(ignoredFields({ leaderElection: {}, podMaxBackoffSeconds: 1, extenders } as object), [
    'leaderElection',
    'extenders[0].preemptVerb',
  ]);
});

test('filterTimeout may be null, as kube-scheduler writes it when the feature is off', () => {
  const limitOf = (filterTimeout: string | null) =>
    buildProfile({ pluginConfig: [{ name: 'DynamicResources', args: { filterTimeout } }] }).deviceSearchMs;
  assert.deepEqual([limitOf(null), limitOf('2s')], [10_000, 2000]);
  assert.throws(() => limitOf('soon'), /filterTimeout must be a duration/);
});
