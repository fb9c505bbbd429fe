import assert from 'node:assert/strict';
import { execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { after, before, suite, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import type { Namespace, NetworkPolicy, Pod, Service } from '@kubelab/api';
import { compilePolicies, POLICY_TABLE } from './core/network-policy.ts';
import { fullScript } from './core/ruleset.ts';

/** A node with a bridge and two pods, plus an external machine, all in dedicated network namespaces. */
const PREFIX = `klpol${process.pid}`;
const PLACES = { web: '10.244.0.2', api: '10.244.0.3', far: '198.51.100.2' };
const NODE_IP = '198.51.100.1';
type Place = keyof typeof PLACES;
const ip = (...words: string[]) =>
  execFileSync('ip', words, { stdio: ['pipe', 'pipe', 'pipe'], encoding: 'utf8' });
const within = (place: string, words: readonly string[], input?: string) =>
  execFileSync('ip', ['netns', 'exec', `${PREFIX}-${place}`, ...words], {
    encoding: 'utf8',
    input,
    stdio: ['pipe', 'pipe', 'pipe'],
  });

function unavailable(): string | false {
  if (process.getuid?.() !== 0) return 'needs root';
  try {
    execFileSync('nft', ['--version']);
    ip('netns', 'add', `${PREFIX}-node`);
    return false;
  } catch (error) {
    return `needs nft and network namespaces: ${String(error)}`;
  }
}

const SERVER = `
  const net = require('node:net');
  Promise.all([53, 80, 81, 8443, 61080, 61443].map((port) => new Promise((up) => net.createServer((s) => s.end('yes')).listen(port, up))))
    .then(() => process.stdout.write('up'));
`;
const addressService = (...ports: { port: number; targetPort: number }[]) =>
  ({
    metadata: { labels: { 'app.kubernetes.io/managed-by': 'kubelab-ingress' } },
    spec: { ports },
  }) as unknown as Service;
const builtIn = (app: string) => ({
  namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'kube-system' } },
  podSelector: { matchLabels: { 'k8s-app': app } },
});
const CLIENT = `
  const net = require('node:net');
  const s = net.connect({ host: process.argv[1], port: process.argv[2], localAddress: process.argv[3], timeout: 700 });
  const say = (word) => { process.stdout.write(word); process.exit(); };
  s.on('data', () => say('yes')).on('timeout', () => say('no')).on('error', (e) => say(e.code));
`;

