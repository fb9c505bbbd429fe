import assert from 'node:assert/strict';
import { suite, test } from 'node:test';
import type { EndpointSlice, Service } from '@kubelab/api';
import * as fc from 'fast-check';
import { balancerAddresses } from './announce.ts';
import { compileRules, type ProxySettings } from './nftables.ts';
import { changeScript } from './port-changes.ts';
import { diffScript, EMPTY, type RuleSet } from './ruleset.ts';
import { healthChecks, type ServicePort, servicePorts } from '@kubelab/api/service-ports';
import { changedUdp } from './stale-flows.ts';

fc.configureGlobal({ seed: 1 });

const settings: ProxySettings = {
  clusterCidr: '10.244.0.0/16',
  serviceCidr: '10.96.0.0/16',
  bridgeBypass: false,
};
const meta = (name: string) => ({
  name,
  namespace: 'default',
  uid: name,
  resourceVersion: '1',
  creationTimestamp: '2026-01-01T00:00:00Z',
});

function service(name: string, spec: Partial<Service['spec']> = {}): Service {
  return {
    metadata: meta(name),
    spec: {
      clusterIP: '10.96.0.7',
      type: 'ClusterIP',
      ports: [{ name: 'http', port: 80, protocol: 'TCP' }],
      ...spec,
    },
  };
}

interface End {
  readonly address: string;
  readonly ready?: boolean;
  readonly serving?: boolean;
  readonly terminating?: boolean;
  readonly node?: string;
}

function slice(serviceName: string, ends: readonly End[]): EndpointSlice {
  return {
    metadata: { ...meta(`${serviceName}-abc`), labels: { 'kubernetes.io/service-name': serviceName } },
    addressType: 'IPv4',
    ports: [{ name: 'http', port: 8080, protocol: 'TCP' }],
    endpoints: ends.map(({ address, node, ...conditions }) => ({
      addresses: [address],
      nodeName: node,
      conditions,
    })),
  };
}

const addresses = (ports: readonly ServicePort[]) => ports[0]?.internal.map(({ address }) => address);

