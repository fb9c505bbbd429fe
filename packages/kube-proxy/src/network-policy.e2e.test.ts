import assert from 'node:assert/strict';
import { execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { after, before, suite, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import type { Namespace, NetworkPolicy, Pod } from '@kubelab/api';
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
  Promise.all([80, 81].map((port) => new Promise((up) => net.createServer((s) => s.end('yes')).listen(port, up))))
    .then(() => process.stdout.write('up'));
`;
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
      nodeName: 'n1',
      dnsAddresses: [NODE_IP],
      nodeAddresses: [NODE_IP, PLACES.far],
    });
    within('node', ['nft', '-f', '-'], fullScript(POLICY_TABLE, rules));
  };

  before(async () => {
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
      const server = spawn('ip', ['netns', 'exec', `${PREFIX}-${place}`, process.execPath, '-e', SERVER], {
        stdio: ['ignore', 'pipe', 'inherit'],
      });
      servers.push(server);
      await new Promise((resolve) => server.stdout?.once('data', resolve));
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
    const controller = {
      namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'kube-system' } },
      podSelector: { matchLabels: { 'k8s-app': 'kubelab-ingress' } },
    };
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
