/**
 * Tests what a CNI plugin with its own policies needs from a lab. The reference plugin `ptp` stands in for
 * such a plugin.
 */
import assert from 'node:assert/strict';
import { existsSync, readFileSync, readlinkSync } from 'node:fs';
import { join } from 'node:path';
import { after, suite, test } from 'node:test';
import { getCondition, isPodTerminal, lacksCniPlugin, type Node, type Pod } from '@kubelab/api';
import { eventually } from '@kubelab/component-base/testing';
import { TestLab } from '../support/lab.ts';
import { expectWarnings, FAILING_PODS } from '../support/logged-errors.ts';
import { findBusybox, TEST_IMAGE, writeTestImage } from '../support/test-image.ts';

// Pods cannot start without a CNI plugin, and one fails its probe on purpose.
expectWarnings(FAILING_PODS);

const busybox = findBusybox();
const WAIT_MS = 120_000;

const APPLICATION = `
apiVersion: v1
kind: Pod
metadata: {name: web, labels: {app: web}}
spec:
  containers:
    - name: web
      image: ${TEST_IMAGE}
      imagePullPolicy: Never
      ports: [{containerPort: 8080, hostPort: 8081}]
      readinessProbe: {httpGet: {port: 8080, path: /cgi-bin/who}, periodSeconds: 1, timeoutSeconds: 2, failureThreshold: 2}
---
apiVersion: v1
kind: Pod
metadata: {name: client}
spec:
  restartPolicy: Never
  containers: [{name: client, image: ${TEST_IMAGE}, imagePullPolicy: Never}]
`;

const DENY = `
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: deny}
spec: {podSelector: {matchLabels: {app: web}}}
`;

function unavailable(): string | false {
  if (process.getuid?.() !== 0) return 'nodes in namespaces need root';
  if (!existsSync('/usr/lib/cni/ptp')) return 'containernetworking-plugins is not installed';
  return busybox === undefined ? 'no static busybox is installed' : false;
}