suite('Service ports and their targets', () => {
  test('PROXY-1 only ready endpoints are targets, and an unset ready condition is treated as ready', () => {
    const ports = servicePorts(
      [service('web')],
      [
        slice('web', [
          { address: '10.244.0.2', ready: true },
          { address: '10.244.0.3', ready: false },
          { address: '10.244.0.4' },
        ]),
      ],
      'n1',
    );
    assert.deepEqual(addresses(ports), ['10.244.0.2', '10.244.0.4']);
  });

  test('an EndpointSlice with an invalid port number yields no targets', () => {
    for (const port of [0, -1, 70_000]) {
      const valid = slice('web', [{ address: '10.244.0.2' }]);
      const ports = valid.ports?.map((one) => ({ ...one, port }));
      assert.deepEqual(addresses(servicePorts([service('web')], [{ ...valid, ports }], 'n1')), []);
    }
  });

  test('PROXY-4 topology hints prefer the local node, then the zone, if all ready endpoints have hints', () => {
    const ends = (hints: readonly (object | undefined)[]): EndpointSlice => {
      const one = slice('web', [{ address: '10.244.0.2' }, { address: '10.244.0.3' }]);
      return { ...one, endpoints: (one.endpoints ?? []).map((each, i) => ({ ...each, hints: hints[i] })) };
    };
    const zone = (name: string, node?: string) => ({
      forZones: [{ name }],
      ...(node === undefined ? {} : { forNodes: [{ name: node }] }),
    });
    const both = ['10.244.0.2', '10.244.0.3'];
    const cases: readonly (readonly [string, readonly (object | undefined)[], readonly string[]])[] = [
      ['own zone', [zone('z1'), zone('z2')], ['10.244.0.2']],
      ['no endpoint in the local zone', [zone('z2'), zone('z3')], both],
      ['one endpoint has no hint', [zone('z1'), undefined], both],
      ['the local node before the local zone', [zone('z1', 'n2'), zone('z1', 'n1')], ['10.244.0.3']],
      ['no endpoint on the local node', [zone('z1', 'n2'), zone('z2', 'n3')], ['10.244.0.2']],
    ];
    for (const [name, hints, want] of cases)
      assert.deepEqual(addresses(servicePorts([service('web')], [ends(hints)], 'n1', 'z1')), want, name);
  });

  test('a healthCheckNodePort reports the number of ready local endpoints', () => {
    const local = service('web', { externalTrafficPolicy: 'Local', healthCheckNodePort: 31_000 });
    const ends = slice('web', [
      { address: '10.244.0.2', node: 'n1' },
      { address: '10.244.0.3', node: 'n1', ready: false },
      { address: '10.244.1.2', node: 'n2' },
    ]);
    const found = healthChecks([local, service('other')], () => [ends, ends], 'n1');
    assert.deepEqual(found, [{ port: 31_000, namespace: 'default', name: 'web', localEndpoints: 1 }]);
  });

  test('PROXY-1 if no endpoint is ready, the targets are the terminating endpoints that still serve', () => {
    const ends = [
      { address: '10.244.0.2', ready: false, serving: true, terminating: true },
      { address: '10.244.0.3', ready: false, serving: false, terminating: true },
    ];
    assert.deepEqual(addresses(servicePorts([service('web')], [slice('web', ends)], 'n1')), ['10.244.0.2']);
  });

  test('PROXY-2 the order of Services, slices and endpoints does not matter', async () => {
    const ends = fc.uniqueArray(fc.integer({ min: 1, max: 250 }), { maxLength: 8 });
    await fc.assert(
      fc.property(ends, fc.integer(), (bytes, seed) => {
        const list = bytes.map((byte) => ({ address: `10.244.0.${byte}`, ready: true }));
        const shuffled = list.toSorted(
          (a, b) => (a.address + seed).localeCompare(b.address) * (seed % 2 === 0 ? 1 : -1),
        );
        const services = [service('web'), service('api', { clusterIP: '10.96.0.8' })];
        assert.deepEqual(
          servicePorts(services, [slice('web', list)], 'n1'),
          servicePorts(services.toReversed(), [slice('web', shuffled)], 'n1'),
        );
      }),
    );
  });

  test('headless and ExternalName Services have no rules', () => {
    assert.deepEqual(
      servicePorts([service('a', { clusterIP: 'None' }), service('b', { type: 'ExternalName' })], [], 'n1'),
      [],
    );
  });

  test("externalTrafficPolicy Local keeps node port traffic on this node, and preserves the client's address", () => {
    const spec = {
      type: 'NodePort',
      externalTrafficPolicy: 'Local',
      ports: [{ name: 'http', port: 80, protocol: 'TCP', nodePort: 30080 }],
    };
    const ends = [
      { address: '10.244.0.2', ready: true, node: 'n1' },
      { address: '10.244.1.2', ready: true, node: 'n2' },
    ];
    const [port] = servicePorts([service('web', spec)], [slice('web', ends)], 'n1');
    assert.deepEqual(port?.external, [{ address: '10.244.0.2', port: 8080 }]);
    assert.equal(port?.internal.length, 2);
    assert.equal(port?.everywhere.length, 2);
    assert.equal(port?.keepsSource, true);
  });

  test('source ranges apply to load balancer addresses, but not to the ClusterIP or other addresses', () => {
    const spec = {
      type: 'LoadBalancer',
      externalIPs: ['192.0.2.7'],
      loadBalancerSourceRanges: ['10.0.0.0/8', 'fd00::/8'],
    };
    const status = { loadBalancer: { ingress: [{ ip: '192.0.2.8' }] } };
    const ports = servicePorts(
      [{ ...service('web', spec), status }],
      [slice('web', [{ address: '10.244.1.2', ready: true }])],
      'n1',
    );
    const { chains, maps } = compileRules(ports, settings);
    const chainOf = (address: string) =>
      maps.get('service-ips')?.elements.get(`${address} . tcp . 80`)?.replace('goto ', '') ?? '';
    assert.match(
      chains.get(chainOf('192.0.2.8'))?.join('; ') ?? '',
      /^ip saddr { 10\.0\.0\.0\/8 } goto external-\w+-default\/web\/tcp\/http; drop$/,
    );
    assert.match(chainOf('192.0.2.7'), /^external-/);
    assert.match(chainOf('10.96.0.7'), /^service-\w+-default\/web\/tcp\/http$/);
  });

  test('externalTrafficPolicy Local applies to externalIPs: traffic is dropped if there is no local endpoint', () => {
    const spec = { externalTrafficPolicy: 'Local', externalIPs: ['192.0.2.7'] };
    const ports = servicePorts(
      [service('web', spec)],
      [slice('web', [{ address: '10.244.1.2', ready: true, node: 'n2' }])],
      'n1',
    );
    const { chains, maps } = compileRules(ports, settings);
    const verdict = maps.get('service-ips')?.elements.get('192.0.2.7 . tcp . 80') ?? '';
    assert.match(verdict, /^goto external-/);
    assert.equal(chains.get(verdict.replace('goto ', ''))?.at(-1), 'drop');
  });
});

