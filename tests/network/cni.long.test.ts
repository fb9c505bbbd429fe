// needs: engine
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { getCondition, type Node, type Pod } from '@kubelab/api';
import { eventually } from '@kubelab/component-base/testing';
import { writeDebianImage } from '../support/debian-image.ts';
import { reserveEngine, startEngine } from '../support/engine.ts';
import { TestLab } from '../support/lab.ts';
import { expectWarnings, FAILING_PODS } from '../support/logged-errors.ts';
import { findBusybox, TEST_IMAGE, writeTestImage } from '../support/test-image.ts';

// Pods cannot start until a CNI plugin is installed.
expectWarnings(FAILING_PODS);

const busybox = findBusybox();
const PLUGIN_IMAGE = 'kubelab-test/cni:1';
const WAIT_MS = 90_000;

/**
 * Works like kindnet. `NETWORKS` has one `name,podCIDR,address` entry for each node. Without the
 * masquerading, the API server would answer pods through the host's route to the pod network, which may lead
 * to another lab. It uses iptables, because nft 1.0 crashes when it reads the sets that the node's newer nft
 * has written.
 */
const INSTALL = `#!/bin/busybox sh
set -e
for plugin in ptp host-local portmap; do
  busybox cp /usr/lib/cni/$plugin /opt/cni/bin/.new && busybox mv /opt/cni/bin/.new /opt/cni/bin/$plugin
done
for node in $NETWORKS; do
  set -- $(echo $node | busybox tr , ' ')
  if [ $1 = $NODE ]; then own=$2; else busybox ip route replace $2 via $3; fi
done
iptables-nft -t nat -A POSTROUTING -s 10.244.0.0/16 ! -d 10.244.0.0/16 -j MASQUERADE
busybox cat > /etc/cni/net.d/new <<END
{"cniVersion": "0.4.0", "name": "test", "plugins": [
  {"type": "ptp", "ipam": {"type": "host-local", "subnet": "$own", "routes": [{"dst": "0.0.0.0/0"}]}},
  {"type": "portmap", "capabilities": {"portMappings": true}}]}
END
busybox mv /etc/cni/net.d/new /etc/cni/net.d/10-test.conflist
trap 'exit 0' TERM
busybox sleep 3600 & wait
`;

const daemonSet = (networks: string) => `
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: cni, namespace: kube-system}
spec:
  selector: {matchLabels: {app: cni}}
  template:
    metadata: {labels: {app: cni}}
    spec:
      hostNetwork: true
      tolerations: [{operator: Exists}]
      containers:
        - name: install
          image: ${PLUGIN_IMAGE}
          imagePullPolicy: Never
          securityContext: {capabilities: {add: [NET_ADMIN]}}
          env:
            - {name: NETWORKS, value: "${networks}"}
            - {name: NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
          volumeMounts: [{name: bin, mountPath: /opt/cni/bin}, {name: config, mountPath: /etc/cni/net.d}]
      volumes:
        - {name: bin, hostPath: {path: /opt/cni/bin, type: Directory}}
        - {name: config, hostPath: {path: /etc/cni/net.d, type: Directory}}
`;

/** The pod `web-1` is assigned to its node directly, while `web-2` has to be scheduled. */
const APPLICATION = `
apiVersion: v1
kind: Pod
metadata: {name: web-1}
spec:
  nodeName: node-1
  containers: [{name: web, image: ${TEST_IMAGE}, imagePullPolicy: Never}]
---
apiVersion: v1
kind: Pod
metadata: {name: web-2, labels: {app: web}}
spec:
  nodeSelector: {kubernetes.io/hostname: node-2}
  containers:
    - {name: web, image: ${TEST_IMAGE}, imagePullPolicy: Never, ports: [{containerPort: 8080, hostPort: 8081}]}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {selector: {app: web}, ports: [{port: 80, targetPort: 8080}]}
`;

