import assert from 'node:assert/strict';
import type { Node, Pod } from '../support/objects.ts';
import { type Cluster, isTrue, soon } from './cluster.ts';
import type { Guest, Login } from './guest.ts';
import { ARCHIVES } from './home-disk.ts';
import { step } from './steps.ts';
import { DISK_IMAGE, DISK_USER, greedyPod, KEEPER, LATE, WEB, WEB_HOST } from './workloads.ts';

/**
 * The settings and commands that differ between the ways of running a lab. The commands run in the guest's
 * shell.
 */
export interface GuestLab {
  readonly guest: Guest;
  readonly cluster: Cluster;
  readonly login: Login;
  readonly nodes: number;
  readonly nodeMemoryMi: number;
  readonly up: string;
  readonly printKubeconfig: string;
  /** Brings the lab back after a boot. */
  readonly start: string;
  readonly down: string;
}

/** The kubelet checks memory usage every ten seconds. */
const THREE_MEASUREMENTS = 'sleep 30';

export async function onlyPod({ cluster }: GuestLab, app: string, ...more: readonly string[]): Promise<Pod> {
  const [pod] = await cluster.readyPods(1, `--selector=app=${app}`, ...more);
  assert.ok(pod);
  return pod;
}

async function connect({ guest, cluster, login, printKubeconfig, nodes }: GuestLab): Promise<void> {
  await cluster.connect(await soon('there is a kubeconfig', () => guest.ok(login, printKubeconfig)));
  await cluster.readyNodes(nodes);
}

/**
 * Checks that the web server is reachable from a pod by its Service name, and from the guest through its
 * Ingress.
 */
export async function webAnswers(lab: GuestLab): Promise<void> {
  const isWeb = async (answer: string) => answer.startsWith(`${(await onlyPod(lab, 'web')).metadata.name} `);
  await soon('the Service answers', async () =>
    isWeb(
      await lab.cluster.exec(await onlyPod(lab, 'keeper'), 'timeout 20 wget -qO- http://web/cgi-bin/who'),
    ),
  );
  await soon('the Ingress answers', async () =>
    isWeb(await lab.guest.ok(lab.login, `curl -fsS --max-time 20 http://${WEB_HOST}:6080/cgi-bin/who`)),
  );
}

/** Returns the memory usage in MiB from each row of `kubectl top`. */
async function topMi({ cluster }: GuestLab, ...words: readonly string[]): Promise<number[]> {
  const table = await soon('top shows the usage', () => cluster.kubectl(['top', ...words, '--no-headers']));
  return [...table.matchAll(/ (\d+)Mi\b/g)].map(([, mi]) => Number(mi));
}

export function checkUp(lab: GuestLab): void {
  const { guest, login } = lab;
  step('the lab comes up', async () => {
    assert.equal(await guest.ok(login, 'stat --file-system --format=%T /sys/fs/cgroup'), 'cgroup2fs\n');
    await guest.ok(login, lab.up);
    await connect(lab);
  });
}

export function checkOomKill({ cluster }: GuestLab): void {
  step(
    'a process that exceeds the memory limit kills its whole container, although the machine has swap',
    async () => {
      await cluster.create(greedyPod('greedy-at-once', 0), greedyPod('greedy-later', 10));
      const path = "{.status.containerStatuses[0].state.terminated['reason','exitCode']}";
      for (const pod of ['pod/greedy-at-once', 'pod/greedy-later']) {
        const end = await soon(`${pod} exits`, () => cluster.kubectl(['get', pod, `-o=jsonpath=${path}`]));
        assert.equal(`${pod}: ${end}`, `${pod}: OOMKilled 137`);
      }
    },
  );
}

/**
 * Expanding a mounted file system needs `CAP_SYS_RESOURCE`, which many sandboxes lack, so it is tested here.
 */
export function checkExpansion(lab: GuestLab): void {
  const { guest, cluster, login } = lab;
  const resize = (size: string) =>
    guest.ok(login, `./kubelab shell node-1 -- truncate --size=${size} ${DISK_IMAGE}`);
  const sizeMi = async () =>
    Number(await cluster.exec(await onlyPod(lab, 'disk'), "df -Pm /data | awk 'END {print $2}'"));

  step('the file system of a local volume is expanded while a pod uses it', async () => {
    await resize('32M');
    await cluster.create(...DISK_USER);
    assert.ok((await sizeMi()) <= 32);
    await resize('64M');
    await cluster.kubectl(['patch', 'pv/disk', '--patch={"spec":{"capacity":{"storage":"64Mi"}}}']);
    await soon('the file system has grown', async () => (await sizeMi()) > 48);
    await cluster.kubectl(['delete', 'deployment/disk', 'pvc/disk', 'pv/disk']);
  });
}

