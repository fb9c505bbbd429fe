import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hostNetworkHostsFile, hostsFile, kernelHostname } from './hosts-file.ts';
import type { PodSandboxConfig } from './runtime.ts';

test("a hostNetwork pod gets the node's hosts file and its own aliases", () => {
  const text = hostNetworkHostsFile('10.0.0.1 node\n', [{ ip: '10.0.0.2', hostnames: ['a', 'b'] }]);
  assert.deepEqual(text.split('\n'), [
    '# Kubernetes-managed hosts file (host network).',
    '10.0.0.1 node',
    '',
    '# Entries added by HostAliases.',
    '10.0.0.2\ta\tb',
    '',
  ]);
});

test("the pod's hosts file contains its hostname and hostAliases", () => {
  const hostAliases = [{ ip: '1.2.3.4', hostnames: ['a', 'b'] }];
  const text = hostsFile({ ips: ['10.0.0.2'], hostname: 'db-0', domainname: 'db.shop.svc', hostAliases });
  assert.match(text, /^10\.0\.0\.2\tdb-0\.db\.shop\.svc\tdb-0$/m);
  assert.match(text, /^1\.2\.3\.4\ta\tb$/m);
  const names = { hostname: 'db-0', domainname: 'db.shop.svc' } as PodSandboxConfig;
  assert.equal(kernelHostname(names), 'db-0');
  assert.equal(kernelHostname({ ...names, hasFullHostname: true }), 'db-0.db.shop.svc');
});