/** Allows pods to reach nothing but the pods in `kube-system` that have this `k8s-app` label, on port 53. */
const dnsPolicy = (app: string) => `
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: dns}
spec:
  podSelector: {}
  policyTypes: [Egress]
  egress:
    - ports: [{port: 53, protocol: UDP}]
      to:
        - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: kube-system}}
          podSelector: {matchLabels: {k8s-app: ${app}}}
`;

function unavailable(): string | false {
  if (process.getuid?.() !== 0) return 'nodes in namespaces need root';
  if (!existsSync('/usr/bin/apt-get')) return "the plugins come from Debian's package";
  return busybox === undefined ? 'no static busybox is installed' : false;
}

for (const driver of ['netns', 'docker']) {
  const skip = unavailable() || (driver === 'docker' && (await reserveEngine()));
  suite(`a ${driver} lab with the user's CNI plugin`, { skip, timeout: 900_000 }, () =>
    testOwnPlugin(driver),
  );
}

function testOwnPlugin(driver: string): void {
  const lab = new TestLab(`cni-${driver}`);
  let stopEngine = () => Promise.resolve();
  before(async () => void (driver === 'docker' && (stopEngine = await startEngine())));
  after(async () => {
    await lab.remove();
    await stopEngine();
  });
  const apply = (input: string) => lab.kubectlOk(['apply', '-f', '-'], { input });
  const nodes = async () => (await lab.json<{ items: Node[] }>(['get', 'nodes'])).items;
  const addressOf = (node: Node | undefined) => node?.status?.addresses?.[0]?.address;
  const podIp = async (name: string) => (await lab.json<Pod>(['get', 'pod', name])).status?.podIP;
  const dnsPods = async () =>
    (await lab.json<{ items: Pod[] }>(['get', 'pods', '-n', 'kube-system', '-l', 'k8s-app=kube-dns'])).items;
  const fromWeb1 = (address: string) =>
    lab.kubectlOk(['exec', 'web-1', '--', 'wget', '-qO-', `http://${address}/cgi-bin/who`], {
      timeoutMs: 5000,
    });

  async function installPlugin(): Promise<void> {
    const all = await nodes();
    const networks = all.map((node) => `${node.metadata.name},${node.spec.podCIDR},${addressOf(node)}`);
    await apply(daemonSet(networks.join(' ')));
  }

  async function assertConnected(): Promise<void> {
    const check = async () => {
      const answer = `web-2 ${await podIp('web-1')}\n`;
      assert.equal(await fromWeb1(`${await podIp('web-2')}:8080`), answer);
      assert.equal(await fromWeb1('web'), answer);
      return true;
    };
    await eventually('the pods reach each other', check, WAIT_MS, 500);
  }

  test('up --cni none succeeds with NotReady nodes, and explains the next step', async () => {
    const size = ['--etcd', '1', '--apiservers', '1', '--nodes', '2', '--timings', 'light'];
    const said = await lab.ok(['up', '--driver', driver, '--yes', '--cni', 'none', ...size], {
      timeoutMs: 600_000,
    });
    assert.match(said, /No CNI plugin is installed on node-1.*node-2/);
    for (const { status } of await nodes()) {
      const ready = getCondition(status?.conditions, 'Ready');
      assert.equal(ready?.status, 'False');
      assert.equal(
        ready.message,
        'container runtime network not ready: NetworkReady=false reason:NetworkPluginNotReady message:Network plugin returns error: cni plugin not initialized',
      );
      assert.equal(getCondition(status?.conditions, 'NetworkUnavailable'), undefined);
    }
    assert.doesNotMatch(await lab.ok(['shell', 'node-1', '--', 'ip', 'route']), /10\.244\./);
    assert.match(await lab.ok(['status']), /node-1 +NotReady .*no CNI plugin is installed/);
    assert.match((await lab.kubelab(['why', 'node/node-1'])).stdout, /it has no CNI plugin/);
  });

  test("DNS is Pending without a plugin, and kubeadm-config gives the plugin the nodes' pod network", async () => {
    assert.deepEqual(
      (await dnsPods()).map(({ status }) => status?.phase),
      ['Pending', 'Pending'],
    );
    const config = await lab.kubectlOk([
      'get',
      'configmap',
      'kubeadm-config',
      '-n',
      'kube-system',
      '-o',
      'yaml',
    ]);
    assert.match(config, /^ +podSubnet: 10\.244\.0\.0\/16$/m);
    for (const { spec } of await nodes()) assert.match(spec.podCIDR ?? '', /^10\.244\./);
  });

  test('reset restarts a killed node even if no CNI plugin is installed yet', async () => {
    await lab.ok(['kill', 'node-2']);
    await lab.ok(['reset']);
    assert.match(await lab.ok(['status']), /node-2 +running/);
  });

  test('without a CNI plugin, pods report NetworkNotReady, and kubelab why suggests installing one', async () => {
    const [web, plugin] = [join(lab.home, 'web.tar'), join(lab.home, 'cni.tar')];
    await writeTestImage(web, busybox ?? '');
    await writeDebianImage(plugin, {
      name: PLUGIN_IMAGE,
      packages: ['containernetworking-plugins', 'busybox-static', 'iptables'],
      files: { 'install.sh': INSTALL },
      command: ['/install.sh'],
    });
    for (const archive of [web, plugin]) await lab.ok(['load', archive]);
    await apply(APPLICATION);
    const check = async () => {
      assert.match(
        await lab.kubectlOk(['get', 'events']),
        /NetworkNotReady +pod\/web-1 +network is not ready/,
      );
      assert.match((await lab.kubelab(['why', 'pod/web-2'])).stdout, /Install a CNI plugin/);
      return true;
    };
    await eventually('both pods report what they are waiting for', check, WAIT_MS, 500);
  });

  test('once a CNI plugin is installed, pods reach each other, a Service and a host port', async () => {
    const all = await nodes();
    await installPlugin();
    await lab.kubectlOk(['wait', '--for=condition=Ready', 'nodes', '--all', '--timeout=90s']);
    await assertConnected();
    assert.match(await fromWeb1(`${addressOf(all[1])}:8081`), /^web-2 /);
    assert.match(await fromWeb1('127.0.0.1:8080'), /^web-1 /);
  });

  test('DNS answers from the addresses of pods that the usual egress rule selects', async () => {
    await lab.kubectlOk(['rollout', 'status', 'deployment/coredns', '-n', 'kube-system', '--timeout=90s']);
    const addresses = (await dnsPods()).map(({ status }) => status?.podIP ?? '');
    assert.match(addresses.join(), /^10\.244\.[\d.]+,10\.244\.[\d.]+$/);
    const slices = [
      'get',
      'endpointslices',
      '-n',
      'kube-system',
      '-l',
      'kubernetes.io/service-name=kube-dns',
    ];
    const endpoints = await lab.kubectlOk([...slices, '-o', 'jsonpath={..addresses[0]}']);
    assert.deepEqual(endpoints.trim().split(' ').toSorted(), addresses.toSorted());
    const lookUp = [
      'exec',
      'web-1',
      '--',
      'timeout',
      '3',
      'nslookup',
      '-type=a',
      'web.default.svc.cluster.local',
    ];
    for (const [app, isAnswered] of [
      ['other', false],
      ['kube-dns', true],
    ] as const) {
      await apply(dnsPolicy(app));
      await eventually(
        `DNS with a rule for ${app}`,
        async () => ((await lab.kubectl(lookUp)).code === 0) === isAnswered,
        WAIT_MS,
        500,
      );
    }
    await lab.kubectlOk(['delete', 'networkpolicy', 'dns']);
  });

  test("pod networking still works with the user's CNI plugin after kubelab stop and start", async () => {
    await lab.ok(['stop']);
    assert.doesNotMatch(await lab.ok(['start'], { timeoutMs: 240_000 }), /No CNI plugin/);
    // Containers can get new addresses when they start. Unlike a real plugin, this one does not watch the
    // Nodes.
    if (driver === 'docker') await installPlugin();
    await assertConnected();
  });
}