export function checkPods(lab: GuestLab): void {
  const { guest, cluster, login } = lab;
  checkUp(lab);

  step('pods of a loaded image run, and are reached from another node and from the machine', async () => {
    await guest.ok(login, `./kubelab load ${ARCHIVES.web.path}`);
    await cluster.create(...WEB, ...KEEPER);
    assert.equal((await onlyPod(lab, 'web')).spec.nodeName, 'node-2');
    await webAnswers(lab);
  });

  step("a container's cgroup has its limits", async () => {
    const limits = await cluster.exec(await onlyPod(lab, 'web'), 'cd /sys/fs/cgroup; cat memory.max cpu.max');
    assert.equal(limits, `${64 * 2 ** 20}\n50000 100000\n`);
  });

  checkOomKill(lab);

  step("top shows a pod's own memory", async () => {
    const [mi = Number.NaN] = await topMi(lab, 'pod', (await onlyPod(lab, 'web')).metadata.name);
    assert.ok(mi < 16, `${mi} MiB`);
  });

  step('memory used by another program does not count against the nodes, so nothing is evicted', async () => {
    const before = await onlyPod(lab, 'keeper');
    const size = `${lab.nodeMemoryMi}M`;
    await guest.ok(
      'root',
      `mount -t tmpfs -o size=${size} other /mnt && fallocate --length ${size} /mnt/taken`,
    );
    await guest.ok('root', THREE_MEASUREMENTS);
    const usedMi = await topMi(lab, 'nodes');
    const nodes = await cluster.list<Node>('nodes');
    await guest.ok('root', 'umount /mnt');
    assert.equal(usedMi.length, lab.nodes);
    for (const mi of usedMi) assert.ok(mi > 50 && mi < lab.nodeMemoryMi / 2, `a node uses ${mi} MiB`);
    assert.equal(nodes.filter((node) => isTrue('MemoryPressure', node)).length, 0);
    assert.equal((await onlyPod(lab, 'keeper')).metadata.uid, before.metadata.uid);
  });
}

/**
 * Tests that the lab survives a firewall and a power failure. The firewall stays enabled, so the restart also
 * tests starting a lab behind it.
 */
export function checkFirewallAndPlug(lab: GuestLab): void {
  const { guest, cluster, login } = lab;

  step('the lab keeps working when ufw is enabled', async () => {
    await guest.ok('root', 'ufw allow 22/tcp && ufw --force enable');
    await webAnswers(lab);
  });

  step('after a power failure, the lab starts with its objects, files and images', async () => {
    // Flush the guest's earlier writes to disk. Later writes survive the power failure only if the lab syncs
    // them itself.
    await guest.ok('root', 'sync');
    const keeper = await onlyPod(lab, 'keeper');
    await cluster.exec(keeper, 'echo kept | dd of=/data/file conv=fsync');
    await guest.ok(login, `./kubelab load ${ARCHIVES.late.path}`);
    await cluster.kubectl(['create', 'configmap', 'last', '--from-literal=word=kept']);
    await guest.pullPlug();

    await guest.boot();
    assert.match(await guest.ok('root', 'ufw status'), /Status: active/);
    await guest.ok(login, lab.start);
    await connect(lab);
    assert.equal(await cluster.kubectl(['get', 'configmap/last', '-o=jsonpath={.data.word}']), 'kept');
    await cluster.create(LATE);
    const read = async () => cluster.exec(await onlyPod(lab, 'keeper'), 'cat /data/file');
    assert.equal(await soon('the claim is mounted again', read), 'kept\n');
    await onlyPod(lab, 'late');
    await webAnswers(lab);
  });
}

export function checkKill(lab: GuestLab): void {
  step('the pod of a killed node is Ready on the other one', async () => {
    assert.equal((await onlyPod(lab, 'web')).spec.nodeName, 'node-2');
    await lab.guest.ok(lab.login, './kubelab kill node-2');
    await onlyPod(lab, 'web', '--field-selector=spec.nodeName=node-1');
    await webAnswers(lab);
  });
}

export function checkDown({ guest, login, down }: GuestLab): void {
  step('the lab is removed without a trace', async () => {
    await guest.ok(login, down);
    const traces = [
      'docker ps --all --quiet',
      'docker volume ls --quiet',
      'ip netns list',
      "ip -brief link | grep -Ev '^(lo|en\\w+|docker0) '",
      "find /sys/fs/cgroup -maxdepth 1 -name '*kubelab*'",
      "nft list tables | grep kubelab; iptables-save | grep -i kubelab; pgrep --list-full --full '[.]cache/members'",
    ];
    assert.equal((await guest.run('root', traces.join('; '))).stdout, '');
  });
}
