import assert from 'node:assert/strict';
import type { Pod } from '../support/objects.ts';
import { Cluster, soon } from './cluster.ts';
import type { Guest } from './guest.ts';
import { ARCHIVES } from './home-disk.ts';
import { step } from './steps.ts';

const UP =
  './kubelab up --driver netns --ip-family dual --nodes 2 --etcd 1 --apiservers 1 --timings kubernetes --wait 15m';

const SERVICE_IP = '10.96.0.80';
const SERVICE_IP6 = 'fd00:10:96::80';
const NODE_PORT = 30_080;

/**
 * Builds a pod for the given node that runs a web server on IPv4 and IPv6. The server responds with the pod's
 * name and the client's address.
 */
function pod(name: string, nodeName: string): object {
  const command = ['httpd', '-f', '-p', '8080', '-h', '/www'];
  const spec = { nodeName, containers: [{ name: 'main', image: ARCHIVES.web.name, command }] };
  return { apiVersion: 'v1', kind: 'Pod', metadata: { name, labels: { app: 'web', name } }, spec };
}

const SERVICE = {
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name: 'web' },
  spec: {
    type: 'LoadBalancer',
    ipFamilyPolicy: 'RequireDualStack',
    clusterIP: SERVICE_IP,
    clusterIPs: [SERVICE_IP, SERVICE_IP6],
    selector: { app: 'web' },
    ports: [{ port: 80, targetPort: 8080, nodePort: NODE_PORT }],
  },
};

/** The pod `a` may only connect to itself. */
const POLICY = {
  apiVersion: 'networking.k8s.io/v1',
  kind: 'NetworkPolicy',
  metadata: { name: 'mute' },
  spec: { podSelector: { matchLabels: { name: 'a' } }, policyTypes: ['Egress'] },
};

/**
 * Returns a shell command that makes four requests. Each output line contains the responding pod's name and
 * the client's address, or `nobody` if the request failed.
 */
const fourTimes = (get: string, host: string) =>
  `for i in 1 2 3 4; do timeout 5 ${get} "http://${host}/cgi-bin/who" 2>/dev/null || echo nobody; done`;

const linesOf = (text: string) =>
  text
    .replaceAll(/\[::ffff:([\d.]+)\]/g, '$1')
    .trim()
    .split('\n')
    .toSorted();
const namesOf = (answers: readonly string[]) => answers.map((answer) => answer.split(' ')[0]).join(' ');