/** Like the installers of Istio and Linkerd, this copies a program and edits the network file. */
const CHAIN = `set -e
cp /host/plugins/tuning /host/bin/tuning
sed -i 's/]}$/,{"type":"tuning","mtu":1300}]}/' /host/net.d/*.conflist`;

const CHAIN_INSTALLER = `
apiVersion: v1
kind: Pod
metadata: {name: installer}
spec:
  hostNetwork: true
  containers:
    - name: install
      image: ${TEST_IMAGE}
      imagePullPolicy: Never
      command: [sleep, "3600"]
      volumeMounts:
        - {name: plugins, mountPath: /host/plugins}
        - {name: bin, mountPath: /host/bin}
        - {name: config, mountPath: /host/net.d}
        - {name: netns, mountPath: /host/netns, mountPropagation: HostToContainer}
        - {name: logs, mountPath: /var/log}
  volumes:
    - {name: plugins, hostPath: {path: /usr/lib/cni}}
    - {name: bin, hostPath: {path: /opt/cni/bin, type: Directory}}
    - {name: config, hostPath: {path: /etc/cni/net.d, type: Directory}}
    - {name: netns, hostPath: {path: /var/run/netns, type: DirectoryOrCreate}}
    - {name: logs, hostPath: {path: /var/log}}
`;

