import assert from 'node:assert/strict';
import { suite, test } from 'node:test';
import { compileIpvsRules } from './ipvs-rules.ts';
import { boundAddresses, type IpvsSettings, ipvsScript, listedServers, virtualServers } from './ipvs.ts';
import type { ServicePort } from '@kubelab/api/service-ports';

const settings: IpvsSettings = {
  clusterCidr: '10.244.0.0/16',
  serviceCidr: '10.96.0.0/16',
  bridgeBypass: false,
  scheduler: 'rr',
  nodeNetworks: ['10.89.1.101/24'],
};
const [here, there] = [
  { address: '10.244.0.2', port: 8080 },
  { address: '10.244.1.2', port: 8080 },
];

function port(more: Partial<ServicePort> = {}, targets = [here, there]): ServicePort {
  return {
    id: 'default/web:',
    protocol: 'tcp',
    port: 80,
    addresses: ['10.96.0.7'],
    externalAddresses: [],
    internal: targets,
    external: targets,
    everywhere: targets,
    keepsSource: false,
    ...more,
  };
}

const HEAD = `IP Virtual Server version 1.2.1 (size=4096)
Prot LocalAddress:Port Scheduler Flags
  -> RemoteAddress:Port           Forward Weight ActiveConn InActConn
`;
const real = (place: string, weight = 1, active = 0, inactive = 0) =>
  `  -> ${place}              Masq    ${weight}      ${active}          ${inactive}         \n`;
const BOTH = real('10.244.0.2:8080') + real('10.244.1.2:8080');

function script(listing: string, ports: readonly ServicePort[], own = settings): string[] {
  const listed = listedServers(HEAD + listing, own.family ?? 'IPv4');
  return ipvsScript(listed, virtualServers(ports, own), own.scheduler).split('\n').filter(Boolean);
}

