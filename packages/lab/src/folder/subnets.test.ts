import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { suite, test } from 'node:test';

const interfaceWith = (name: string, address: string) =>
  `ip link add ${name} type veth peer name ${name}-peer; ip address add ${address} dev ${name}; ip link set ${name} up`;
const inOwnNetwork = (commands: readonly string[], ...words: string[]) =>
  spawnSync('unshare', ['-rn', 'sh', '-ec', [...commands, 'exec "$@"'].join('\n'), 'sh', ...words], {
    encoding: 'utf8',
  });
const skip =
  inOwnNetwork([interfaceWith('probe0', '10.89.1.1/24')], 'true').status !== 0 && 'needs a network namespace';

/** Returns the result of a call, or its error message, on a host that these commands have set up. */
function resultOf(call: string, ...commands: string[]): string {
  const script = `import(process.argv[1]).then((subnets) => subnets.${call}).then(JSON.stringify, String).then(console.log)`;
  return inOwnNetwork(
    commands,
    process.execPath,
    '-e',
    script,
    import.meta.resolve('./subnets.ts'),
  ).stdout.trim();
}

suite("a lab's subnet", { skip }, () => {
  const REQUIRE = "requireFreeSubnet('10.89.6.0/24', 'kubelab6')";
  const [own, other] = [interfaceWith('kubelab6', '10.89.6.1/24'), interfaceWith('other0', '10.89.6.1/24')];

  test('a lab does not start if another interface gets the traffic for its subnet', () => {
    for (const commands of [[other], [other, own], [own, interfaceWith('other0', '10.89.6.129/25')]])
      assert.match(resultOf(REQUIRE, ...commands), /10\.89\.6\.0\/24, .* is in use by the interface other0/);
  });

  test("a lab starts if its own route wins, as it does over a VPN's larger network", () => {
    for (const commands of [[], [own, other], [interfaceWith('vpn0', '10.1.0.1/8')]])
      assert.equal(resultOf(REQUIRE, ...commands), 'undefined');
  });

  test('a new lab avoids the subnet of an interface that has no carrier', () => {
    assert.equal(resultOf('hostSubnets()', other), '[6]');
  });
});