/**
 * Applies a script to a model of the kernel's table. The model rejects the same invalid operations as the
 * kernel.
 */
function applyTo(before: RuleSet, script: string): RuleSet {
  const chains = new Map<string, string[]>([...before.chains].map(([name, rules]) => [name, [...rules]]));
  const sets = new Map(before.sets);
  const maps = new Map(
    [...before.maps].map(([name, spec]) => [name, { ...spec, elements: new Map(spec.elements) }]),
  );
  const targets = (text: string) =>
    [...text.matchAll(/(?:goto|jump) ([\w./-]+)/g)].map((match) => match[1] ?? '');
  for (const line of script.split('\n').filter(Boolean)) {
    const [verb, what, , , name = '', ...rest] = line.split(' ');
    const text = rest.join(' ');
    if (verb === 'add' && what === 'chain') chains.set(name, text === '' ? [] : [text.slice(2, -2)]);
    else if (verb === 'add' && (what === 'set' || what === 'map') && text.includes('flags'))
      sets.set(name, text.slice(2, -2));
    else if (verb === 'add' && (what === 'set' || what === 'map'))
      maps.set(name, { kind: what, type: text.slice(7, -3), elements: new Map() });
    else if (verb === 'add' && what === 'rule') {
      for (const target of targets(text)) assert.ok(chains.has(target), `RULES-2 ${line}`);
      chains.get(name)?.push(text);
    } else if (verb === 'flush')
      chains.set(
        name,
        (chains.get(name) ?? []).filter((rule) => rule.startsWith('type ')),
      );
    else if (what === 'element') {
      for (const element of text.slice(2, -2).split(', ')) {
        const [key = '', value = ''] = element.split(/ : | (?=comment )/);
        if (verb === 'add') maps.get(name)?.elements.set(key, value);
        else assert.ok(maps.get(name)?.elements.delete(key), `deletes what is not there: ${line}`);
      }
    } else if (verb === 'delete' && what === 'chain') {
      const users = [
        ...[...chains.values()].flat(),
        ...[...maps.values()].flatMap(({ elements }) => [...elements.values()]),
      ];
      assert.ok(!users.some((user) => targets(user).includes(name)), `RULES-2 still in use: ${line}`);
      assert.ok(chains.delete(name), line);
    } else if (verb === 'delete' && what === 'set') assert.ok(sets.delete(name), line);
    else assert.fail(line);
  }
  return { chains, sets, maps };
}