suite("a plugin that is chained to kubelab's", {
  skip: unavailable() || (!existsSync('/usr/lib/cni/tuning') && 'needs containernetworking-plugins'),
  timeout: 600_000,
}, () => {
  const lab = new TestLab('chain');
  after(() => lab.remove());
  const inPod = (pod: string, script: string) => lab.kubectlOk(['exec', pod, '--', 'sh', '-c', script]);
  const waitFor = (pod: string) =>
    lab.kubectlOk(['wait', '--for=condition=Ready', `pod/${pod}`, '--timeout=90s']);

  async function mtuOfNewPod(name: string): Promise<string> {
    await lab.kubectlOk(['run', name, `--image=${TEST_IMAGE}`, '--image-pull-policy=Never']);
    await waitFor(name);
    return (await inPod(name, 'cat /sys/class/net/eth0/mtu')).trim();
  }

  test('a pod chains a plugin, which configures new pods', async () => {
    const hostHas = () =>
      ['/etc/cni/net.d/10-kubelab.conflist', '/opt/cni/bin/kubelab-bridge'].some(existsSync);
    const size = ['--etcd', '1', '--apiservers', '1', '--nodes', '1', '--timings', 'light'];
    await lab.ok(['up', '--driver', 'netns', '--yes', '--runtime', 'containerd', ...size], {
      timeoutMs: 240_000,
    });
    await writeTestImage(join(lab.home, 'web.tar'), busybox ?? '');
    await lab.ok(['load', join(lab.home, 'web.tar')]);

    await lab.kubectlOk(['apply', '-f', '-'], { input: CHAIN_INSTALLER });
    await waitFor('installer');
    await inPod('installer', CHAIN);

    assert.equal(await mtuOfNewPod('first'), '1300');
    assert.equal(hostHas(), false);
  });

  test("a chained plugin's agent sees the network namespaces of later pods in /var/run/netns", async () => {
    assert.match(await inPod('installer', 'cat /proc/mounts'), /^nsfs \/host\/netns\/cni-/m);
  });

  test('the mirror pods of kube-proxy and DNS have their logs in /var/log/containers', async () => {
    for (const name of ['dns', 'kube-proxy']) {
      const file = await inPod(
        'installer',
        `cat /var/log/containers/${name}-node-1_kube-system_${name}-*.log`,
      );
      assert.match(file, new RegExp(`^\\S+Z stderr F \\{.*"component":"${name}"`));
    }
  });

  test('the chained plugin still configures new pods after the node is killed and started', async () => {
    await lab.ok(['shell', 'node-1', '--', 'sh', '-c', 'echo outdated >/opt/cni/bin/kubelab-bridge']);
    await lab.ok(['kill', 'node-1']);
    await lab.ok(['start', 'node-1'], { timeoutMs: 240_000 });

    assert.equal(await mtuOfNewPod('second'), '1300');
  });
});
