import { deepEqual, equal, match, throws } from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { Metrics } from '../metrics.ts';
import { parseFlags, UsageError } from '../flags.ts';
import { silentLogger } from '../log.ts';
import { startMember } from '../member.ts';
import { FeatureGates, featureGatesFlag } from './feature-gates.ts';
import { KNOWN_FEATURES } from './known-features.ts';

test('individual gates override AllAlpha and AllBeta, and locked gates do not change', () => {
  const gates = new FeatureGates(['AllAlpha=true', 'AllBeta=false', 'MemoryQoS=T', 'HPAScaleToZero=0']);
  equal(gates.enabled('CPUManagerPolicyAlphaOptions'), true);
  equal(gates.enabled('HPAScaleToZero'), false);
  equal(gates.enabled('EnvFiles'), false);
  equal(gates.enabled('MemoryQoS'), true);
  equal(gates.enabled('PodLevelResources'), true);
});

test('the metrics show whether each gate is on', async () => {
  const metrics = new Metrics();
  metrics.onScrape(new FeatureGates(['EnvFiles=false']).collect);
  match(await metrics.text(), /^kubernetes_feature_enabled\{name="EnvFiles",stage="BETA"\} 0$/m);
});

const refused: readonly (readonly [string, RegExp])[] = [
  ['Nothing=true', /for "--feature-gates" flag: unrecognized feature gate: Nothing$/],
  ['WatchList', /missing bool value for WatchList$/],
  ['WatchList=perhaps', /invalid value of WatchList=perhaps/],
  ['WatchList=false', /cannot set feature gate WatchList to false, feature is locked to true$/],
];
for (const [setting, message] of refused) {
  test(`"${setting}" is rejected during parsing`, () => {
    const read = () => parseFlags(featureGatesFlag, { argv: [`--feature-gates=${setting}`] });
    throws(read, (error) => error instanceof UsageError && message.test(error.message));
  });
}

test('feature-gates.md lists every gate that changes behaviour, with its default', () => {
  const page = readFileSync(new URL('../../../../docs/reference/feature-gates.md', import.meta.url), 'utf8');
  const told = [...page.matchAll(/^\| `(\w+)` \| (on|off) \|/gm)].map(([, name, state]) => [name, state]);
  const switching = Object.entries(KNOWN_FEATURES).filter(([, { switches }]) => switches !== undefined);
  deepEqual(
    told,
    switching.map(([name, { isDefault }]) => [name, isDefault ? 'on' : 'off']),
  );
});

const warned: readonly (readonly [string, RegExp])[] = [
  ['AllBeta=false,AllBeta=true', /^feature gate AllBeta=true has no effect on \d\d? gates/],
  ['EnvFiles=false,HPAScaleToZero=true,CgroupOptions=false,PodDeletionCost=true,AllAlpha=false', /^$/],
  ['CgroupOptions=true', /^feature gate CgroupOptions=true has no effect in kubelab's components$/],
  ['kube:PodDeletionCost=0', /^feature gate PodDeletionCost=false has no effect/],
  [
    'SELinuxChangePolicy=true',
    /^feature gate SELinuxChangePolicy=true is not fully implemented in kubelab\. Volumes/,
  ],
  ['AllAlpha=true', /^feature gate AllAlpha=true has no effect on \d\d gates/],
];
for (const [settings, warning] of warned) {
  test(`a component with --feature-gates=${settings} logs ${warning}`, async () => {
    const warnings: string[] = [];
    const log = { ...silentLogger, warn: (message: string) => void warnings.push(message) };
    const member = { name: 'probe', summary: '', flags: featureGatesFlag, start: async () => undefined };
    await (await startMember(member, [`--feature-gates=${settings}`], { log })).stop();
    match(warnings.join('\n'), warning);
  });
}