suite('rule sets', () => {
  const portArbitrary = fc.record({
    byte: fc.integer({ min: 1, max: 6 }),
    ends: fc.uniqueArray(fc.integer({ min: 2, max: 9 }), { maxLength: 4 }),
    nodePort: fc.option(fc.integer({ min: 30_000, max: 30_003 }), { nil: undefined }),
    affinity: fc.option(fc.constantFrom(60, 10_800), { nil: undefined }),
    isLocal: fc.boolean(),
  });
  const portsArbitrary = fc
    .uniqueArray(portArbitrary, { selector: ({ byte }) => byte, maxLength: 5 })
    .map((list) =>
      list.map(({ byte, ends, nodePort, affinity, isLocal }): ServicePort => {
        const targets = ends.map((end) => ({ address: `10.244.0.${end}`, port: 80 }));
        return {
          id: `s${byte}`,
          protocol: 'tcp',
          port: 80,
          addresses: [`10.96.0.${byte}`],
          nodePort: nodePort === undefined ? undefined : nodePort + byte * 10,
          affinitySeconds: affinity,
          internal: targets,
          externalAddresses: [],
          external: isLocal ? targets.slice(1) : targets,
          keepsSource: isLocal,
          everywhere: targets,
        };
      }),
    );
  const stateArbitrary = portsArbitrary.map((ports) => compileRules(ports, settings));

  test('RULES-1 diffScript returns an empty script for identical states', async () => {
    await fc.assert(
      fc.property(stateArbitrary, (state) => assert.equal(diffScript('ip t', state, state), '')),
    );
  });

  test('RULES-2 diffScript turns any rule set into any other without referring to a missing chain, set or map', async () => {
    await fc.assert(
      fc.property(fc.array(stateArbitrary, { minLength: 2, maxLength: 4 }), (states) => {
        let kernel: RuleSet = EMPTY;
        let last: RuleSet = EMPTY;
        for (const next of states) {
          kernel = applyTo(kernel, diffScript('ip t', last, next));
          last = next;
          assert.deepEqual(kernel.chains, next.chains);
          assert.deepEqual(kernel.sets, next.sets);
          for (const [name, spec] of next.maps)
            assert.deepEqual(kernel.maps.get(name)?.elements, new Map(spec.elements));
        }
      }),
    );
  });

  test('RULES-3 the incremental script for changed ports reaches the same state as a full sync', async () => {
    // A port that does not change between steps keeps its object identity. Some ports share endpoints, and
    // some share an external address.
    const steps = fc.array(fc.tuple(portsArbitrary, fc.nat(4), fc.boolean()), { minLength: 2, maxLength: 4 });
    await fc.assert(
      fc.property(steps, (list) => {
        let ports: readonly ServicePort[] = [];
        let kernel: RuleSet = compileRules(ports, settings);
        for (const [come, keptCount, isExternal] of list) {
          const kept = ports.slice(0, keptCount);
          const added = come
            .filter(({ id }) => !kept.some((port) => port.id === id))
            .map((port) => (isExternal ? { ...port, externalAddresses: ['192.0.2.1'] } : port));
          const next = [...kept, ...added];
          kernel = applyTo(kernel, changeScript('ip t', ports, next, settings));
          const want = compileRules(next, settings);
          assert.deepEqual([kernel.chains, kernel.sets], [want.chains, want.sets]);
          for (const [name, { elements }] of want.maps)
            assert.deepEqual(kernel.maps.get(name)?.elements, new Map(elements));
          ports = next;
        }
      }),
    );
  });

  test('connections to a Service are refused only if it has no endpoints', () => {
    const base = {
      protocol: 'tcp',
      port: 80,
      nodePort: 30_080,
      external: [],
      externalAddresses: [],
      everywhere: [],
      keepsSource: false,
    } as const;
    const rules = compileRules([{ ...base, id: 'a', addresses: ['10.96.0.1'], internal: [] }], settings);
    assert.ok(rules.maps.get('no-endpoint-services')?.elements.has('10.96.0.1 . tcp . 80'));
    assert.ok(rules.maps.get('no-endpoint-nodeports')?.elements.has('tcp . 30080'));
    assert.equal(rules.maps.get('service-ips')?.elements.size, 0);
    assert.match(diffScript('ip t', EMPTY, rules), /{ 10.96.0.1 . tcp . 80 comment "a" }/);
  });
});

