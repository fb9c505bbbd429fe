import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { get } from 'node:http';
import { join } from 'node:path';
import { after, suite } from 'node:test';
import { eventually, ownNumber } from '@kubelab/component-base/testing';
import { checkHostNames, checkHostNamesOutsidePods } from '../support/host-server.ts';
import { installedKubectls, TestLab } from '../support/lab.ts';
import { checkLocalhostPorts } from '../support/localhost-ports.ts';
import { prerequisite, test } from '../support/story.ts';
import { findBusybox, TEST_IMAGE, writeTestImage } from '../support/test-image.ts';

/** Tests incoming traffic with real containers: load balancer addresses, Ingresses and NetworkPolicies. */
const kubectl = [...installedKubectls(['1.33', '1.32', '1.31', '1.30']).values()][0];
const busybox = findBusybox();

function unavailable(): string | false {
  if (process.getuid?.() !== 0) return 'needs root for network namespaces';
  if (kubectl === undefined) return 'no kubectl is installed';
  return busybox === undefined ? 'no static busybox is installed' : false;
}

const POLICY = `
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: only-friends}
spec:
  podSelector: {matchLabels: {app: web}}
  ingress: [{from: [{podSelector: {matchLabels: {friend: 'yes'}}}]}]
`;

suite('traffic into a cluster', { skip: unavailable(), timeout: 400_000 }, () => {
  const lab = new TestLab('network');
  lab.kubectlPath = kubectl ?? 'kubectl';
  after(() => lab.remove());

  const fetchFrom = (host: string, port: number, name = host) =>
    new Promise<string>((resolve, reject) => {
      get({ host, port, headers: { host: name }, timeout: 3000 }, (response) => {
        let text = '';
        response.on('data', (data) => (text += String(data)));
        response.on('end', () => resolve(`${response.statusCode} ${text.trim()}`));
      })
        .on('timeout', (): void => reject(new Error('no answer')))
        .on('error', reject);
    });
  const quietly = (ask: Promise<string>) => ask.catch(() => undefined);

  prerequisite('a LoadBalancer Service is reachable from the host', async () => {
    // Give this lab its own Service subnet. If several labs share one, the host can only reach the first lab.
    const config = join(lab.home, 'lab.yaml');
    await writeFile(config, `network: {serviceSubnet: 10.97.${await ownNumber()}.0/24}`);
    await lab.ok(
      ['up', '--config', config, '--driver', 'netns', '--nodes', '2', '--etcd', '1', '--apiservers', '1'],
      {
        timeoutMs: 240_000,
      },
    );
    const archive = join(lab.home, 'web.tar');
    await writeTestImage(archive, busybox ?? '');
    await lab.ok(['load', archive]);
    await lab.kubectlOk(['create', 'deployment', 'web', `--image=${TEST_IMAGE}`]);
    await lab.kubectlOk([
      'expose',
      'deployment',
      'web',
      '--port=80',
      '--target-port=8080',
      '--type=LoadBalancer',
    ]);
    await lab.kubectlOk(['rollout', 'status', 'deployment/web', '--timeout=90s']);
    const address = await eventually('the Service has an address', async () => {
      const service = await lab.json<{ status: { loadBalancer?: { ingress?: { ip: string }[] } } }>([
        'get',
        'service',
        'web',
      ]);
      return service.status.loadBalancer?.ingress?.[0]?.ip;
    });
    const answer = await eventually('it answers', () => quietly(fetchFrom(address, 80)));
    assert.equal(answer, '200 kubelab');
    const ways = await lab.ok(['open', 'svc/web']);
    assert.match(ways, new RegExp(`^http://${address} +LoadBalancer address$`, 'm'));
  });

  test('a pod reaches a server on the host by name', () =>
    checkHostNames((script) => lab.kubectlOk(['exec', 'deployment/web', '--', 'sh', '-c', script])));

  test('a node, an Ingress and a webhook reach it too', () =>
    checkHostNamesOutsidePods(
      (...words) => lab.kubectlOk(words),
      (script) => lab.ok(['shell', 'node-1', '--', 'sh', '-c', script]),
    ));

  test('node ports respond on localhost, and load balancer ports on request', (t) =>
    checkLocalhostPorts(t, lab));

  test('kubelab trace follows a Deployment update from the API request to the ready container and the packet rules', async () => {
    const probe = { name: 'web', readinessProbe: { periodSeconds: 1, httpGet: { path: '/', port: 8080 } } };
    const patch = { spec: { template: { spec: { containers: [probe] } } } };
    await lab.kubectlOk(['patch', 'deployment/web', '-p', JSON.stringify(patch)]);
    await lab.kubectlOk(['rollout', 'status', 'deployment/web', '--timeout=90s']);
    const steps = [
      /kubectl\S* \(kubernetes-admin\) updates deployment\/web/,
      /apiserver-1 takes the request through authorization, admission/,
      /etcd commits Raft index \d+ of term \d+/,
      /deployment controller receives it through its watch/,
      /deployment controller creates replicaset/,
      /replicaset controller creates pod/,
      /scheduler chooses node-\d/,
      /kubelet on node-\d creates the sandbox/,
      /fetches the image kubelab-test/,
      /starts the container web/,
      /probes the readiness of web/,
      /endpointslice controller updates endpointslice/,
      /kube-proxy on node-1 writes the packet rules of service\/web/,
      /kube-proxy on node-2 writes the packet rules of service\/web/,
      /stops the container web/,
      /kubelet on node-\d deletes pod/,
    ];
    const check = async () => {
      const tree = await lab.ok(['trace', 'deployment/web']);
      for (const step of steps) assert.match(tree, step);
      return true;
    };
    await eventually('the trace has every step', () => check().catch(() => false), 90_000, 1000).catch(check);
  });

  test('an Ingress is served on loopback under its host name', async () => {
    await lab.kubectlOk(['create', 'ingress', 'web', '--rule=shop.kubelab.localhost/*=web:80']);
    const state = JSON.parse(await readFile(join(lab.folder, 'lab.json'), 'utf8')) as {
      plan: { members: { name: string; published: { web?: number } }[] };
    };
    const port = state.plan.members.find(({ name }) => name === 'lb-1')?.published.web;
    assert.ok(port !== undefined);
    const answer = await eventually('the Ingress answers', async () => {
      const text = await quietly(fetchFrom('127.0.0.1', port, 'shop.kubelab.localhost'));
      return text?.startsWith('200') === true ? text : undefined;
    });
    assert.equal(answer, '200 kubelab');
    assert.match(await fetchFrom('127.0.0.1', port, 'other.kubelab.localhost'), /^404/);
  });

  test('a NetworkPolicy admits only the clients that it selects', async () => {
    for (const [name, label] of [
      ['friend', 'friend=yes'],
      ['stranger', 'friend=no'],
    ] as const) {
      await lab.kubectlOk([
        'run',
        name,
        `--image=${TEST_IMAGE}`,
        `--labels=${label}`,
        '--command',
        '--',
        'sleep',
        '600',
      ]);
    }
    await lab.kubectlOk(['wait', '--for=condition=Ready', 'pod/friend', 'pod/stranger', '--timeout=60s']);
    const { spec } = await lab.json<{ spec: { clusterIP: string } }>(['get', 'service', 'web']);
    // Use nc instead of wget. In a statically linked busybox, wget can crash in its DNS resolver when
    // `kubectl exec` runs it directly.
    const ask = `printf 'GET / HTTP/1.0\\r\\n\\r\\n' | nc -w 2 ${spec.clusterIP} 80`;
    const reaches = async (from: string) =>
      (await lab.kubectl(['exec', from, '--', 'sh', '-c', ask])).stdout.includes('kubelab');
    assert.ok(await reaches('stranger'));
    await lab.kubectlOk(['apply', '-f', '-'], { input: POLICY });
    await eventually('the other client is blocked', async () =>
      (await reaches('stranger')) ? undefined : true,
    );
    assert.ok(await reaches('friend'));
  });

  test('a ClusterIP and a node port are reachable from the host, even when the first node is dead', async () => {
    await lab.kubectlOk(['delete', 'networkpolicy', 'only-friends']);
    const { spec } = await lab.json<{ spec: { clusterIP: string } }>(['get', 'service', 'web']);
    const answers = () => quietly(fetchFrom(spec.clusterIP, 80));
    assert.equal(await eventually('the ClusterIP answers', answers), '200 kubelab');
    const url = (await lab.ok(['open', 'svc/web', '--url'])).trim();
    const onLocalhost = () => quietly(fetchFrom('localhost', Number(new URL(url).port)));
    assert.equal(await eventually('the node port answers', onLocalhost), '200 kubelab');
    await lab.ok(['kill', 'node-1']);
    // Replace the pod, so that the request cannot succeed through the dead node. That node's rules are still
    // in the kernel, and point to the old pod.
    await lab.kubectlOk(['rollout', 'restart', 'deployment/web']);
    await lab.kubectlOk(['rollout', 'status', 'deployment/web', '--timeout=90s']);
    assert.equal(await eventually('it answers through node-2', answers, 60_000), '200 kubelab');
    assert.equal(await eventually('so does the node port', onLocalhost, 60_000), '200 kubelab');
  });
});
