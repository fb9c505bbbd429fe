import assert from 'node:assert/strict';
import { suite, test } from 'node:test';
import * as fc from 'fast-check';
import {
  compileIptables,
  type IptablesRules,
  ownChains,
  restoreScript,
  withoutComments,
} from './iptables.ts';
import { compileRelays } from './relays.ts';
import type { ServicePort } from '@kubelab/api/service-ports';

fc.configureGlobal({ seed: 1 });

const settings = { clusterCidr: '10.244.0.0/16', serviceCidr: '10.96.0.0/16', bridgeBypass: false };

function port(byte: number, ends: readonly number[], more: Partial<ServicePort> = {}): ServicePort {
  const targets = ends.map((end) => ({ address: `10.244.0.${end}`, port: 8080 }));
  return {
    id: `default/s${byte}:`,
    protocol: 'tcp',
    port: 80,
    addresses: [`10.96.0.${byte}`],
    externalAddresses: [],
    internal: targets,
    external: targets,
    everywhere: targets,
    keepsSource: false,
    ...more,
  };
}

/**
 * Simulates `iptables-restore`: applies the script and returns the resulting rules. Like the kernel, it
 * checks that a rule refers only to existing chains, and that only empty chains are deleted.
 */
function restore(before: IptablesRules, script: string): IptablesRules {
  const tables = { nat: new Map(before.nat), filter: new Map(before.filter) };
  let table = tables.nat;
  for (const line of script.split('\n')) {
    if (line.startsWith('*')) table = line === '*nat' ? tables.nat : tables.filter;
    else if (line.startsWith(':')) table.set(line.slice(1, line.indexOf(' ')), []);
    else if (line.startsWith('-A ')) {
      const [, chain = '', rule = ''] = /^-A (\S+) (.*)$/.exec(line) ?? [];
      const target = /-j (KUBE-\S+)/.exec(rule)?.[1];
      assert.ok(target === undefined || table.has(target), `leads nowhere: ${line}`);
      table.set(chain, [...(table.get(chain) ?? assert.fail(line)), rule]);
    } else if (line.startsWith('-X ')) {
      const chain = line.slice(3);
      assert.deepEqual(table.get(chain), [], line);
      const users = [...table.values()].flat().filter((rule) => rule.endsWith(`-j ${chain}`));
      assert.deepEqual(users, [], `still in use: ${line}`);
      table.delete(chain);
    }
  }
  return tables;
}

suite('iptables', () => {
  const state = fc
    .uniqueArray(
      fc.record({
        byte: fc.integer({ min: 1, max: 6 }),
        ends: fc.uniqueArray(fc.integer({ min: 2, max: 9 }), { maxLength: 4 }),
        nodePort: fc.option(fc.constant(30_000), { nil: undefined }),
        affinitySeconds: fc.option(fc.constant(60), { nil: undefined }),
        keepsSource: fc.boolean(),
      }),
      { selector: ({ byte }) => byte, maxLength: 5 },
    )
    .map((list) =>
      compileIptables(
        list.map(({ byte, ends, nodePort, ...more }) =>
          port(byte, ends, { ...more, nodePort: nodePort && nodePort + byte }),
        ),
        settings,
      ),
    );

  test('restoreScript transforms any rule set into any other, and is empty if the two are equal', async () => {
    await fc.assert(
      fc.property(state, state, (before, after) => {
        const empty = { nat: new Map(), filter: new Map() };
        const first = restore(empty, restoreScript(undefined, before));
        assert.deepEqual(restore(first, restoreScript(before, after)), after);
        assert.equal(restoreScript(after, after), '');
      }),
    );
  });

  test('new clients are spread evenly, and session affinity pins returning clients to their endpoint', () => {
    const rules = compileIptables([port(7, [2, 3, 4], { affinitySeconds: 60 })], settings).nat;
    const chain = [...rules.keys()].find((name) => name.startsWith('KUBE-SVC-')) ?? '';
    const shares = (rules.get(chain) ?? []).map((rule) => /--probability (\S+)/.exec(rule)?.[1]?.slice(0, 6));
    assert.deepEqual(shares, [undefined, undefined, undefined, undefined, '0.3333', '0.5000', undefined]);
    assert.equal((rules.get(chain) ?? []).filter((rule) => rule.includes('--rcheck --seconds 60')).length, 3);
  });

  test('every rule of a Service names it, unless the kernel lacks comments', () => {
    const rulesOf = (...ports: ServicePort[]) =>
      restoreScript(undefined, compileIptables(ports, settings))
        .split('\n')
        .filter((line) => line.startsWith('-A'));
    const exposed = { nodePort: 30_000, externalAddresses: ['192.0.2.9'], sourceRanges: ['10.0.0.0/8'] };
    const common = rulesOf();
    for (const one of [
      port(7, [2, 3], { ...exposed, id: 'default/s7:/tcp/80', affinitySeconds: 60 }),
      port(7, [2], { ...exposed, keepsSource: true, internal: [], external: [] }),
      port(7, [], exposed),
    ])
      for (const rule of rulesOf(one).filter((line) => !common.includes(line))) {
        assert.match(rule, /--comment "default\/s7[ "]/);
        assert.match(withoutComments(rule), /^-A (?!.*(comment|")).*-j /);
      }
  });

  test('connections to a Service without endpoints are refused', () => {
    const { nat, filter } = compileIptables([port(7, [])], settings);
    assert.ok(
      filter
        .get('KUBE-REFUSE')
        ?.some((rule) => rule.startsWith('-d 10.96.0.7/32') && rule.endsWith('REJECT')),
    );
    assert.ok(!nat.get('KUBE-SERVICES')?.some((rule) => rule.includes('10.96.0.7')));
  });

  test("ownChains finds kube-proxy's chains by name, and ignores other programs' chains", () => {
    const saved =
      '*filter\n:INPUT ACCEPT [0:0]\nCOMMIT\n*nat\n:DOCKER - [0:0]\n:KUBE-SVC-1 - [0:0]\n:KUBE-SEP-2 - [0:0]\nCOMMIT\n';
    const found = ownChains(saved);
    assert.deepEqual([[...found.nat.keys()], found.filter.size], [['KUBE-SVC-1', 'KUBE-SEP-2'], 0]);
  });
});

test('in userspace mode the node binds the Service addresses, and node ports listen on all addresses', () => {
  const { relays, addresses } = compileRelays([
    port(7, [2], { nodePort: 30_080, externalAddresses: ['192.0.2.9'] }),
    port(8, [3], { protocol: 'sctp' }),
  ]);
  assert.deepEqual([...relays.keys()], ['tcp 10.96.0.7:80', 'tcp 192.0.2.9:80', 'tcp 0.0.0.0:30080']);
  assert.deepEqual([...addresses], ['10.96.0.7', '192.0.2.9']);
});
