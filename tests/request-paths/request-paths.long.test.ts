/** Compares the predictions of `kubelab why --to` with real requests. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { Namespace, type Pod, type Service } from '@kubelab/api';
import { probeNetns } from '@kubelab/cli';
import { must, seededRandom } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import { type PathRequest, renderPath, type RequestPath } from '@kubelab/inspect/path';
import type { Read } from '@kubelab/inspect/why';
import { createAuthority, issueCertificate } from '@kubelab/pki';
import { expectWarnings } from '../support/logged-errors.ts';
import {
  balancerIp,
  gateway,
  ingress,
  losesSyns,
  nodeIps,
  policy,
  predict,
  route,
  send,
  server,
  service,
  WAIT_MS,
} from './bench.ts';
import { CASES, front } from './cases.ts';
import { generator } from './generate.ts';
import { installedKubectls, TestLab } from '../support/lab.ts';
import { findBusybox, writeTestImage } from '../support/test-image.ts';
import { Asker } from '../why/asker.ts';
import { merge, object, workload } from '../why/objects.ts';

// Many generated requests fail on purpose.
expectWarnings(/"msg":"plugin\/errors: /, /backend request failed/);

const { SEED = '1', REQUESTS = '500', UP_FLAGS = '' } = process.env;
const REQUESTS_PER_ROUND = 50;

const busybox = findBusybox();
const netns = await probeNetns();
const skip =
  (installedKubectls([]).size === 0 && 'no kubectl is installed') ||
  (busybox === undefined && 'no static busybox is installed') ||
  (!netns.ok && netns.why);

suite('kubelab why --to', { skip, timeout: 1_800_000 }, () => {
  const lab = new TestLab('paths');
  lab.leavesFaults = true;
  let asker: Asker;
  let nodes: string[];

  before(async () => {
    await lab.ok(
      [
        'up',
        '--light',
        '--driver',
        'netns',
        '--nodes',
        '2',
        '--timings',
        'kubernetes',
        ...UP_FLAGS.split(' ').filter(Boolean),
      ],
      { timeoutMs: 300_000 },
    );
    await writeTestImage(join(lab.home, 'web.tar'), must(busybox));
    await lab.ok(['load', join(lab.home, 'web.tar')]);
    asker = await Asker.of(lab);
    nodes = await nodeIps(asker);
    // Keep the queries for unknown names inside the lab.
    const Corefile = `.:53 {\n kubernetes cluster.local\n forward . ${nodes[0]}:5\n}\n`;
    await asker.run([merge('configmap/coredns', { data: { Corefile } })], 'kube-system');
    await asker.run([
      front(),
      server('shared', ['0.0.0.0:80']),
      service('shared', {
        type: 'LoadBalancer',
        allocateLoadBalancerNodePorts: false,
        selector: { app: 'shared' },
        ports: [{ port: 80 }],
      }),
    ]);
  });
  after(async () => {
    asker?.client.close();
    await lab.remove();
  });

  async function create(namespace: string, steps: Parameters<Asker['run']>[0]) {
    await asker.client.raw('create', '/api/v1/namespaces', { metadata: { name: namespace } });
    await eventually(
      'the service account',
      () => asker.read(`/api/v1/namespaces/${namespace}/serviceaccounts/default`),
      WAIT_MS,
      200,
    );
    await asker.run([...steps, 'k wait --for=condition=Ready pods --all --timeout=100s'], namespace);
  }
  const remove = (namespace: string) => asker.client.delete(Namespace, { name: namespace });
  const answers = (request: PathRequest, wanted: RegExp) =>
    eventually(
      `the answer for ${request.to}`,
      async () => {
        const path = await predict(asker.read, request);
        assert.match(renderPath(path), wanted);
        return path;
      },
      WAIT_MS,
      1000,
    );
  const works = async (request: PathRequest) => {
    await answers(request, /^Nothing blocks[^]*✔ Socket/);
    await eventually(
      `a response from ${request.to}`,
      async () => (await send(lab, [request], 1))[0] === 1,
      WAIT_MS,
      500,
    );
  };
  const shared = { from: { namespace: 'default', name: 'front' }, to: 'http://shared' };

  suite('it explains a failed request, and its advice makes the request work', { concurrency: 4 }, () => {
    for (const [namespace, { given, to = 'http://api', isOutside, client, answer, fix }] of Object.entries(
      CASES,
    ))
      test(namespace, async () => {
        await create(namespace, [...given, ...(isOutside ? [] : [front(client)])]);
        const request = isOutside ? { to, via: nodes[0] } : { to, from: { namespace, name: 'front' } };
        const { next = '', changes } = await answers(request, answer);
        // A hostNetwork client would ask this machine's name server.
        if (client === undefined)
          await eventually(
            'the request to fail',
            async () => (await send(lab, [request], 1))[0] === 0,
            WAIT_MS,
            500,
          );
        const command = changes?.[0]?.command;
        const url = /`(http[^`]+)`/.exec(next)?.[1];
        assert.ok(command ?? url ?? fix, next);
        await asker.run(command === undefined ? (fix ?? []) : [command], namespace);
        await works({ ...request, to: url ?? to });
        await remove(namespace);
      });
  });

  test('the command starts at a pod, a workload, a node, a load balancer, an Ingress, a Gateway or a forwarded port', async () => {
    const wanted = { commonName: 'g.test', dnsNames: ['g.test'], usages: ['server' as const] };
    const { cert, key } = await issueCertificate(await createAuthority('ca', Date.now()), wanted, Date.now());
    await asker.run([
      workload('Deployment'),
      ingress('shared', 'i.kubelab.localhost', 80),
      object('v1', 'Secret', 'tls', {
        type: 'kubernetes.io/tls',
        stringData: { 'tls.crt': cert, 'tls.key': key },
      }),
      gateway('shared', { protocol: 'HTTPS', port: 443, tls: { certificateRefs: [{ name: 'tls' }] } }),
      route('shared', 'g.test', 80),
      ...['deploy/x', 'ingress/shared', 'gateway/shared'].map((name) => [name, /^healthy/]),
    ]);
    const balancer = `http://${await balancerIp(asker, 'default', 'shared')}`;
    await works({ ...shared, to: balancer });
    const [, forwarded] = must(
      /Its TCP ports: (\d+)/.exec(await lab.ok(['why', '--to', 'i.kubelab.localhost:1'])),
    );
    for (const [words, names] of Object.entries({
      'front --to shared': 'DNS Service Egress',
      'deploy/x --to postgres://user:secret@shared:80': 'DNS Service Egress',
      [`--to ${balancer}`]: 'Service',
      [`--to i.kubelab.localhost:${forwarded}`]: 'Address Route Service',
      'node/node-2 --to https://g.test': 'Address Route Service',
      'ingress/shared --to i.kubelab.localhost': 'Service Route Service',
      'gateway/shared --to https://g.test': 'Service Route Service',
    })) {
      const json = await lab.ok(['why', ...words.split(' '), '-o', 'json']);
      const { outcome, steps, next } = JSON.parse(json) as RequestPath;
      assert.deepEqual(
        [outcome, steps.map(({ name }) => name).join(' '), next],
        ['healthy', `${names} Ingress Socket`, null],
        json,
      );
    }
    assert.match(
      await lab.ok(['why', 'front', '--to', 'http://user:secret@shared:81']),
      /\nNext: Use `http:\/\/shared\/`/,
    );
    assert.equal((await lab.kubelab(['why', 'front', '--to', 'tcp://shared'])).code, 2);
    assert.match(
      (await lab.kubelab(['why', 'pod/none', '--to', 'shared'])).stderr,
      /Pod default\/none not found/,
    );
  });

  test("one broken endpoint fails some of a Service's connections, but none of an Ingress's", async () => {
    const pods = ['80', '81'].map((port) => server(`p${port}`, [port], {}, [], { app: 'api' }));
    await create('half', [
      ...pods,
      service('half', { selector: { app: 'api' }, ports: [{ port: 80 }] }),
      ingress('half', 'half.test', 80),
    ]);
    const { next } = await answers(
      { ...shared, to: 'half.half' },
      /^Some connection attempts fail at the Socket step/,
    );
    assert.doesNotMatch(must(next), /patch/, 'a new targetPort would break the other endpoint');
    const request = { to: 'http://half.test', via: nodes[0] };
    await answers(request, /cannot connect to 1 of 2 endpoints/);
    await works(request);
    assert.deepEqual(await send(lab, [request], 8, 30), [8]);
    await remove('half');
  });

  test("other nodes see a pod's node, and a host port does not capture a load balancer", async () => {
    const backend = (node: number) =>
      server(`api-${node}`, ['80'], { nodeName: `node-${node}` }, [], { app: 'api' });
    const holder = (node: number) =>
      server(`holder-${node}`, ['80'], { nodeName: `node-${node}` }, [
        { containerPort: 80, hostPort: 8181 },
        { containerPort: 80, hostPort: 8182 },
      ]);
    await create('seen', [
      ...[1, 2].flatMap((node) => [backend(node), holder(node)]),
      service('api', {
        type: 'LoadBalancer',
        externalTrafficPolicy: 'Local',
        selector: { app: 'api' },
        ports: [{ port: 8181, targetPort: 80, nodePort: 30_181 }],
      }),
    ]);
    const balancer = await eventually('an address', () => balancerIp(asker, 'seen', 'api'), WAIT_MS, 500);
    const who = (address: string) => `http://${address}/cgi-bin/who`;
    const fromPod = async (address: string) => {
      await works({ ...shared, to: `http://${address}` });
      const script = `for n in $(seq 12); do wget -qO- ${who(address)}; done | sort -u`;
      return (await lab.kubectlOk(['exec', 'front', '--', 'sh', '-c', script])).replaceAll(
        /\[::ffff:|]/g,
        '',
      );
    };
    assert.equal(await fromPod(`${nodes[1]}:30181`), `api-2 ${nodes[0]}\n`);
    assert.equal(await fromPod(`${nodes[1]}:8181`), `holder-2 ${nodes[0]}\n`);
    assert.match(await fromPod(`${nodes[0]}:8181`), /^holder-1 10\.244\./);
    assert.doesNotMatch(await fromPod(`${balancer}:8181`), /holder/);
    assert.match(await (await fetch(who(`${balancer}:8181`))).text(), /^api-/);
    await assert.rejects(fetch(who(`${balancer}:8182`), { signal: AbortSignal.timeout(3000) }));
    await remove('seen');
  });

  test('if a read fails, the outcome is unknown and the answer says why', async () => {
    await works(shared);
    const paths: string[] = [];
    await predict((path) => (paths.push(path), asker.read(path)), shared);
    assert.deepEqual(
      paths.flatMap((path) => /(\w+)\/[^/]+\/proxy\/(\w+)/.exec(path)?.slice(1).join() ?? []),
      ['nodes,configz', 'nodes,sockets'],
    );
    for (const failing of paths.slice(1)) {
      const read: Read = (path) =>
        path === failing ? Promise.reject(new Error('forbidden')) : asker.read(path);
      const { outcome, unread } = await predict(read, shared);
      assert.equal(outcome, 'unknown', failing);
      assert.match(unread.join(), /forbidden/);
    }
  });

  test('if another program enforces policies, it says what it cannot know', async (t) => {
    t.after(() =>
      asker.run(['k annotate nodes --all kubelab.dev/policy-enforcer-', 'k delete networkpolicy --all']),
    );
    await asker.run(['k annotate nodes --all kubelab.dev/policy-enforcer=Calico']);
    await answers(shared, /^It is not known[^]*\? Network .*own policies of Calico\.\n {2}✔ Socket/);
    await asker.run([policy('deny', { podSelector: {} })]);
    await answers(shared, /✘ Ingress .*cannot see whether Calico's own policies override that/);
    await answers(
      { to: must(await balancerIp(asker, 'default', 'shared')) },
      /^It is not known[^]*\? Ingress .*enforced with Calico/,
    );
  });

  test(`the predictions for ${REQUESTS} generated requests agree with real connections (seed ${SEED})`, async (t) => {
    const counts: Record<string, number> = {};
    const count = (what: string, by = 1) => (counts[what] = (counts[what] ?? 0) + by);
    const wrong: string[] = [];
    for (let round = 0; round * REQUESTS_PER_ROUND < Number(REQUESTS); round++) {
      const namespaces = [`r${round}-a`, `r${round}-b`];
      const generate = generator(seededRandom(Number(SEED) * 1000 + round), namespaces, nodes);
      await Promise.all(
        namespaces.map((namespace, i) =>
          create(namespace, generate.objects(namespace, 20_000 + round * 10 + i * 5)),
        ),
      );
      const list = async <T>(resource: string) =>
        (
          await Promise.all(
            namespaces.map((name) => asker.read<{ items: T[] }>(`/api/v1/namespaces/${name}/${resource}`)),
          )
        ).flatMap((one) => must(one).items);
      const services = await eventually(
        'load balancer addresses',
        async () => {
          const all = (await list<Service>('services')).filter(
            ({ metadata }) => metadata.ownerReferences === undefined,
          );
          assert.ok(
            all.every(({ spec, status }) => spec.type !== 'LoadBalancer' || status?.loadBalancer?.ingress),
          );
          return all;
        },
        WAIT_MS,
        500,
      );
      const pods = await list<Pod>('pods');
      // When a Service that is created last works on both nodes, the earlier changes have very likely arrived
      // too.
      await asker.run([
        service(`last-${round}`, {
          type: 'NodePort',
          selector: { app: 'shared' },
          ports: [{ port: 80 }],
        }),
      ]);
      const last = await asker.read<Service>(`/api/v1/namespaces/default/services/last-${round}`);
      const nodePort = must(last?.spec.ports?.[0]?.nodePort);
      for (const via of nodes) await works({ via, to: `http://${via}:${nodePort}` });

      const requests = new Map<string, PathRequest>();
      for (const read = snapshot(); requests.size < REQUESTS_PER_ROUND;) {
        const request = generate.request(pods, services);
        // Whether an ipBlock admits an outside client depends on an address that `why` is not told. Any other
        // unknown is a failure.
        if (
          request.from === undefined &&
          /Only some source addresses/.test(renderPath(await predict(read, request)))
        )
          count('not compared');
        else requests.set(JSON.stringify(request), request);
      }
      // Repeat a disagreement with more connections and more time, because the machine may be busy and
      // endpoints are chosen at random.
      let open = [...requests.values()];
      for (const [times, seconds] of [
        [4, 2],
        [24, 4],
        [48, 20],
      ] as const) {
        const read = snapshot();
        const groups = [...Map.groupBy(open, ({ from }) => JSON.stringify(from)).values()];
        open = [];
        await Promise.all(
          groups.map(async (group) => {
            const successes = await send(lab, group, times, seconds);
            for (const [i, request] of group.entries()) {
              const path = await predict(read, request);
              let real = { 0: 'problem', [times]: 'healthy' }[must(successes[i])] ?? 'partial';
              // If the node that picks the endpoint drops a SYN, TCP sends it again and may get another
              // endpoint.
              if (real === 'healthy' && path.isPartial && (await losesSyns(lab, request))) real = 'partial';
              if (real === (path.isPartial ? 'partial' : path.outcome))
                count(real === 'problem' ? must(path.cause) : real);
              else if (times < 48) open.push(request);
              else
                wrong.push(
                  `${JSON.stringify(request)}: ${successes[i]} of ${times} succeeded.\n${renderPath(path)}`,
                );
            }
          }),
        );
        count('repeated', open.length);
      }
      await Promise.all(namespaces.map(remove));
    }
    t.diagnostic(JSON.stringify(counts));
    assert.equal(wrong.length, 0, wrong.join('\n'));
    for (const kind of ['healthy', 'network-policy'])
      assert.ok(must(counts[kind]) > Number(REQUESTS) / 20, kind);
  });

  /** Returns a reader that reads each path only once. */
  function snapshot(): Read {
    const known = new Map<string, Promise<unknown>>();
    return <T>(path: string) =>
      known.set(path, known.get(path) ?? asker.read(path)).get(path) as Promise<T | undefined>;
  }
});
