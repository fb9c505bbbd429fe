import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CONNECTING, WATCH_FAILING, WATCH_RECOVERED } from '@kubelab/component-base/watch-health';
import { failingWatchesIn } from './failing-watches.ts';
import { explainWatches } from './why/watches.ts';

const at = (seconds: number) => new Date(seconds * 1000).toISOString();
const line = (seconds: number, component: string, msg: string, resource?: string, since = 0, err?: string) =>
  JSON.stringify({ level: 'warn', ts: at(seconds), component, resource, since: at(since), err, msg });
const find = (...lines: string[]) => failingWatchesIn('node-1', lines.join('\n'), 10_000);

test('lists the failing resources of each component, with the first failure and the last error', () => {
  const found = find(
    line(15, 'dns', WATCH_FAILING, 'services', 0, 'first'),
    line(20, 'dns', WATCH_FAILING, 'namespaces', 5, 'second'),
    line(45, 'dns', WATCH_FAILING, 'services', 0, 'third'),
    `{"level":"warn","msg":"${WATCH_FAILING}`,
  );
  assert.deepEqual(found, [
    {
      member: 'node-1',
      component: 'dns',
      resources: ['namespaces', 'services'],
      since: at(0),
      error: 'third',
    },
  ]);
});

test('a report ends when its watch recovers, when its component restarts, and when it is not repeated', () => {
  const failing = line(15, 'dns', WATCH_FAILING, 'services');
  assert.deepEqual(find(failing, line(16, 'dns', WATCH_RECOVERED, 'services')), []);
  assert.deepEqual(find(failing, line(16, 'dns', CONNECTING)), []);
  assert.deepEqual(find(line(9, 'dns', WATCH_FAILING, 'services')), []);
  assert.equal(find(failing, line(16, 'dns', WATCH_RECOVERED, 'services', 1)).length, 1);
  assert.equal(find(failing, line(16, 'kubelet', CONNECTING)).length, 1);
});

test('reads the logs of add-on pods, also in the format of CoreDNS', () => {
  const coredns = (level: string, rest: string) => `${at(20)} stdout F [${level}] plugin/kubernetes: ${rest}`;
  const found = find(
    `${at(15)} stderr F ${line(15, 'kube-proxy', WATCH_FAILING, 'nodes', 0, 'Unauthorized')}`,
    coredns('WARNING', `services: ${WATCH_FAILING}: since ${at(1)}: services is forbidden: no`),
    coredns('WARNING', `namespaces: ${WATCH_FAILING}: since ${at(2)}: Unauthorized`),
    coredns('INFO', `namespaces: ${WATCH_RECOVERED}: since ${at(2)}`),
  );
  assert.deepEqual(
    found.map(({ component, resources, error }) => [component, ...resources, error]),
    [
      ['kube-proxy', 'nodes', 'Unauthorized'],
      ['dns', 'services', 'services is forbidden: no'],
    ],
  );
});

test('explains a component once for all nodes, and suggests only commands that change nothing', () => {
  const error =
    'User "system:kube-proxy" cannot list resource "endpointslices" in API group "discovery.k8s.io"';
  const failing = { component: 'kube-proxy', resources: ['services'], since: at(0), error };
  const all = explainWatches(
    ['node-1', 'node-2'].map((member) => ({ ...failing, member })),
    90_000,
  );
  const { answer, evidence, next, changes } = all.get('kube-proxy') ?? assert.fail();
  assert.match(answer, /^The watches of kube-proxy on node-1(,| and) node-2 keep failing/);
  assert.equal(evidence[1], 'since: 1970-01-01T00:00:00Z (90s ago)');
  assert.match(next, /`kubelab why can-i list endpointslices.discovery.k8s.io -A --as system:kube-proxy`/);
  assert.deepEqual([all.size, changes], [1, []]);
});