test('an address with ipMode Proxy is neither intercepted nor announced', () => {
  const ingress = [
    { ip: '192.0.2.1', ipMode: 'Proxy' },
    { ip: '192.0.2.2', ipMode: 'VIP' },
  ];
  const web = { ...service('web', { type: 'LoadBalancer' }), status: { loadBalancer: { ingress } } };
  assert.deepEqual(servicePorts([web], [], 'n')[0]?.externalAddresses, ['192.0.2.2']);
  assert.deepEqual(
    balancerAddresses([web], () => new Set()).map(({ address }) => address),
    ['192.0.2.2'],
  );
});

test('a node within the source ranges may also connect from the load balancer address', () => {
  const status = { loadBalancer: { ingress: [{ ip: '192.0.2.1' }] } };
  const web = { ...service('web', { loadBalancerSourceRanges: ['10.0.0.0/24'] }), status };
  const ranges = (nodeIp: string) => servicePorts([web], [], 'n', undefined, 'IPv4', nodeIp)[0]?.sourceRanges;
  assert.deepEqual(ranges('10.0.0.1'), ['10.0.0.0/24', '192.0.2.1/32']);
  assert.deepEqual(ranges('10.0.1.1'), ['10.0.0.0/24']);
});

test('PROXY-2 a terminating endpoint does not hide a ready one with the same address', () => {
  const address = '10.0.0.1';
  const ends = [
    { address, ready: true },
    { address, ready: false, serving: false, terminating: true },
  ];
  for (const order of [ends, ends.toReversed()])
    assert.deepEqual(servicePorts([service('web')], [slice('web', order)], 'n')[0]?.internal, [
      { address, port: 8080 },
    ]);
});

test('an endpoint port with another protocol is not a target', () => {
  const web = service('web', { ports: [{ name: 'http', port: 80, protocol: 'UDP' }] });
  assert.deepEqual(servicePorts([web], [slice('web', [{ address: '10.0.0.1' }])], 'n')[0]?.internal, []);
});

test('PROXY-5 a terminating endpoint keeps its UDP flows while it is serving', () => {
  const ports = [{ port: 53, protocol: 'UDP' }];
  const ends = slice('dns', [
    { address: '10.0.0.1', ready: true },
    { address: '10.0.0.2', ready: false, serving: true, terminating: true },
    { address: '10.0.0.3', ready: false, serving: false, terminating: true },
  ]);
  const kept = changedUdp([], servicePorts([service('dns', { ports })], [{ ...ends, ports }], 'n'));
  assert.deepEqual(kept.get('10.96.0.7:53'), new Set(['10.0.0.1:53', '10.0.0.2:53']));
});