/** Defines the tests for kube-proxy's `ipvs` mode, which the guest's kernel supports. */
export function ipvsPart(guest: Guest): void {
  const cluster = new Cluster(guest);
  let a: Pod;
  const fromPod = async (host: string) => linesOf(await cluster.exec(a, fourTimes('wget -qO-', host)));
  const fromMachine = async (host: string) => linesOf(await guest.ok('root', fourTimes('curl -fsS', host)));
  // Use `ip netns exec`, because under emulation it starts much faster than `kubelab shell`.
  const onNode = (line: string) =>
    guest.ok('root', `ip netns exec "$(ls /run/netns | grep node-1$)" sh -c '${line}'`);
  const listing = () => onNode('ipvsadm -L -n');
  const patch = (spec: object) =>
    cluster.kubectl(['patch', 'service/web', `--patch=${JSON.stringify({ spec })}`]);
  const field = (object: string, path: string) =>
    soon(`${object} has ${path}`, () => cluster.kubectl(['get', object, `-o=jsonpath={${path}}`]));
  const answer = (names: string, ask: () => Promise<string[]>) =>
    soon(`the answers come from ${names}`, async () => {
      const answers = await ask();
      assert.equal(namesOf(answers), names);
      return answers;
    });
  const balancerIp = () => field('service/web', '.status.loadBalancer.ingress[0].ip');

  step('a lab starts in ipvs mode, with a pod on each node', async () => {
    await guest.ok('root', `${UP} --proxy-mode ipvs`);
    await cluster.connect(await guest.ok('root', 'cat ~/.kubelab/lab/kubeconfig'));
    await guest.ok('root', `./kubelab load ${ARCHIVES.web.path}`);
    await cluster.create(pod('a', 'node-1'), pod('b', 'node-2'), SERVICE);
    [a] = (await cluster.readyPods(2, '--selector=app=web')) as [Pod, Pod];
  });

  step('each address of a Service is a virtual server with both pods', async () => {
    const places = [
      `${SERVICE_IP}:80`,
      `[${SERVICE_IP6}]:80`,
      `${a.status.hostIP}:${NODE_PORT}`,
      `${await balancerIp()}:80`,
    ];
    await soon('they are listed', async () => {
      const servers = (await listing()).split('\nTCP  ');
      return places.every(
        (place) =>
          servers.find((one) => one.startsWith(`${place} rr`))?.match(/:8080 +Masq +1 /g)?.length === 2,
      );
    });
    assert.match(await listing(), /^UDP +10\.96\.0\.10:53 rr/m);
    assert.ok((await onNode('ip address show kube-ipvs0')).includes(` ${SERVICE_IP}/32 `));
  });

  step(
    'a pod finds the Service by DNS, and takes turns between itself and the other node, in both families',
    async () => {
      const [, , ofOther] = await answer('a a b b', () => fromPod(SERVICE_IP));
      assert.equal(ofOther, `b ${a.status.podIP}`);
      assert.equal(namesOf(await fromPod('web')), 'a a b b');
      await answer('a a b b', () => fromPod(`[${SERVICE_IP6}]`));
    },
  );

  step(
    'the node port and the load balancer answer the machine, and the Service answers the node',
    async () => {
      await answer('a a b b', () => fromMachine(`${a.status.hostIP}:${NODE_PORT}`));
      await answer('a a b b', async () => fromMachine(await balancerIp()));
      for (const host of [SERVICE_IP, `[${SERVICE_IP6}]`])
        assert.equal(namesOf(linesOf(await onNode(fourTimes('curl -fsS', host)))), 'a a b b');
    },
  );

  step("the node's own servers are not reachable at a Service's address", async () => {
    const knock = (host = '') =>
      cluster.exec(a, `nc -w 3 ${host} 10250 </dev/null && echo open || echo shut`);
    assert.deepEqual([await knock(a.status.hostIP), await knock(SERVICE_IP)], ['open\n', 'shut\n']);
  });

  step('a NetworkPolicy applies to connections through a Service', async () => {
    await cluster.create(POLICY);
    await answer('a a nobody nobody', () => fromPod(SERVICE_IP));
    await cluster.kubectl(['delete', 'networkpolicy/mute']);
    await answer('a a b b', () => fromPod(SERVICE_IP));
  });

  step(
    "externalTrafficPolicy Local keeps the client's address, and source ranges keep clients out",
    async () => {
      await patch({ externalTrafficPolicy: 'Local' });
      const [first] = await answer('a a a a', () => fromMachine(`${a.status.hostIP}:${NODE_PORT}`));
      assert.match(first ?? '', /^a 10\.89\.\d+\.1$/);
      const balancer = await balancerIp();
      await patch({ loadBalancerSourceRanges: ['192.0.2.0/24'] });
      await answer('nobody nobody nobody nobody', () => fromMachine(balancer));
      assert.equal(namesOf(await fromMachine(balancer)), 'nobody nobody nobody nobody');
    },
  );

  step('with session affinity a client stays with one pod', async () => {
    await patch({ sessionAffinity: 'ClientIP' });
    await soon('it is listed', async () =>
      (await listing()).includes(`${SERVICE_IP}:80 rr persistent 10800`),
    );
    assert.match(namesOf(await fromPod(SERVICE_IP)), /^(a a a a|b b b b)$/);
  });

  step('a removed Service leaves neither virtual servers nor addresses', async () => {
    await cluster.kubectl(['delete', 'service/web']);
    const traces = new RegExp(`${SERVICE_IP}|${SERVICE_IP6}|:${NODE_PORT}|:8080`);
    await soon(
      'they are gone',
      async () => !traces.test(await onNode('ipvsadm -L -n; ip address show kube-ipvs0')),
    );
    assert.equal(namesOf(await fromPod(SERVICE_IP)), 'nobody nobody nobody nobody');
  });

  step('the lab is removed', async () => void (await guest.ok('root', './kubelab down')));
}
