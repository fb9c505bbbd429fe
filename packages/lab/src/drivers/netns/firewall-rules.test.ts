import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { changeLines } from '../../iptables.ts';
import { testPlan } from '../../testing/plans.ts';
import { onlyPrograms } from '../../testing/programs.ts';
import { acceptChains, chainNames, componentPorts, earlierRules, hostRules } from './firewall-rules.ts';
import { firewalldPorts } from './firewalld.ts';
import { networkNames } from './network.ts';

const plan = testPlan({ driver: 'netns' });
const { uplink, table } = networkNames(plan);
const names = chainNames(plan);

test('only the ports of DNS and of the components are opened, each at its own address', () => {
  const ports = componentPorts(plan).map(
    ({ address, port, protocol }) => `${address?.split('.')[3]}:${port}/${protocol}`,
  );
  for (const needed of ['1:53/udp', '1:53/tcp', '21:6443/tcp', '31:6443/tcp', '32:5443/tcp', '32:5000/tcp'])
    assert.ok(ports.includes(needed), needed);
  assert.deepEqual(
    ports.filter((port) => /:(80|443|10250)\/|^1:(?!53)/.test(port)),
    [],
  );
});

test("forwarded traffic is accepted after the host's rules, but before one that rejects the rest", () => {
  const jumpAfter = (...listed: string[]) =>
    changeLines(listed, { add: acceptChains(plan, 'iptables', []) })
      .findLast((line) => line.endsWith(names.forward))
      ?.split(' -o')[0];
  const own = '-A FORWARD -o vpn -j DROP';
  assert.equal(jumpAfter(own), '-A FORWARD');
  assert.equal(jumpAfter(own, '-A FORWARD -j REJECT --reject-with icmp-host-prohibited'), '-I FORWARD 2');
  assert.equal(jumpAfter(own, '-A FORWARD -m comment --comment "the rest" -j DROP'), '-I FORWARD 2');
  const ufw = ['-A FORWARD -j user', '-A FORWARD -j rest', '-A user -o vpn -j DROP', '-A rest -j REJECT'];
  assert.equal(jumpAfter(`-A FORWARD -i ${uplink} -j ${names.forward}`, ...ufw), '-I FORWARD 2');
});

test("the rules of earlier releases are found, but not the user's own", () => {
  const rules = (comment: string) =>
    ['INPUT -i', 'FORWARD -i', 'FORWARD -o'].map((start) => `-A ${start} ${uplink}${comment} -j ACCEPT`);
  const [marked, plain] = [rules(` -m comment --comment ${table}`), rules('')];
  assert.deepEqual(earlierRules(plan, [...marked, ...plain]), marked);
  assert.deepEqual(earlierRules(plan, plain), plain);
  assert.deepEqual(earlierRules(plan, plain.slice(0, 1)), []);
});

test("with firewalld, the host's ports are closed in both families, apart from the default zone's", async (t) => {
  const folder = onlyPrograms(t, { 'firewall-cmd': 'cat zone' });
  const portsOf = (zone: string) => {
    writeFileSync(join(folder, 'zone'), zone);
    return firewalldPorts([folder]);
  };
  assert.equal(await firewalldPorts([folder]), undefined);

  writeFileSync(
    join(folder, 'ssh.xml'),
    '<port protocol="tcp" port="22"/><!-- <port protocol="tcp" port="23"/> -->',
  );
  writeFileSync(
    join(folder, 'mdns.xml'),
    '<port protocol="udp" port="5353"/><destination ipv4="224.0.0.251"/>',
  );
  const zone = 'public\n  target: default\n  services: mdns ssh\n  ports: 80-90/udp\n  source-ports: 1/tcp\n';
  const ports = await portsOf(zone);
  assert.deepEqual(ports, [
    { port: '80-90', protocol: 'udp' },
    { port: '22', protocol: 'tcp' },
  ]);
  assert.equal(hostRules(plan, ports).match(/tcp dport 22 return\n +reject/g)?.length, 2);
  assert.doesNotMatch(hostRules(plan), /reject/);

  assert.deepEqual(await portsOf(`${zone}  rich rules:\n\trule port port="22" protocol="tcp" reject\n`), []);
});
