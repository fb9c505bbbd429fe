import assert from 'node:assert/strict';
import { suite, test } from 'node:test';
import type { Namespace, NetworkPolicy, Pod } from '@kubelab/api';
import { compilePolicies } from './network-policy.ts';
import { diffScript, EMPTY, isEmpty } from './ruleset.ts';

const pod = (
  name: string,
  podIP: string,
  labels: Record<string, string> = {},
  more: Partial<Pod['spec']> = {},
) =>
  ({
    metadata: { name, namespace: 'default', labels },
    spec: {
      nodeName: 'n1',
      containers: [{ name: 'c', ports: [{ name: 'http', containerPort: 8080 }] }],
      ...more,
    },
    status: { podIP, phase: 'Running' },
  }) as unknown as Pod;
const policy = (spec: NetworkPolicy['spec'], name = 'p') =>
  ({ metadata: { name, namespace: 'default' }, spec }) as unknown as NetworkPolicy;
const pods = [
  pod('web', '10.244.0.2', { app: 'web' }),
  pod('api', '10.244.0.3', { app: 'api' }),
  pod('far', '10.244.1.2', { app: 'api' }, { nodeName: 'n2' }),
  pod('host', '192.0.2.1', { app: 'web' }, { hostNetwork: true }),
];
const namespaces = [{ metadata: { name: 'default', labels: { team: 'a' } } }] as unknown as Namespace[];
const compile = (...policies: NetworkPolicy[]) =>
  compilePolicies({
    policies,
    pods,
    namespaces,
    services: [],
    nodeName: 'n1',
    dnsAddresses: ['192.0.2.1'],
    nodeAddresses: [],
  });
const elements = (rules: ReturnType<typeof compile>, set: string) => [
  ...(rules.maps.get(set)?.elements.keys() ?? []),
];

suite('network policies', () => {
  test('POLICY-1 only local pods that a policy selects have rules, and there are no rules without a policy', () => {
    assert.ok(isEmpty(compile()));
    assert.ok(isEmpty(compile(policy({ podSelector: { matchLabels: { app: 'nobody' } } }))));
    const rules = compile(policy({ podSelector: { matchLabels: { app: 'web' } } }));
    assert.deepEqual(elements(rules, 'ingress-pods'), ['10.244.0.2']);
    assert.deepEqual(elements(rules, 'egress-pods'), []);
  });

  test('POLICY-2 a rule allows each listed peer on each listed port, including ipBlock.except and named ports', () => {
    const rules = compile(
      policy({
        podSelector: {},
        policyTypes: ['Ingress'],
        ingress: [
          {
            from: [
              { podSelector: { matchLabels: { app: 'api' } } },
              { ipBlock: { cidr: '192.0.2.0/24', except: ['192.0.2.8/32'] } },
            ],
            ports: [{ port: 80, endPort: 90 }, { port: 'http' }, { protocol: 'UDP' }],
          },
        ],
      }),
    );
    const chain = [...rules.chains].find(([name]) => /^ingress-[0-9a-f]+$/.test(name))?.[1] ?? [];
    assert.equal(chain.length, 6);
    assert.match(chain[0] ?? '', /^ip saddr @peers-\w+ meta l4proto tcp th dport 80-90 accept$/);
    assert.match(
      chain[4] ?? '',
      /^ip saddr 192\.0\.2\.0\/24 ip saddr != \{ 192\.0\.2\.8\/32 \} .*@named-tcp-http accept$/,
    );
    const peers = [...rules.maps.keys()].find((name) => name.startsWith('peers-')) ?? '';
    assert.deepEqual(elements(rules, peers), ['10.244.0.3', '10.244.1.2']);
    assert.ok(elements(rules, 'named-tcp-http').includes('10.244.0.2 . 8080'));
  });

  test('cluster DNS can be selected as a peer by its usual labels, on its own ports only', () => {
    const peer = { podSelector: { matchLabels: { 'k8s-app': 'kube-dns' } }, namespaceSelector: {} };
    const all = [...namespaces, { metadata: { name: 'kube-system' } } as unknown as Namespace];
    const rules = compilePolicies({
      policies: [policy({ podSelector: {}, policyTypes: ['Egress'], egress: [{ to: [peer] }] })],
      pods,
      namespaces: all,
      services: [],
      nodeName: 'n1',
      dnsAddresses: ['192.0.2.1'],
      nodeAddresses: [],
    });
    const named = (prefix: string) => [...rules.maps.keys()].find((name) => name.startsWith(prefix)) ?? '';
    assert.deepEqual(elements(rules, named('peers-')), []);
    assert.deepEqual(elements(rules, named('sockets-')), [
      '192.0.2.1 . udp . 53',
      '192.0.2.1 . tcp . 53',
      '192.0.2.1 . tcp . 9153',
    ]);
  });

  test("if DNS runs in pods, the ingress controller's labels select the nodes, and never those pods", () => {
    const peer = { podSelector: { matchLabels: { 'k8s-app': 'kubelab-ingress' } }, namespaceSelector: {} };
    const rules = compilePolicies({
      policies: [policy({ podSelector: {}, ingress: [{ from: [peer] }] })],
      pods,
      namespaces: [{ metadata: { name: 'kube-system' } } as unknown as Namespace],
      services: [],
      nodeName: 'n1',
      dnsAddresses: ['10.244.0.3'],
      nodeAddresses: ['192.0.2.1', '192.0.2.2', '2001:db8::1'],
    });
    const peers = [...rules.maps.keys()].find((name) => name.startsWith('peers-')) ?? '';
    assert.deepEqual(elements(rules, peers), ['192.0.2.1', '192.0.2.2']);
    assert.deepEqual(elements(rules, 'dns-servers'), []);
  });

  test('rules and sets that a policy no longer needs are removed', () => {
    const before = compile(
      policy({ podSelector: {}, ingress: [{ from: [{ podSelector: { matchLabels: { app: 'api' } } }] }] }),
    );
    const after = compile(policy({ podSelector: {}, ingress: [] }));
    assert.match(diffScript('ip t', before, after), /delete set ip t peers-/);
    assert.notEqual(diffScript('ip t', EMPTY, before), '');
  });
});
