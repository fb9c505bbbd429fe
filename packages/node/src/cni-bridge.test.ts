import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { networkConfig } from './containerd.ts';

const ALONE = ['--net', '--mount', '--pid', '--fork', '--mount-proc', '--kill-child'];
const skip =
  spawnSync('unshare', [...ALONE, 'ip', 'link', 'add', 'type', 'bridge']).status !== 0 &&
  'needs root and `ip`';

/**
 * Runs a script in temporary namespaces. In it, `add POD` and `del POD` call the plugin as containerd does.
 */
function onNode(podCidr: string, script: string): string {
  const { plugins, ...network } = networkConfig(podCidr);
  const prelude = `
    mount -t tmpfs tmpfs /run && mount -t sysfs sysfs /sys || exit 1
    call() { printf %s "$CONFIG" | CNI_COMMAND=$1 CNI_CONTAINERID=$2-0123456789abcdef CNI_NETNS=/run/netns/$2 CNI_IFNAME=eth0 sh "$PLUGIN"; }
    add() { ip netns add $1; call ADD $1; }
    del() { call DEL $1; }`;
  const env = {
    PATH: process.env['PATH'],
    CONFIG: JSON.stringify({ ...network, ...plugins[0] }),
    PLUGIN: join(import.meta.dirname, 'cni-bridge.sh'),
  };
  const { stdout, stderr } = spawnSync('unshare', [...ALONE, 'sh', '-c', `${prelude}\n${script}`], {
    env,
    encoding: 'utf8',
  });
  assert.equal(stderr, '');
  return stdout;
}

test("a pod gets an address and a route of each family, and its node's MTU", { skip }, () => {
  const script = `
    ip link add eth0 mtu 1400 type bridge
    add a
    ip -n a address; ip -n a route; ip -n a -6 route; ip -d link show master cni0; ip address show cni0`;
  const [result = '', ...lines] = onNode('10.244.3.0/24,fd00:3::/64', script).split('\n');
  assert.deepEqual((JSON.parse(result) as { ips: object[] }).ips, [
    { version: '4', interface: 0, address: '10.244.3.2/24', gateway: '10.244.3.1' },
    { version: '6', interface: 0, address: 'fd00:3:0:0:0:0:0:2/64', gateway: 'fd00:3:0:0:0:0:0:1' },
  ]);
  for (const wanted of [
    /lo: <LOOPBACK,UP/,
    /eth0@\S+ <\S*,UP\S* mtu 1400 /,
    /vetha-012345678@\S+ <\S*,UP\S* mtu 1400 .*master cni0/,
    /hairpin on/,
    /default via 10\.244\.3\.1 dev eth0/,
    /default via fd00:3::1 dev eth0/,
    /inet 10\.244\.3\.1\/24[^]*inet6 fd00:3::1\/64/,
  ])
    assert.match(lines.join('\n'), wanted);
});

test('a pod sends packets for the other pods of its node to the gateway', { skip }, () => {
  const script = `
    add a >/run/a; ip -n a route get 10.244.3.3; ip -n a route get fd00:3::3
    nsenter -n/run/netns/a cat /proc/sys/net/ipv6/conf/eth0/accept_redirects`;
  assert.match(onNode('10.244.3.0/24,fd00:3::/64', script), /via 10\.244\.3\.1 [^]*via fd00:3::1 .*\n0\n$/);
});

test('pods that start concurrently get different addresses, and a released address is reused', {
  skip,
}, () => {
  const script = `
    add a >/run/a
    for pod in b c d e; do add $pod >/run/$pod & done; wait
    cat /run/[a-e]; add full; del a; del a; add f`;
  const found = onNode('10.244.3.8/29', script).match(/(?<="address":"10.244.3.)\d+|no free address/g) ?? [];
  assert.deepEqual(found.slice(0, 5).toSorted(), ['10', '11', '12', '13', '14']);
  assert.deepEqual(found.slice(5), ['no free address', '10']);
});

test("the reference plugins accept the plugin's result when they are chained to it", {
  skip: skip || (!existsSync('/usr/lib/cni/tuning') && 'needs containernetworking-plugins'),
}, () => {
  const script = `
    result=$(add a)
    chain() {
      result=$(echo '{"cniVersion":"0.4.0","name":"kubelab","type":"'$1'",'$2',"prevResult":'$result'}' |
        CNI_COMMAND=ADD CNI_CONTAINERID=a CNI_NETNS=/run/netns/a CNI_IFNAME=eth0 CNI_PATH=/ /usr/lib/cni/$1)
    }
    chain tuning '"mtu":1300'
    chain portmap '"snat":true'
    chain bandwidth '"ingressRate":8000000,"ingressBurst":80000'
    echo $result; ip -n a link show eth0; ip link show master cni0`;
  const output = onNode('10.244.3.0/24', script);

  assert.match(output, /eth0@\S+ <\S*> mtu 1300 /);
  // A kernel without the tbf module fails only after bandwidth has found the node's end of the veth pair.
  assert.match(output, /vetha-012345678@.* qdisc tbf |create qdisc: /);
});