suite('a lab with a CNI plugin that may enforce policies', { skip: unavailable(), timeout: 900_000 }, () => {
  const lab = new TestLab('cni-policies');
  after(() => lab.remove());
  const onNode = async (script: string) =>
    (await lab.ok(['shell', 'node-1', '--', 'sh', '-ec', script])).trim();
  const node = () => lab.json<Node>(['get', 'node', 'node-1']);
  const nodeIp = async () => (await node()).status?.addresses?.[0]?.address ?? '';
  const webIp = async () => (await lab.json<Pod>(['get', 'pod', 'web'])).status?.podIP ?? '';
  const until = (what: string, check: () => Promise<boolean>) => eventually(what, check, WAIT_MS, 500);
  const shows = (words: readonly string[], wanted: RegExp) =>
    until(`${words.join(' ')} shows ${wanted}`, async () => wanted.test((await lab.kubelab(words)).stdout));
  const clientReachesWeb = async () => {
    const script = `timeout 3 wget -qO- http://${await webIp()}:8080/cgi-bin/who || echo dropped`;
    return (await lab.kubectlOk(['exec', 'client', '--', 'sh', '-c', script])).startsWith('web ');
  };
  const hostPortWorks = () =>
    until('the host port works', async () => {
      const url = `http://${await nodeIp()}:8081/cgi-bin/who`;
      return (await (await fetch(url, { signal: AbortSignal.timeout(2000) })).text()).startsWith('web ');
    });

  /** Installs a copy of `ptp` under the name `type`. */
  async function install(type: string): Promise<void> {
    const ipam = { type: 'host-local', subnet: (await node()).spec.podCIDR, routes: [{ dst: '0.0.0.0/0' }] };
    const plugins = [
      { type, ipam },
      { type: 'portmap', capabilities: { portMappings: true } },
    ];
    const config = JSON.stringify({ cniVersion: '0.4.0', name: 'test', plugins });
    await onNode(
      `cp /opt/cni/bin/ptp /opt/cni/bin/${type}; echo '${config}' >/etc/cni/net.d/10-test.conflist`,
    );
  }

  test('a node has its own sysfs, machine ID and cgroup namespace', async () => {
    const size = ['--etcd', '1', '--apiservers', '1', '--nodes', '1', '--timings', 'kubernetes'];
    await lab.ok(['up', '--driver', 'netns', '--yes', '--cni', 'none', ...size], { timeoutMs: 240_000 });
    assert.equal(
      await onNode('cat /sys/class/net/eth0/ifindex'),
      await onNode('ip -o link show eth0 | cut -d: -f1'),
    );
    assert.doesNotMatch(await onNode('ls /sys/class/net'), /kubelab/);
    assert.notEqual(await onNode('readlink /proc/1/ns/cgroup'), readlinkSync('/proc/self/ns/cgroup'));
    const machineId = await onNode('cat /etc/machine-id');
    assert.match(machineId, /^[0-9a-f]{32}$/);
    assert.ok(!existsSync('/etc/machine-id') || !readFileSync('/etc/machine-id', 'utf8').includes(machineId));
    // Only the root of the host's hierarchy lacks the file `cgroup.type`.
    const mount = 'mount -t cgroup2 none /run/lock && ls /run/lock';
    assert.match(
      await onNode(`nsenter --cgroup=/proc/1/ns/cgroup unshare --mount sh -c '${mount}'`),
      /^cgroup\.type$/m,
    );
  });

  test('kubelab enforces policies for a plugin that does not, and says so', async () => {
    const archive = join(lab.home, 'web.tar');
    await writeTestImage(archive, busybox ?? '');
    await lab.ok(['load', archive]);
    await install('flannel');
    await lab.kubectlOk(['apply', '-f', '-'], { input: APPLICATION });
    await lab.kubectlOk(['wait', '--for=condition=Ready', 'pods', '--all', '--timeout=90s']);
    await shows(['status'], /node-1 +Ready .*CNI plugin flannel; kubelab enforces NetworkPolicies/);
    assert.equal(await clientReachesWeb(), true);
    await lab.kubectlOk(['apply', '-f', '-'], { input: DENY });
    await until('the policy is enforced', async () => !(await clientReachesWeb()));
    await shows(
      ['why', 'pod/client', '--to', `${await webIp()}:8080`],
      /\? Ingress .*deny does not allow client .*\n {2}\? Network .*cannot see .* flannel\.\n {2}✔ Socket/,
    );
  });

  test("POLICY-4 a node reaches its own isolated pod from the node's address, as probes do without a bridge", async () => {
    const [own, web] = [await nodeIp(), await webIp()];
    await onNode(`ip route replace ${web} $(ip route show ${web} | grep -o 'dev [^ ]*') src ${own}`);
    assert.equal(await onNode(`timeout 5 ${busybox} wget -qO- http://${web}:8080/cgi-bin/who`), `web ${own}`);
  });

  test('POLICY-5 kubelab removes its rules for a plugin that enforces policies, unless the user asks for them', async () => {
    await install('calico');
    await shows(['status'], /node-1 +Ready .*CNI plugin calico; Calico enforces NetworkPolicies/);
    await until('the rules are removed', clientReachesWeb);
    await lab.kubectlOk(['annotate', 'nodes', '--all', 'kubelab.dev/policy-enforcer=kubelab']);
    await until('the rules are back', async () => !(await clientReachesWeb()));
    await lab.kubectlOk(['annotate', 'nodes', '--all', 'kubelab.dev/policy-enforcer-']);
    await until('the rules are removed again', clientReachesWeb);
  });

  test('kubelab why points to the plugin if a probe gets no response', async () => {
    const chain = `add chain ip plugin out { type filter hook output priority 0; }; add rule ip plugin out ip daddr ${await webIp()} drop`;
    await onNode(`nft 'add table ip plugin; ${chain}'`);
    await shows(['why', 'pod/web'], /CNI plugin \(Calico\) may have dropped/);
    assert.doesNotMatch((await lab.kubelab(['why', 'pod/web'])).stdout, /Check the probe's port/);
    await onNode('nft flush chain ip plugin out');
  });

  test('after stop and start, the plugin has released the addresses and host ports of all old sandboxes', async () => {
    await hostPortWorks();
    await lab.ok(['stop']);
    await lab.ok(['start'], { timeoutMs: 240_000 });
    await hostPortWorks();
    await until('only running pods have an address', async () => {
      const { items } = await lab.json<{ items: Pod[] }>(['get', 'pods', '--all-namespaces']);
      const running = items.filter((pod) => pod.spec.hostNetwork !== true && !isPodTerminal(pod));
      const used = running.flatMap(({ status }) => status?.podIP ?? []).toSorted();
      const reserved = (await onNode("ls /var/lib/cni/networks/test | grep '^10'")).split('\n');
      assert.deepEqual(reserved.toSorted(), used);
      return !running.some(({ metadata }) => metadata.name === 'client');
    });
  });

  test('a reset to a save with the same plugin leaves the node running', async () => {
    await lab.ok(['save', 'installed']);
    await onNode('echo rotated >/run/same-boot');
    await lab.ok(['reset', 'installed', '--no-undo']);
    assert.equal(await onNode('cat /run/same-boot'), 'rotated');
  });

  test("a reset to the initial state leaves a NotReady node without the plugin's files, links and rules", async () => {
    await onNode('ip link add plugin0 type bridge; mkdir -p /var/lib/calico');
    const patch = JSON.stringify({
      status: { conditions: [{ type: 'NetworkUnavailable', status: 'True' }] },
    });
    await lab.kubectlOk(['patch', 'node', 'node-1', '--subresource=status', '--patch', patch]);
    await lab.ok(['reset'], { timeoutMs: 240_000 });
    const conditions = (await node()).status?.conditions;
    assert.ok(lacksCniPlugin(conditions));
    assert.equal(getCondition(conditions, 'NetworkUnavailable'), undefined);
    assert.equal(await onNode('find /etc/cni/net.d /var/lib/cni -mindepth 1'), '');
    const rest = await onNode('ls /opt/cni/bin /var/lib; ip link; nft list ruleset');
    assert.doesNotMatch(rest, /calico|flannel|plugin|CNI-/);
    assert.match(rest, /^ptp$/m);
    assert.equal(await onNode('ctr --namespace k8s.io containers list --quiet'), '');
  });

  test('undoing that reset brings back the plugin and its pods', async () => {
    await lab.ok(['reset', 'before-reset'], { timeoutMs: 240_000 });
    await hostPortWorks();
    await shows(['status'], /node-1 +Ready .*CNI plugin calico/);
  });
});
