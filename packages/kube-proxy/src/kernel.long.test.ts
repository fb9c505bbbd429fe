import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { after, before, suite, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { compileIpvsRules, IPVS_TABLES } from './core/ipvs-rules.ts';
import { virtualServers } from './core/ipvs.ts';
import { compileRules, TABLE } from './core/nftables.ts';
import { diffScript, EMPTY, fullScript, type RuleSet } from './core/ruleset.ts';
import type { ServicePort, Target } from '@kubelab/api/service-ports';
import { missingExpressions } from './nft.ts';

/**
 * These tests apply real nftables rules in a dedicated network namespace. Three local addresses stand in for
 * pods.
 */
const NAMESPACE = `kubelab-proxy-test-${process.pid}`;
const PODS = ['10.244.0.2', '10.244.0.3', '10.244.0.4'];
const inside = (words: readonly string[], input?: string) =>
  execFileSync('ip', ['netns', 'exec', NAMESPACE, ...words], {
    encoding: 'utf8',
    input,
    stdio: ['pipe', 'pipe', 'pipe'],
  });

const SERVER = `
  const net = require('node:net');
  for (const host of ${JSON.stringify(PODS)}) net.createServer((s) => s.end(host)).listen(8080, host);
  process.stdout.write('up');
`;
const CLIENT = `
  const [host, port, count] = process.argv.slice(1);
  const net = require('node:net');
  (async () => {
    const got = [];
    for (let i = 0; i < Number(count); i++) got.push(await new Promise((done) => {
      let text = '';
      const started = Date.now();
      const s = net.connect({ host, port, timeout: 2000 });
      s.on('data', (d) => (text += d)).on('close', () => done(text)).on('timeout', () => s.destroy());
      s.on('error', (e) => (text = e.code + (Date.now() - started > 1000 ? ' late' : '')));
    }));
    process.stdout.write(JSON.stringify(got));
  })();
`;

function unavailable(): string | false {
  if (process.getuid?.() !== 0) return 'needs root';
  try {
    execFileSync('nft', ['--version']);
    execFileSync('ip', ['netns', 'add', NAMESPACE]);
    return false;
  } catch (error) {
    return `needs nft and network namespaces: ${String(error)}`;
  }
}

suite('rules in the kernel', { skip: unavailable() }, () => {
  let server: ReturnType<typeof spawn>;
  let applied: RuleSet = EMPTY;

  const connect = (host: string, port: number, count: number): string[] =>
    JSON.parse(inside([process.execPath, '-e', CLIENT, host, String(port), String(count)])) as string[];
  const apply = (ports: readonly ServicePort[]) => {
    const next = compileRules(ports, {
      clusterCidr: '10.244.0.0/16',
      serviceCidr: '10.96.0.0/16',
      bridgeBypass: false,
    });
    inside(
      ['nft', '-f', '-'],
      applied === EMPTY ? fullScript(TABLE, next) : diffScript(TABLE, applied, next),
    );
    applied = next;
  };
  const web = (targets: readonly string[], affinitySeconds?: number): ServicePort => {
    const list: Target[] = targets.map((address) => ({ address, port: 8080 }));
    return {
      id: 'default/web:/tcp/80',
      protocol: 'tcp',
      port: 80,
      addresses: ['10.96.0.7'],
      nodePort: 30_080,
      affinitySeconds,
      internal: list,
      externalAddresses: [],
      external: list,
      keepsSource: false,
      everywhere: list,
    };
  };

  before(async () => {
    inside(['ip', 'link', 'set', 'lo', 'up']);
    for (const address of [...PODS, '192.0.2.9'])
      inside(['ip', 'address', 'add', `${address}/32`, 'dev', 'lo']);
    // Add a default route, like on a real node. Service addresses are not local addresses, so packets to them
    // need a route.
    inside(['ip', 'link', 'add', 'out', 'type', 'veth', 'peer', 'name', 'far']);
    for (const link of ['out', 'far']) inside(['ip', 'link', 'set', link, 'up']);
    inside(['ip', 'address', 'add', '198.51.100.1/24', 'dev', 'out']);
    inside(['ip', 'route', 'add', 'default', 'via', '198.51.100.2']);
    server = spawn('ip', ['netns', 'exec', NAMESPACE, process.execPath, '-e', SERVER], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    await new Promise((resolve) => server.stdout?.once('data', resolve));
  });
  after(async () => {
    server.kill('SIGKILL');
    await delay(50);
    execFileSync('ip', ['netns', 'delete', NAMESPACE]);
  });

  test('a ClusterIP spreads connections over its targets', () => {
    apply([web(PODS)]);
    const answers = connect('10.96.0.7', 80, 60);
    assert.deepEqual(new Set(answers), new Set(PODS));
  });

  test('a node port answers on every address of the node', () => {
    assert.ok(PODS.includes(connect('192.0.2.9', 30_080, 1)[0] ?? ''));
    assert.ok(PODS.includes(connect('127.0.0.1', 30_080, 1)[0] ?? ''));
  });

  test('externalTrafficPolicy Local does not restrict connections that come from the node itself', () => {
    const all = web(PODS);
    apply([{ ...all, externalAddresses: ['203.0.113.7'], external: [], keepsSource: true }]);
    assert.ok(PODS.includes(connect('192.0.2.9', 30_080, 1)[0] ?? ''));
    assert.ok(PODS.includes(connect('203.0.113.7', 80, 1)[0] ?? ''));
  });

  test("the kernel supports every nftables expression that kube-proxy's rules use", async () => {
    assert.deepEqual(await missingExpressions(), []);
  });

  test('removed targets get no connections after the next transaction', () => {
    apply([web([PODS[1] ?? ''])]);
    assert.deepEqual(new Set(connect('10.96.0.7', 80, 20)), new Set([PODS[1]]));
  });

  test('session affinity keeps a client on its target while other targets are added and removed', () => {
    apply([web(PODS, 100)]);
    const first = new Set(connect('10.96.0.7', 80, 15));
    assert.equal(first.size, 1);
    const kept = [...first][0] ?? '';
    apply([web([kept, ...PODS.filter((pod) => pod !== kept).slice(1)], 100)]);
    assert.deepEqual(new Set(connect('10.96.0.7', 80, 15)), first);
  });

  test('the rules name their Service, however long its name is', () => {
    const id = `${'n'.repeat(63)}/${'s'.repeat(63)}:${'p'.repeat(63)}/tcp/80`;
    for (const port of [web(PODS, 86_400), web([]), { ...web(PODS), internal: [] }]) {
      apply([{ ...port, id }]);
      assert.match(inside(['nft', `list table ${TABLE}`]), /10\.96\.0\.7 .*n{63}\/s{63}/);
    }
  });

  test('connections to a Service without targets, or to an unassigned address, are refused at once', () => {
    apply([web([])]);
    assert.deepEqual(connect('10.96.0.7', 80, 1), ['ECONNREFUSED']);
    assert.deepEqual(connect('10.96.99.99', 80, 1), ['ECONNREFUSED']);
    assert.deepEqual(connect('192.0.2.9', 30_080, 1), ['ECONNREFUSED']);
  });

  test('internalTrafficPolicy Local drops connections until the node has an endpoint', () => {
    apply([{ ...web(PODS), internal: [] }]);
    assert.deepEqual(connect('10.96.0.7', 80, 1), ['']);
    apply([web(PODS)]);
    assert.ok(PODS.includes(connect('10.96.0.7', 80, 1)[0] ?? ''));
  });

  test("the ipvs mode's rules drop such connections before they reach IPVS", (t) => {
    const settings = {
      clusterCidr: '10.244.0.0/16',
      serviceCidr: '10.96.0.0/16',
      bridgeBypass: false,
      scheduler: 'rr',
      nodeNetworks: [],
    };
    const servers = virtualServers([{ ...web(PODS), internal: [] }], settings);
    // The other table refuses every connection that gets past these rules.
    apply([]);
    inside(
      ['nft', '-f', '-'],
      fullScript(IPVS_TABLES.IPv4, compileIpvsRules([...servers.values()], new Set(), settings)),
    );
    t.after(() => inside(['nft', `delete table ${IPVS_TABLES.IPv4}`]));
    assert.match(inside(['nft', `list table ${IPVS_TABLES.IPv4}`]), /80 comment "default\/web"/);
    assert.deepEqual(connect('10.96.0.7', 80, 1), ['']);
  });

  test("an endpoint's connection to itself is only masqueraded if it goes through the Service", () => {
    const own = [{ address: '10.244.0.2', port: 9090 }];
    apply([{ ...web([]), internal: own }]);
    const program = `
      const [host, port, localPort] = process.argv.slice(1);
      net.createServer((s) => process.stdout.write(s.remoteAddress + ':' + s.remotePort, () => process.exit()))
        .listen(9090, '10.244.0.2', () => net.connect({ host, port, localAddress: '10.244.0.2', localPort: Number(localPort) }));
    `;
    const seen = (...words: string[]) => inside([process.execPath, '-e', program, ...words]);
    assert.equal(seen('10.244.0.2', '9090', '5001'), '10.244.0.2:5001');
    assert.notEqual(seen('10.96.0.7', '80', '5002'), '10.244.0.2:5002');
  });

  test('1,000 Services with 10 targets each fit in one transaction, and one change takes a small transaction', () => {
    const many = Array.from({ length: 1000 }, (_, i): ServicePort => {
      const targets = Array.from({ length: 10 }, (_each, j) => ({
        address: `10.244.${i % 250}.${j + 2}`,
        port: 80,
      }));
      const address = `10.96.${1 + Math.floor(i / 250)}.${i % 250}`;
      return {
        ...web([]),
        id: `s${i}`,
        addresses: [address],
        nodePort: undefined,
        internal: targets,
        external: [],
        everywhere: targets,
      };
    });
    apply([web(PODS), ...many]);
    const script = diffScript(
      TABLE,
      applied,
      compileRules([web(PODS.slice(1)), ...many], {
        clusterCidr: '10.244.0.0/16',
        serviceCidr: '10.96.0.0/16',
        bridgeBypass: false,
      }),
    );
    assert.ok(script.split('\n').length < 20, script);
    assert.ok(PODS.includes(connect('10.96.0.7', 80, 1)[0] ?? ''));
  });
});
