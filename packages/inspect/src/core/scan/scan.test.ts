/** The cases that need real containers are in tests/why/why-scan.long.test.ts. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  ago,
  app,
  CRASHED,
  calls,
  cluster,
  declares,
  exit,
  make,
  NOW,
  node,
  ready,
} from '../../testing/fake-cluster.ts';
import { diagnose } from '../why/explain.ts';
import { gather } from '../why/gather.ts';
import { BUDGETS, DAEMON_SETS, DEPLOYMENTS, EVENTS, LEASES, NODES, PODS } from '../why/kinds.ts';
import { renderScan } from './report.ts';
import { scan } from './scan.ts';

async function scanned(...given: Parameters<typeof cluster>): Promise<string> {
  const { read, readText } = cluster(...given);
  const found = await scan(read, 'n', NOW, readText);
  return `${found.outcome}: ${renderScan(found)}`;
}

test('SCAN-1 a dead node is one finding, and comes first', async () => {
  const stranded = 'bcdefghijk'
    .split('')
    .flatMap((name) => app(name, { nodeName: 'down', status: { ready: false } }));
  const text = await scanned([
    make(NODES, 'down', { status: ready('Unknown') }),
    ...app('a', { status: CRASHED }),
    ...stranded,
  ]);
  assert.deepEqual(text.match(/^\d\. .*/gm), ['1. Node down', '2. Deployment a']);
  assert.match(text, /Affects: Deployment b, .* and 15 more\n/);
});

test('SCAN-1 a client is part of the finding about its Service only if its log names that Service', async () => {
  const objects = [
    ...app('api', { status: CRASHED, container: calls('http://db') }),
    ...app('db', { status: CRASHED }),
  ];
  assert.match(
    await scanned(objects, { log: 'cannot connect to db:80' }),
    /1 problem[^]*1\. Deployment db[^]*Affects: .*Deployment api/,
  );
  assert.match(await scanned(objects, { log: 'syntax error' }), /2 problems/);
});

test('a log is quoted as text, with the error above a stack trace', async () => {
  const log = 'started\n\u001b[31mpanic: no \u001b]0;title\u0007\n at a\n at b\n at c\n';
  assert.deepEqual((await scanned(app('a', { status: CRASHED }), { log })).match(/(?<=log: ).*/g), [
    'panic: no ␛]0;title␇',
    'at a',
    'at b',
    'at c',
  ]);
});

test('a wrong address is reported without its password', async () => {
  const text = await scanned([
    ...app('a', { container: calls('postgres://u:hunter2@stoer:80/x') }),
    ...app('store'),
  ]);
  assert.match(text, /^problem: [^]*stoer:80 in variable DB_URL[^]*did you mean store\?/);
  assert.doesNotMatch(text, /hunter2/);
});

test('the full name of a Service is an address even outside of a URL', async () => {
  const waiting = (host: string) =>
    scanned(app('a', { container: { command: ['sh', '-c', `nslookup ${host};`] } }), {
      log: `can't find ${host}: NXDOMAIN`,
    });
  assert.match(await waiting('db.n.svc.cluster.local'), /^problem: [^]*namespace n has no Service db/);
  for (const host of ['a.n.svc', 'a-0.db.n.svc', '$NAME-db.n.svc'])
    assert.doesNotMatch(await waiting(host), /has no Service|^problem/, host);
});