suite('the rules that a connection meets', () => {
  const [HERE, THERE] = [
    { address: '10.244.0.2', node: 'n1' },
    { address: '10.244.1.2', node: 'n2' },
  ];
  const MASQUERADE = 'meta mark set meta mark or 0x4000';
  const nodePort = {
    type: 'NodePort',
    ports: [{ name: 'http', port: 80, protocol: 'TCP', nodePort: 30_080 }],
  };
  const dnatTo = (...ends: End[]) =>
    `meta l4proto tcp dnat ip to numgen random mod ${ends.length} map { ${ends.map(({ address }, i) => `${i} : ${address} . 8080`).join(', ')} }`;

  function compile(
    spec: Partial<Service['spec']>,
    ends: readonly End[],
    changed: Partial<ProxySettings> = {},
  ) {
    const ports = servicePorts([service('web', spec)], [slice('web', ends)], 'n1');
    const { chains, sets, maps } = compileRules(ports, { ...settings, ...changed });
    const element = (map: string, key: string) => maps.get(map)?.elements.get(key);
    const follow = (verdict = '') => chains.get(/goto (\S+)/.exec(verdict)?.[1] ?? '') ?? [];
    const clusterIp = follow(element('service-ips', '10.96.0.7 . tcp . 80'));
    const nodePort = follow(element('service-nodeports', 'tcp . 30080'));
    return { chains, sets, element, follow, clusterIp, nodePort };
  }

  test('a cluster IP balances over all endpoints, and masquerades outside clients and hairpin traffic', () => {
    const { clusterIp, element } = compile({}, [HERE, THERE]);
    assert.deepEqual(clusterIp, [`ip saddr != 10.244.0.0/16 ${MASQUERADE}`, dnatTo(HERE, THERE)]);
    assert.equal(element('itself', '10.244.0.2 . 10.244.0.2'), '');
  });

  test('a node port masquerades its clients, and reaches the endpoints on all nodes', () => {
    assert.deepEqual(compile(nodePort, [HERE, THERE]).nodePort, [MASQUERADE, dnatTo(HERE, THERE)]);
  });

  test('with externalTrafficPolicy Local, outside clients reach the local endpoint, and pods reach all', () => {
    const { nodePort: rules, follow } = compile({ ...nodePort, externalTrafficPolicy: 'Local' }, [
      HERE,
      THERE,
    ]);
    assert.equal(rules.at(-1), dnatTo(HERE));
    assert.deepEqual(follow(rules.find((rule) => rule.startsWith('ip saddr 10.244.0.0/16'))), [
      dnatTo(HERE, THERE),
    ]);
  });

  test('with internalTrafficPolicy Local and no local endpoint, packets to the cluster IP are dropped', () => {
    const { element } = compile({ internalTrafficPolicy: 'Local' }, [THERE]);
    assert.match(element('service-ips', '10.96.0.7 . tcp . 80') ?? '', / : drop$/);
  });

  test('an external IP without endpoints refuses connections', () => {
    const { element } = compile({ externalIPs: ['192.0.2.7'] }, []);
    assert.equal(element('no-endpoint-services', '192.0.2.7 . tcp . 80'), 'comment "default/web:http"');
  });

  test('the table has no chains that no connection can reach', () => {
    const baseCount = compileRules([], settings).chains.size;
    assert.equal(compile(nodePort, []).chains.size, baseCount);
    assert.equal(compile({}, [HERE]).chains.size, baseCount + 1);
  });

  test('with ClientIP affinity, a client returns to its endpoint for the timeout', () => {
    const affinity = {
      sessionAffinity: 'ClientIP',
      sessionAffinityConfig: { clientIP: { timeoutSeconds: 60 } },
    };
    const { clusterIp, follow, sets } = compile(affinity, [HERE]);
    const [[set, definition] = []] = sets;
    assert.match(definition ?? '', /timeout 60s/);
    assert.deepEqual(follow(clusterIp.find((rule) => rule.startsWith(`ip saddr @${set} `))), [
      `update @${set} { ip saddr }`,
      'meta l4proto tcp dnat to 10.244.0.2:8080',
    ]);
  });

  test('without br_netfilter, connections from pods are masqueraded too', () => {
    assert.ok(
      compile({}, [HERE], { bridgeBypass: true }).clusterIp.includes(`ip saddr 10.244.0.0/16 ${MASQUERADE}`),
    );
  });

  test('the IPv6 table matches IPv6 addresses', () => {
    const { chains, maps } = compileRules([], { ...settings, family: 'IPv6' });
    assert.match(chains.get('services')?.[0] ?? '', /^ip6 daddr /);
    assert.match(maps.get('service-ips')?.type ?? '', /^ipv6_addr /);
  });
});
