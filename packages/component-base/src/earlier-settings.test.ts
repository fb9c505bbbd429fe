import assert from 'node:assert/strict';
import { test } from 'node:test';
import { currentValues } from './earlier-settings.ts';
import { featureGatesFlag } from './feature-gates/index.ts';
import { silentLogger } from './log.ts';
import { prepareMember } from './member.ts';

const translated = (flag: string, text: string) => currentValues(flag, text.split(',')).join();

test('removed values are dropped or replaced, and all others are kept', () => {
  for (const [flag, stored, wanted] of [
    ['feature-gates', 'SidecarContainers=true,kube:WorkloadAwarePreemption=true,GangScheduling=false', ''],
    ['feature-gates', 'GangScheduling=true', 'GenericWorkload=true'],
    [
      'feature-gates',
      'WatchList=false,DRADeviceTaintRules=true,Typo=true',
      'DRADeviceTaintRules=true,Typo=true',
    ],
    [
      'runtime-config',
      'resource.k8s.io/v1beta1,resource.k8s.io/v1beta2=true',
      'resource.k8s.io/v1beta2=true',
    ],
    [
      'runtime-config',
      'storage.k8s.io/v1beta1/volumeattributesclasses=true,api/alpha=true',
      'api/alpha=true',
    ],
    [
      'runtime-config',
      'scheduling.k8s.io/v1alpha2/podgroups=true',
      'scheduling.k8s.io/v1beta1/podgroups=true',
    ],
    ['disable-admission-plugins', 'JobValidation,Priority', 'Priority'],
    ['emulated-version', '1.36', ''],
    ['emulated-version', '1.37', '1.37'],
    ['node-labels', 'NodeSwap=true', 'NodeSwap=true'],
  ] as const)
    assert.equal(translated(flag, stored), wanted, stored);
});

test('a component starts with a gate that an earlier release stored, and warns, but rejects an unknown one', async () => {
  const warnings: string[] = [];
  const log = { ...silentLogger, warn: (message: string) => void warnings.push(message) };
  const member = { name: 'probe', summary: '', flags: featureGatesFlag, start: () => Promise.resolve() };

  await prepareMember(member, ['--feature-gates=NodeSwap=true,EnvFiles=false'], { log, env: {} });
  await prepareMember(member, [], { log, env: { KUBELAB_PROBE_FEATURE_GATES: 'WatchList=false' } });
  assert.deepEqual(warnings, [
    '--feature-gates: NodeSwap=true is from an earlier version of Kubernetes, and is ignored',
    '--feature-gates: WatchList=false is from an earlier version of Kubernetes, and is ignored',
  ]);

  await assert.rejects(
    prepareMember(member, ['--feature-gates=Typo=true'], { log, env: {} }),
    /unrecognized/,
  );
});
