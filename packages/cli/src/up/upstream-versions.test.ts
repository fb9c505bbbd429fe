import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkVersions } from './upstream-versions.ts';

const kube = (version: string) => ({ program: 'kube', output: `Kubernetes v${version}\n` });
const etcd = (version: string) => ({ program: 'etcd', output: `etcd Version: ${version}\nGit SHA: 1\n` });

test('supported versions cause no warning', () => {
  const programs = { etcd: etcd('3.6.1'), apiserver: kube('1.35.0-rc.1'), scheduler: kube('1.34.3') };
  assert.deepEqual(checkVersions(programs, {}), []);
});

test('an API server or etcd is rejected if its version or its emulated version is too old', () => {
  assert.throws(() => checkVersions({ apiserver: kube('1.33.9') }, {}), /1\.33, but .* 1\.34 or newer/);
  assert.throws(() => checkVersions({ apiserver: kube('1.9.0') }, {}), /version 1\.9,/);
  assert.throws(() => checkVersions({ etcd: etcd('3.3.25') }, {}), /3\.3, but .* 3\.5 or newer/);
  const args = { apiserver: { 'emulated-version': 'kube=1.32' } };
  assert.throws(() => checkVersions({ apiserver: kube('1.34.3') }, args), /version 1\.32,/);
});

test('versions that are untested, newer than the API server, or unknown cause a warning', () => {
  assert.match(checkVersions({ scheduler: kube('1.31.0') }, {}).join(), /only tested with 1\.34/);
  const skewed = { apiserver: kube('1.34.0'), 'controller-manager': kube('1.35.0') };
  assert.match(checkVersions(skewed, {}).join(), /API server of version 1\.34/);
  assert.match(checkVersions({ apiserver: kube('0.0.0-master') }, {}).join(), /cannot determine/);
});