suite('IPVS virtual servers', () => {
  test('a new Service is added with its endpoints, and a Service already in the kernel is not modified', () => {
    assert.deepEqual(script('', [port({}, [here])]), [
      '--add-service --tcp-service 10.96.0.7:80 --scheduler rr',
      '--add-server --tcp-service 10.96.0.7:80 --real-server 10.244.0.2:8080 --masquerading --weight 1',
    ]);
    assert.deepEqual(script(`TCP  10.96.0.7:80 rr\n${BOTH}`, [port()]), []);
  });

  test('each address of a Service port gets a virtual server, with endpoints chosen by traffic policy', () => {
    const targetsOf = (more: Partial<ServicePort>) => {
      const servers = virtualServers(
        [port({ externalAddresses: ['192.0.2.7'], nodePort: 30_080, ...more })],
        settings,
      );
      return Object.fromEntries([...servers].map(([name, { targets }]) => [name.split(' ')[1], targets]));
    };
    assert.deepEqual(targetsOf({ external: [here] }), {
      '10.96.0.7:80': [here, there],
      '192.0.2.7:80': [here],
      '10.89.1.101:30080': [here],
    });
    assert.deepEqual(targetsOf({ internal: [], external: [], everywhere: [there] }), {
      '10.96.0.7:80': [],
      '192.0.2.7:80': [there],
      '10.89.1.101:30080': [there],
    });
  });

  test('changing the session affinity or scheduler edits the virtual server in place', () => {
    const sticky = `TCP  10.96.0.7:80 rr persistent 60\n${BOTH}`;
    assert.deepEqual(script(sticky, [port({ affinitySeconds: 60 })]), []);
    assert.deepEqual(script(sticky, [port({ affinitySeconds: 5 })]), [
      '--edit-service --tcp-service 10.96.0.7:80 --scheduler rr -p 5',
    ]);
    assert.deepEqual(script(sticky, [port()], { ...settings, scheduler: 'mh' }), [
      '--edit-service --tcp-service 10.96.0.7:80 --scheduler mh --sched-flags mh-port',
    ]);
  });

  test('IPVS-1 a removed endpoint drains while it has TCP connections, and can be added back', () => {
    const web = '--tcp-service 10.96.0.7:80 --real-server 10.244.0.2:8080';
    const change = (weight: number, active: number, inactive: number, targets = [here].slice(1)) =>
      script(`TCP  10.96.0.7:80 rr\n${real('10.244.0.2:8080', weight, active, inactive)}`, [
        port({}, targets),
      ]);
    assert.deepEqual(change(1, 1, 0), [`--edit-server ${web} --masquerading --weight 0`]);
    assert.deepEqual(change(0, 0, 1), []);
    assert.deepEqual(change(0, 0, 0), [`--delete-server ${web}`]);
    assert.deepEqual(change(0, 1, 0, [here]), [`--edit-server ${web} --masquerading --weight 1`]);
    assert.deepEqual(
      script(`UDP  10.96.0.7:80 rr\n${real('10.244.0.2:8080', 1, 0, 9)}`, [port({ protocol: 'udp' }, [])]),
      ['--delete-server --udp-service 10.96.0.7:80 --real-server 10.244.0.2:8080'],
    );
  });

  test('a proxy removes only stale virtual servers of its own IP family, and compares IPv6 addresses in normalized form', () => {
    const listing = `TCP  10.96.0.9:80 rr\n${BOTH}TCP  [fd00::7]:80 rr\n${real('[fd00:1::2]:8080')}FWM  1 rr\n${BOTH}`;
    assert.deepEqual(script(listing, []), ['--delete-service --tcp-service 10.96.0.9:80']);
    const six = port({ addresses: ['fd00::7'] }, [{ address: 'FD00:1:0::2', port: 8080 }]);
    assert.deepEqual(script(listing, [six], { ...settings, family: 'IPv6' }), []);
  });

  test("IPVS-2 the node binds Service addresses, except externalIPs in the node's subnet", () => {
    const externalAddresses = ['192.0.2.7', '10.89.1.101', '10.89.1.102', '10.89.1.201'];
    const web = port({
      externalAddresses,
      balancerAddresses: ['10.89.1.101', '10.89.1.201'],
      nodePort: 30_080,
    });
    const bound = boundAddresses(virtualServers([web], settings).values(), settings);
    assert.deepEqual([...bound], ['10.96.0.7', '192.0.2.7', '10.89.1.201']);
  });
});

suite('the nftables rules for IPVS mode', () => {
  const rulesOf = (more: Partial<ServicePort>) =>
    compileIpvsRules([...virtualServers([port(more)], settings).values()], new Set(), settings);

  test('node port traffic is masqueraded by default; externalTrafficPolicy: Local needs a local endpoint instead', () => {
    const setsOf = (more: Partial<ServicePort>) => {
      const { maps } = rulesOf({ nodePort: 30_080, ...more });
      return ['masqueraded', 'no-local-endpoints'].filter((name) =>
        maps.get(name)?.elements.has('10.89.1.101 . tcp . 30080'),
      );
    };
    assert.deepEqual(setsOf({}), ['masqueraded']);
    assert.deepEqual(setsOf({ keepsSource: true, external: [here] }), []);
    assert.deepEqual(setsOf({ keepsSource: true, external: [] }), ['no-local-endpoints']);
  });

  test('source ranges block all clients outside the ranges, including the node itself', () => {
    const dropsOf = (range: string) => {
      const addresses = ['10.89.1.201'];
      const { chains } = rulesOf({
        externalAddresses: addresses,
        guardedAddresses: addresses,
        sourceRanges: [range],
      });
      return [...chains].flatMap(([name, rules]) =>
        rules
          .filter((rule) => rule.includes('10.89.1.201'))
          .map((rule) => `${name}:${rule.replace(/^.*?}/, '')}`),
      );
    };
    assert.deepEqual(dropsOf('10.89.0.0/16'), ['nat-prerouting: ip saddr != { 10.89.0.0/16 } drop']);
    assert.deepEqual(dropsOf('192.0.2.0/24'), [
      'nat-prerouting: ip saddr != { 192.0.2.0/24 } drop',
      'nat-output: drop',
    ]);
  });
});