test('an error at the end of a log is a possible problem, and later a note', async () => {
  const denied = 'forbidden: User "system:serviceaccount:n:a" cannot list resource "pods" in API group ""';
  for (const lines of [["can't open /data"], [denied, denied, '}']]) {
    const logAt = (seconds: number) => lines.map((line) => `${ago(seconds)} ${line}\n`).join('');
    const old = app('a', { status: { state: { running: { startedAt: ago(900) } } } });
    assert.match(
      await scanned(old, { log: logAt(200) }),
      /^unknown[^]*Possible problem.*\n.*\n +log: (can't|forbidden)/,
    );
    assert.match(
      await scanned(old, { log: logAt(700) }),
      /^healthy[^]*Notes.*\n.*\n +log: (can't|forbidden)/,
    );
    assert.doesNotMatch(await scanned(old, { log: logAt(200) + `${ago(5)} done\n`.repeat(3) }), /log: /);
  }
  assert.match(await scanned(app('a'), { log: `${ago(5)} ${denied}\n`.repeat(2) }), /^problem/);
});

test('a scan says why nothing runs in a namespace', async () => {
  const idle = make(DEPLOYMENTS, 'a', { spec: { replicas: 0, selector: {} }, status: {} });
  assert.match(await scanned([idle]), /^healthy[^]*Notes.*\n +Deployment a is scaled to 0 replicas/);
  assert.match(await scanned([]), /^healthy[^]*no pods or workloads/);
  assert.doesNotMatch(await scanned([idle]), /no pods or workloads/);
  assert.doesNotMatch(await scanned([], { forbidden: /pods/ }), /no pods or workloads/);
});

test('an empty namespace is not healthy while no node is Ready', async () => {
  const text = await scanned([make(NODES, 'up', { status: ready('Unknown') })]);
  assert.match(text, /^problem[^]*1\. Node up/);
});

test('a pod that only a control plane node can run gets the toleration', async () => {
  const key = 'node-role.kubernetes.io/control-plane';
  const message = '0/1 nodes are available: 1 node(s) had untolerated taint(s).';
  const conditions = [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message }];
  const text = await scanned([
    make(NODES, 'up', { spec: { taints: [{ key, effect: 'NoSchedule' }] }, status: ready('True') }),
    make(PODS, 'p', { spec: { containers: [] }, status: { phase: 'Pending', conditions } }),
  ]);
  assert.ok(text.replace(/\s+/g, ' ').includes(`tolerations: [{key: ${key}, operator: Exists}]`), text);
});

test('a disruption budget that requires more pods than exist says so', async () => {
  const budget = make(BUDGETS, 'a', {
    spec: { minAvailable: 4, selector: { matchLabels: { app: 'a' } } },
    status: { expectedPods: 3, desiredHealthy: 4 },
  });
  const facts = await gather(
    cluster([budget, ...app('a')]).read,
    { ...BUDGETS, namespace: 'n', name: 'a' },
    NOW,
  );
  assert.match(diagnose(facts).summary, /requires 4 available pods, but has only 3/);
});

test('a listener on the loopback address is a problem', async () => {
  assert.match(
    await scanned(app('a'), { address: '127.0.0.1' }),
    /1\. Service a\n.*127\.0\.0\.1:80, which only/,
  );
});

test('SCAN-2 the usual contents of charts raise no alarm', async () => {
  const cases: Record<string, Parameters<typeof cluster>> = {
    'a wrong declared port': [app('a', { container: declares(3000) })],
    'a headless Service with a placeholder port': [
      app('a', { service: { clusterIP: 'None' } }),
      { ports: [9] },
    ],
    'a second port that is closed': [app('a', { service: { ports: [{ port: 80 }, { port: 443 }] } })],

    'a host on the internet': [app('a', { container: calls('https://example.com') })],
    'an image in a variable': [app('db', { container: calls('db:16', 'DB_IMAGE') })],
  };
  for (const [name, given] of Object.entries(cases)) assert.match(await scanned(...given), /^healthy/, name);
  for (const given of [
    [app('a', { container: declares(80) }), { ports: [] }],
    [app('a', { container: calls('http://tracing:4317') })],
    [app('a'), { log: 'error\n'.repeat(9) }],
  ] satisfies Parameters<typeof cluster>[])
    assert.match(await scanned(given[0], given[1]), /^unknown: [^]*Possible problem/);
  const young = app('a', { status: { state: { running: { startedAt: ago(40) } } } });
  assert.match(await scanned(young, { ports: [] }), /^unknown: [^]*In progress:/);
  assert.match(await scanned(app('a'), { ports: [] }), /^problem: /);
});

test('SCAN-2 a line of an access log is judged by its status alone', async () => {
  const logged = (line: string) => scanned(app('a'), { log: `${line}\n`.repeat(9) });
  assert.match(await logged('"GET /docs/error-codes HTTP/1.1" 200 503'), /^healthy/);
  assert.match(await logged('[error] File does not exist: /www/favicon.ico'), /^healthy/);
  assert.match(await logged('"GET /docs HTTP/1.1" 503 200'), /^unknown[^]*keeps logging errors/);
});

test('SCAN-2 a worker that exits without an error after a while, and is ready again, is a note', async () => {
  const after = (seconds: number, exitCode: number) => {
    const lastState = exit(20, { exitCode, startedAt: ago(20 + seconds) });
    return scanned(
      app('a', { status: { restartCount: 4, lastState, state: { running: { startedAt: ago(10) } } } }),
    );
  };
  assert.match(await after(100, 0), /^healthy[^]*Notes.*\n.*exited without an error after 100s/);
  assert.match(await after(100, 1), /^problem/);
  assert.match(await after(2, 0), /^problem[^]*expected to keep running/);
});

test('SCAN-2 a DaemonSet without nodes is a note, unless its selector looks like a mistake', async () => {
  const selecting = (nodeSelector: object) =>
    scanned([
      node('up', {}, 'True', { disk: 'ssd', 'kubernetes.io/os': 'linux' }),
      make(DAEMON_SETS, 'a', {
        spec: { selector: {}, template: { spec: { nodeSelector } } },
        status: { desiredNumberScheduled: 0 },
      }),
    ]);
  for (const selector of [{ gpu: 'true' }, { 'kubernetes.io/os': 'windows' }])
    assert.match(await selecting(selector), /^healthy[^]*Notes.*\n.*no node matches/);
  assert.match(await selecting({ disk: 'sdd' }), /^problem[^]*The nodes have disk=ssd/);
});

test('a Deployment whose pod has recovered is healthy, but not while the pod keeps restarting', async () => {
  const summaryAfter = async (seconds: number) => {
    const status = {
      restartCount: 3,
      lastState: exit(seconds),
      state: { running: { startedAt: ago(seconds) } },
    };
    const { read, readText } = cluster(app('a', { status }));
    return diagnose(await gather(read, { ...DEPLOYMENTS, namespace: 'n', name: 'a' }, NOW, readText)).summary;
  };
  assert.match(
    await summaryAfter(120),
    /^Deployment a is healthy: .* available\. A pod restarted recently\.$/,
  );
  assert.match(await summaryAfter(1), /^Deployment a is available, but .* exited with code 1\.$/);
});

test('WHY-1 a scan says what it could not read', async () => {
  for (const forbidden of [/\/log/, /sockets/, /services/, /nodes/, /kube-system/, /events/, /apps/])
    assert.match(
      await scanned(app('a'), { forbidden }),
      /^unknown: [^]*Not examined:\n {2}cannot .*forbidden/,
      forbidden.source,
    );
  await assert.rejects(scan(cluster([]).read, 'other', NOW), /Namespace other not found/);
});

test('in a large namespace, a further workload costs one log and one list of sockets', async () => {
  const reads = async (names: string) => {
    const { read, readText, paths } = cluster(names.split('').flatMap((name) => app(name, { replicas: 60 })));
    await scan(read, 'n', NOW, readText);
    return paths.length;
  };
  assert.equal((await reads('abcdef')) - (await reads('a')), 10);
});

test('SCAN-2 the closed port of a pod that was deleted during the scan is no problem', async () => {
  const { read } = cluster(app('a'), { ports: [] });
  assert.equal((await scan(read, 'n', NOW, cluster([]).readText)).outcome, 'healthy');
});

test('a kubelet that has timed out is not asked about its other pods', async () => {
  const { read } = cluster(Array.from({ length: 40 }, (_, index) => app(`a${index}`)).flat());
  let count = 0;
  const { unread } = await scan(read, 'n', NOW, () => Promise.reject(new Error(`read ${++count} timed out`)));
  assert.ok(count < 20, `${count} reads`);
  assert.ok(unread.includes('cannot read logs: the kubelet of node up does not respond'));
});

test('a probe is not blamed for an exit that came before its first kill', async () => {
  const involvedObject = { kind: 'Pod', name: 'a-0', fieldPath: 'spec.containers{c}' };
  const kill = {
    involvedObject,
    reason: 'Killing',
    message: 'failed liveness probe',
    firstTimestamp: ago(1),
    lastTimestamp: ago(1),
  };
  const objects = [
    ...app('a', { status: { restartCount: 1, lastState: exit(300) } }),
    make(EVENTS, 'e', kill),
  ];
  assert.match(await scanned(objects), /pod a-0 exited with code 1\. That was 5m/);
});

test('a port that only some peers of a headless Service open gets no note', async () => {
  const service = { clusterIP: 'None', ports: [{ port: 80 }, { port: 81 }] };
  assert.doesNotMatch(await scanned(app('a', { service, container: declares(80, 81) })), /port 81/);
});

test('a named port must have the protocol of the Service', async () => {
  const service = { ports: [{ name: 'web', port: 80, targetPort: 'web', protocol: 'UDP' }] };
  const container = { ports: [{ name: 'web', containerPort: 80 }] };
  assert.match(await scanned(app('a', { service, container })), /none of its pods has a UDP port named web/);
});

test('a Forbidden error in a log becomes a question for can-i', async () => {
  const log =
    'pods is forbidden: User "system:serviceaccount:n:a" cannot list resource "pods" in API group "" in the namespace "n"';
  assert.match(
    await scanned(app('a', { status: CRASHED }), { log }),
    /can-i list pods -n n --as=system:serviceaccount:n:a`/,
  );
});

test('renders a scan from version 0.4, which has no warnings', async () => {
  const { read, readText } = cluster([]);
  const { warnings: _, ...found } = await scan(read, 'n', NOW, readText);
  assert.ok(renderScan(found).startsWith(found.summary));
});

test('a failing watch comes before the Leases that have stopped', async () => {
  const spec = { renewTime: ago(60), leaseDurationSeconds: 15 };
  const leases = ['kube-controller-manager', 'kube-scheduler'].map((name) =>
    make(LEASES, name, { spec }, { namespace: 'kube-system' }),
  );
  const failing = [
    {
      member: 'scheduler-1',
      component: 'scheduler',
      resources: ['pods'],
      since: ago(60),
      error: 'Unauthorized',
    },
  ];

  const { read, readText } = cluster(leases);
  const { problems } = await scan(read, 'n', NOW, readText, Promise.resolve({ failing, unread: [] }));
  assert.deepEqual(
    problems.map(({ explanation }) => explanation.cause),
    ['watch', 'lease'],
  );
});
