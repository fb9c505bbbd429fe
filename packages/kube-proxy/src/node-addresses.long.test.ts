import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { after, suite, test } from 'node:test';

const NAMESPACE = `kubelab-address-test-${process.pid}`;
/**
 * This program enters only the network namespace, as a node does, so /sys still shows the host's interfaces.
 */
const PROGRAM = `
  import { addressesOf } from ${JSON.stringify(new URL('./node-addresses.ts', import.meta.url).href)};
  const addresses = addressesOf('198.51.100.1');
  await addresses.add('198.51.100.201');
  const added = await addresses.list();
  await addresses.remove('198.51.100.201');
  process.stdout.write(JSON.stringify([added, await addresses.list()]));
`;

function unavailable(): string | false {
  if (process.getuid?.() !== 0) return 'needs root';
  try {
    execFileSync('ip', ['netns', 'add', NAMESPACE], { stdio: 'pipe' });
    return false;
  } catch (error) {
    return `needs network namespaces: ${String(error)}`;
  }
}

suite('load balancer addresses of a node', { skip: unavailable() }, () => {
  after(() => execFileSync('ip', ['netns', 'delete', NAMESPACE]));

  test("IP addresses are added to and removed from a node's interface without changing its MAC address", () => {
    const set = (...words: string[]) => execFileSync('ip', ['-n', NAMESPACE, ...words], { encoding: 'utf8' });
    // Name the node's interface `lo`, so that the host has an interface with the same name. In a real lab,
    // the host and each node all have an eth0.
    set('link', 'add', 'lo0', 'type', 'veth', 'peer', 'name', 'far');
    set('link', 'set', 'lo', 'down');
    set('link', 'set', 'lo', 'name', 'loopback');
    set('link', 'set', 'lo0', 'name', 'lo');
    set('link', 'set', 'lo', 'up');
    set('address', 'add', '198.51.100.1/24', 'dev', 'lo');
    const hardware = () => /link\/ether (\S+)/.exec(set('link', 'show', 'lo'))?.[1];
    const before = hardware();
    const words = [`--net=/run/netns/${NAMESPACE}`, process.execPath, '--input-type=module', '-e', PROGRAM];
    const answer = execFileSync('nsenter', words, { encoding: 'utf8' });
    assert.deepEqual(JSON.parse(answer), [['198.51.100.201'], []]);
    assert.equal(hardware(), before);
    assert.match(before ?? '', /^\w\w(:\w\w){5}$/);
  });
});