suite('network policies in the kernel', { skip: unavailable() }, () => {
  const servers: ChildProcess[] = [];
  const reaches = (from: Place, to: Place, port = 80) =>
    within(from, [process.execPath, '-e', CLIENT, PLACES[to], String(port)]);
  const apply = (...policies: NetworkPolicy['spec'][]) => {
    const rules = compilePolicies({
      policies: policies.map(
        (spec, i) =>
          ({ metadata: { name: `p${i}`, namespace: 'default' }, spec }) as unknown as NetworkPolicy,
      ),
      pods: (['web', 'api'] as const).map(
        (name) =>
          ({
            metadata: { name, namespace: 'default', labels: { app: name } },
            spec: { nodeName: 'n1', containers: [] },
            status: { podIP: PLACES[name] },
          }) as unknown as Pod,
      ),
      namespaces: ['default', 'kube-system'].map(
        (name) =>
          ({ metadata: { name, labels: { 'kubernetes.io/metadata.name': name } } }) as unknown as Namespace,
      ),
      services: [
        addressService({ port: 80, targetPort: 61_080 }),
        addressService({ port: 8443, targetPort: 61_443 }),
      ],
      nodeName: 'n1',
      dnsAddresses: [NODE_IP, PLACES.far],
      nodeAddresses: [NODE_IP, PLACES.far],
    });
    within('node', ['nft', '-f', '-'], fullScript(POLICY_TABLE, rules));
  };

  const serveIn = async (place: string) => {
    const server = spawn('ip', ['netns', 'exec', `${PREFIX}-${place}`, process.execPath, '-e', SERVER], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    servers.push(server);
    await new Promise((resolve) => server.stdout?.once('data', resolve));
  };

  before(async () => {
    await serveIn('node');
    within('node', ['ip', 'link', 'add', 'pods', 'type', 'bridge']);
    within('node', ['ip', 'address', 'add', '10.244.0.1/24', 'dev', 'pods']);
    within('node', ['ip', 'link', 'set', 'pods', 'up']);
    within('node', ['sh', '-c', 'echo 1 > /proc/sys/net/ipv4/ip_forward']);
    for (const [place, address] of Object.entries(PLACES)) {
      ip('netns', 'add', `${PREFIX}-${place}`);
      ip(
        '-n',
        `${PREFIX}-node`,
        'link',
        'add',
        place,
        'type',
        'veth',
        'peer',
        'name',
        'eth0',
        'netns',
        `${PREFIX}-${place}`,
      );
      const router = place === 'far' ? NODE_IP : '10.244.0.1';
      if (place === 'far') within('node', ['ip', 'address', 'add', `${router}/24`, 'dev', place]);
      else within('node', ['ip', 'link', 'set', place, 'master', 'pods']);
      within('node', ['ip', 'link', 'set', place, 'up']);
      within(place, ['ip', 'address', 'add', `${address}/24`, 'dev', 'eth0']);
      within(place, ['ip', 'link', 'set', 'eth0', 'up']);
      within(place, ['ip', 'route', 'add', 'default', 'via', router]);
      await serveIn(place);
    }
  });
  after(async () => {
    for (const server of servers) server.kill('SIGKILL');
    await delay(50);
    for (const place of [...Object.keys(PLACES), 'node']) ip('netns', 'delete', `${PREFIX}-${place}`);
  });

  test('POLICY-3 a NetworkPolicy admits only the listed peers and ports, but does not block reply traffic', () => {
    assert.equal(reaches('api', 'web'), 'yes');
    apply({
      podSelector: { matchLabels: { app: 'web' } },
      policyTypes: ['Ingress'],
      ingress: [{ from: [{ podSelector: { matchLabels: { app: 'api' } } }], ports: [{ port: 80 }] }],
    });
    assert.equal(reaches('api', 'web'), 'yes');
    assert.equal(reaches('api', 'web', 81), 'no');
    assert.equal(reaches('far', 'web'), 'no');
    assert.equal(reaches('far', 'api'), 'yes');
    assert.equal(reaches('web', 'far'), 'yes');
  });

  test("traffic from an ingress controller on the pod's node needs a policy rule, but the kubelet's does not", () => {
    const fromNode = (...source: string[]) =>
      within('node', [process.execPath, '-e', CLIENT, PLACES.web, '80', ...source]);
    apply({ podSelector: {}, policyTypes: ['Ingress', 'Egress'] });
    assert.deepEqual([fromNode(NODE_IP), fromNode()], ['no', 'yes']);
    apply({ podSelector: {}, ingress: [{ from: [builtIn('kube-dns')] }] });
    assert.deepEqual([reaches('far', 'web'), reaches('far', 'web', 53)], ['no', 'yes']);
    const controller = builtIn('kubelab-ingress');
    apply({ podSelector: {}, policyTypes: ['Ingress', 'Egress'], ingress: [{ from: [controller] }] });
    assert.deepEqual([fromNode(NODE_IP), reaches('api', 'web')], ['yes', 'no']);

    // The controller of another node is admitted, but not what that node sends to a host port.
    const rule = `tcp dport 8080 dnat to ${PLACES.web}:80`;
    within('node', [
      'nft',
      `table ip host { chain in { type nat hook prerouting priority -90; ${rule}; }; }`,
    ]);
    const toHostPort = () => within('far', [process.execPath, '-e', CLIENT, NODE_IP, '8080']);
    assert.deepEqual([reaches('far', 'web'), toHostPort()], ['yes', 'no']);
    apply({ podSelector: {}, ingress: [{ from: [controller, { ipBlock: { cidr: `${PLACES.far}/32` } }] }] });
    assert.equal(toHostPort(), 'yes');
  });

  test('egress policies treat the ports of DNS and the ingress controller as pods, on every node', () => {
    const PROBE = `
      const net = require('node:net');
      const tries = (host) => [53, 80, 81, 8443, 61080, 61443].map((port) => new Promise((done) =>
        net.connect({ host, port, timeout: 700 }).on('data', () => done([port])).on('timeout', () => done([]))));
      Promise.all(process.argv.slice(1).map(async (host) => (await Promise.all(tries(host))).flat().join(' ')))
        .then((found) => process.stdout.write(found.join(' | '), () => process.exit()));
    `;
    /** Returns the ports that a pod reaches on its own node, and on another one. */
    const openWith = (...egress: NonNullable<NetworkPolicy['spec']['egress']>) => {
      apply({ podSelector: {}, policyTypes: ['Egress'], egress });
      return within('web', [process.execPath, '-e', PROBE, NODE_IP, PLACES.far]);
    };
    const controller = builtIn('kubelab-ingress');

    assert.equal(openWith(), '81 | ');
    assert.equal(within('web', [process.execPath, '-e', CLIENT, '10.244.0.1', '80']), 'no');
    assert.equal(openWith({ to: [builtIn('kube-dns')] }), '53 81 | 53');
    assert.equal(openWith({ to: [controller] }), '80 81 8443 61080 61443 | 80 8443 61080 61443');
    assert.equal(openWith({ to: [controller], ports: [{ port: 'http' }] }), '80 81 61080 | 80 61080');
    assert.equal(openWith({ ports: [{ port: 8443 }] }), '81 8443 61443 | 8443 61443');
  });

  test("POLICY-4 without a bridge, the node reaches an isolated pod from the node's address", () => {
    const onNode = (...words: string[]) => within('node', ['ip', ...words]);
    apply({ podSelector: {}, policyTypes: ['Ingress'] });
    onNode('link', 'set', 'web', 'nomaster');
    onNode('route', 'add', PLACES.web, 'dev', 'web', 'src', NODE_IP);
    within('web', ['ip', 'neighbour', 'flush', 'all']);
    try {
      assert.equal(within('node', [process.execPath, '-e', CLIENT, PLACES.web, '80']), 'yes');
    } finally {
      onNode('route', 'delete', PLACES.web);
      onNode('link', 'set', 'web', 'master', 'pods');
      within('web', ['ip', 'neighbour', 'flush', 'all']);
    }
  });

  test('a connection must pass both egress and ingress NetworkPolicies, and ipBlock.except is enforced', () => {
    apply(
      {
        podSelector: { matchLabels: { app: 'api' } },
        policyTypes: ['Egress'],
        egress: [{ to: [{ ipBlock: { cidr: '0.0.0.0/0', except: ['198.51.100.0/24'] } }] }],
      },
      { podSelector: { matchLabels: { app: 'web' } }, policyTypes: ['Ingress'] },
    );
    assert.equal(reaches('api', 'far'), 'no');
    assert.equal(reaches('api', 'web'), 'no');
    assert.equal(reaches('web', 'api'), 'yes');
  });
});
