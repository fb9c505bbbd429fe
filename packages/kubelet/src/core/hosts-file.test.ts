import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hostNetworkHostsFile } from './hosts-file.ts';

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
