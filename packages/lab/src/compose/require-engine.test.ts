import assert from 'node:assert/strict';
import { test } from 'node:test';
import { composeFile } from './file.ts';
import { nodePortNotice, refusalInside } from './require-engine.ts';

const ROOT = '         0          0 4294967295\n';
const USER = '         0       1000          1\n         1     100000      65536\n';

test('detects podman and rootless engines from inside a container', () => {
  assert.equal(refusalInside({ hasContainerEnv: false, uidMap: ROOT }), undefined);
  assert.equal(refusalInside({ hasContainerEnv: false, uidMap: '' }), undefined);
  assert.match(
    refusalInside({ hasContainerEnv: false, uidMap: USER }) ?? '',
    /rootless.*docker context use default/,
  );
  assert.match(refusalInside({ hasContainerEnv: true, uidMap: ROOT }) ?? '', /podman.*install Docker/);
});

test('every Compose service with a bind mount sets label=disable, so that SELinux allows access', () => {
  const services = composeFile()['services'] as Record<
    string,
    { volumes?: string[]; security_opt?: string[] }
  >;
  const mounting = Object.entries(services).filter(([, { volumes }]) =>
    volumes?.some((text) => /^[./$]/.test(text)),
  );
  assert.ok(mounting.length > 0);
  for (const [name, service] of mounting) assert.ok(service.security_opt?.includes('label=disable'), name);
});

test('each optional capability of a node can be overridden with a KUBELAB_CAP_* variable', () => {
  const services = composeFile()['services'] as Record<string, { cap_add?: string[] }>;
  const capabilities = services['node-1']?.cap_add ?? [];
  const fixed = capabilities.filter((text) => !/^\$\{KUBELAB_CAP_(\w+):-\1\}$/.test(text));
  assert.deepEqual(fixed, ['SYS_ADMIN', 'NET_ADMIN', 'SYS_PTRACE']);
  assert.ok(capabilities.length > fixed.length);
});

test('every service that keeps running has a log limit', () => {
  const services = composeFile()['services'] as Record<
    string,
    { logging?: { options: Record<string, string> } }
  >;
  const unlimited = Object.keys(services).filter((name) => !services[name]?.logging?.options['max-size']);
  assert.deepEqual(unlimited, ['init', 'kubectl', 'kubelab', 'shell']);
});

test('an engine whose host network is not the machine gets a notice about node ports', () => {
  assert.equal(nodePortNotice({ OperatingSystem: 'Debian GNU/Linux 13', SecurityOptions: null }), undefined);
  assert.match(nodePortNotice({ OperatingSystem: 'Docker Desktop' }) ?? '', /host networking/);
  assert.match(nodePortNotice({ SecurityOptions: ['name=rootless'] }) ?? '', /do not respond/);
});
