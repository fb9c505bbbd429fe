import assert from 'node:assert/strict';
import { test } from 'node:test';
import { securityModuleOptions, securityModuleProblem, NO_FEATURES } from './security-modules.ts';
import type { PodObject } from './types.ts';

function pod(spec: Partial<PodObject['spec']>): PodObject {
  const metadata = { name: 'p', namespace: 'default', uid: 'u', resourceVersion: '1', creationTimestamp: '' };
  return { metadata, spec: { containers: [], ...spec } };
}

const ALL = { appArmor: true, seLinux: true, userNamespaces: true };

test('a container does not start if it requests an AppArmor profile that the node cannot provide', () => {
  const problem = (spec: Partial<PodObject['spec']>, features = NO_FEATURES) =>
    securityModuleProblem(pod(spec), { name: 'c' }, features);
  const localhost = { securityContext: { appArmorProfile: { type: 'Localhost', localhostProfile: 'web' } } };
  assert.match(problem(localhost) ?? '', /needs both the Docker runtime and AppArmor/);
  assert.equal(problem(localhost, ALL), undefined);
  assert.equal(problem({ securityContext: { appArmorProfile: { type: 'Unconfined' } } }), undefined);
  assert.equal(problem({}), undefined);
});

test("a container can override the pod's AppArmor profile and still inherit the pod's SELinux options", () => {
  const shared = { appArmorProfile: { type: 'Unconfined' }, seLinuxOptions: { level: 's0:c1,c2' } };
  const own = { appArmorProfile: { type: 'Localhost', localhostProfile: 'web' } };
  const options = securityModuleOptions(
    pod({ securityContext: shared }),
    { name: 'c', securityContext: own },
    ALL,
  );
  assert.deepEqual(options, ['apparmor=web', 'label=level:s0:c1,c2']);
  assert.deepEqual(securityModuleOptions(pod({ securityContext: shared }), { name: 'c' }, NO_FEATURES), []);
});
