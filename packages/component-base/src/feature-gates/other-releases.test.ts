import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseFlags } from '../flags.ts';
import { FeatureGates, featureGatesFlag } from './feature-gates.ts';
import { withoutOtherReleasesGates } from './other-releases.ts';

function parse(...words: string[]) {
  const { argv = words, notices: warnings = [] } = withoutOtherReleasesGates(words) ?? {};
  return { gates: parseFlags(featureGatesFlag, { argv })['feature-gates'], warnings };
}

test('a gate from another Kubernetes release is ignored with a warning if its value matches how kubelab behaves', () => {
  const mixed = parse(
    '--feature-gates=ValidatingAdmissionPolicy=true,EnvFiles=false,SecurityContextDeny=false',
  );
  assert.deepEqual(mixed.gates, ['EnvFiles=false']);
  assert.equal(mixed.warnings.length, 2);
  assert.deepEqual(parse('--feature-gates', 'kube:JobPodFailurePolicy=True').gates, []);
  assert.deepEqual(parse('--feature-gates=WatchListClient=false').gates, []);
});

test('misspelled gates and unsupported settings are still rejected', () => {
  for (const setting of [
    'ValidatingAdmisionPolicy=true',
    'ValidatingAdmissionPolicy=false',
    'ServiceTopology=true',
  ])
    assert.throws(() => parse(`--feature-gates=${setting}`), /unrecognized feature gate/);
});

test('UserNamespacesSupport is accepted without a warning, and gates may have the "kube:" prefix', () => {
  assert.deepEqual(parse('--feature-gates=UserNamespacesSupport=true'), {
    gates: ['UserNamespacesSupport=true'],
    warnings: [],
  });
  assert.equal(new FeatureGates(['kube:EnvFiles=false']).enabled('EnvFiles'), false);
});
