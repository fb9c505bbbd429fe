import assert from 'node:assert/strict';
import { suite, test } from 'node:test';
import { KUBERNETES_MINOR } from '@kubelab/component-base';
import {
  BRIDGE_GAP,
  controllerGap,
  type EngineAnswers,
  hidePassword,
  type Host,
  readEngine,
  socketOf,
} from '@kubelab/lab/plan';
import { answers, ENGINES, failing, FEDORA, GIB, MAC, rootless, UBUNTU, WSL2 } from '../testing/machines.ts';
import type { Facts, KernelFacts, Level } from './facts.ts';
import { judge } from './judge.ts';
import { renderRows } from './render.ts';

const KERNEL: KernelFacts = {
  cgroupVersion: '2',
  controllers: ['cpuset', 'cpu', 'io', 'memory', 'pids'],
  memoryBytes: 16 * GIB,
  availableBytes: 8 * GIB,
  diskFreeBytes: 50 * GIB,
  inotifyInstances: 1024,
  inotifyWatches: 65_536,
  filtersBridges: true,
  missingModules: [],
};

function machine(said: EngineAnswers, host: Host = UBUNTU, more: Partial<Facts> = {}): Facts {
  return {
    host,
    engine: readEngine(said, host),
    home: '/home/me/.kubelab',
    compose: 'v2.39.1',
    kubectl: `v1.${KUBERNETES_MINOR - 1}.2`,
    netns: { ok: false, why: 'network namespaces need root' },
    firewall: { active: [] },
    takenPorts: [],
    proxies: {},
    clockSkewMs: -200,
    ...more,
    kernel: { ...KERNEL, ...more.kernel },
  };
}

const ubuntu = (more: Partial<Facts>) => machine(ENGINES.rootful, UBUNTU, more);
const daysLeft = (leaves: number, authorities: number) => ({
  certificatesLeft: { leavesMs: leaves * 86_400_000, authoritiesMs: authorities * 86_400_000 },
});
const STOPPED =
  'Cannot connect to the Docker daemon at unix:///var/run/docker.sock. Is the docker daemon running?';
const NO_ENGINE = { nodes: 'wrong', engine: 'wrong' } as const;
const ROOTLESS = { rootless: 'note', routes: 'note' } as const;
const ids = (count: number, hasTools = true) => ({ subordinateIds: { count, hasTools, firstFree: 165_536 } });

const lookups = (host: boolean | undefined, ...results: readonly (boolean | undefined)[]) => ({
  lookups: { host, nodes: results.map((resolves, index) => ({ name: `node-${index + 1}`, resolves })) },
});
const covered = (isTakenOver: boolean) => ({
  coveredRanges: [{ cidr: '10.96.0.0/16', route: '10.0.0.0/8 via 10.8.0.1 dev tun0', isTakenOver }],
});

/**
 * Each case has a name, the machine's facts, the checks whose result is not `ok`, and a pattern for the
 * expected messages.
 */
const cases: readonly (readonly [string, Facts, Readonly<Record<string, Level>>, RegExp])[] = [
  ['Ubuntu with Docker has no fault', ubuntu({}), {}, /Docker 28\.3\.3, rootful/],
  ['nodes resolve outside names', ubuntu(lookups(true, true, true)), {}, /ok +dns .*every running node/],
  [
    'a node that has kept an old DNS server needs a restart',
    ubuntu({ ...lookups(true, true, false), nameFlag: ' --name b' }),
    { dns: 'warning' },
    /not resolve on node-2\n.*\n.*"kubelab stop --name b" and "kubelab start --name b"/,
  ],
  [
    'a Compose lab is restarted with Compose',
    ubuntu({ ...lookups(true, false), composeLab: { project: 'mine', network: 'n', containers: {} } }),
    { dns: 'warning' },
    /"docker compose -p mine restart"/,
  ],
  [
    'no restart is suggested on an offline machine',
    ubuntu(lookups(false, false)),
    { dns: 'note' },
    /offline.*\n(?! +->)/,
  ],
  [
    'a lookup that could not run is not a success',
    ubuntu(lookups(true, undefined)),
    { dns: 'note' },
    /unknown.*node-1/,
  ],
  [
    "a VPN's route explains why Services are unreachable",
    ubuntu(covered(false)),
    { routes: 'note' },
    /tun0\n.*no route to 10\.96/,
  ],
  [
    "a lab that overrides a VPN's route needs a restart",
    ubuntu(covered(true)),
    { routes: 'warning' },
    /take precedence.*\n.*kubelab stop/,
  ],
  ['Docker 29.2 takes the client of the image', machine(ENGINES.docker29), {}, /Docker 29\.2\.1/],
  [
    'an engine that wants a newer client is named',
    machine(answers({}, undefined, { MinAPIVersion: '1.50' })),
    { engine: 'warning' },
    /min-api-version/,
  ],
  [
    'Docker 19 is too old',
    machine(answers({}, undefined, { Version: '19.03.9' })),
    { engine: 'wrong' },
    /update Docker/,
  ],
  [
    'a Mac has no routes into Docker Desktop',
    machine(ENGINES.desktopOnMac, MAC),
    { routes: 'note' },
    /kubelab open/,
  ],
  [
    'Linux has no routes into Docker Desktop',
    machine(ENGINES.desktopOnLinux),
    { routes: 'note' },
    /Docker Desktop/,
  ],
  [
    'WSL 2 has no routes into Docker Desktop, though it has the same kernel',
    machine(ENGINES.desktopInWsl, WSL2),
    { routes: 'note' },
    /ok +wsl +WSL 2/,
  ],
  [
    'WSL 2 with an engine of its own is like any Linux',
    machine(answers({ KernelVersion: WSL2.release }), WSL2),
    {},
    /rootful/,
  ],
  [
    'labs on a drive of Windows are warned of',
    machine(ENGINES.desktopInWsl, WSL2, { home: '/mnt/c/labs' }),
    { routes: 'note', wsl: 'warning' },
    /KUBELAB_HOME/,
  ],
  ['WSL without the command is sent to the integration', machine({}, WSL2), NO_ENGINE, /WSL integration/],
  [
    'WSL 1 has no kernel',
    machine({}, { platform: 'linux', release: '4.4.0-19041-Microsoft' }),
    { ...NO_ENGINE, wsl: 'wrong' },
    /--set-version/,
  ],
  [
    'colima as it comes is short of memory, and its clock falls behind in sleep',
    machine(ENGINES.colima, MAC, {
      kernel: { memoryBytes: 1.9 * GIB, filtersBridges: false },
      clockSkewMs: -900_000,
    }),
    { memory: 'warning', modules: 'warning', clock: 'warning', routes: 'note' },
    /colima start --memory 4.*colima ssh -- sudo modprobe br_netfilter.*900 s behind.*colima restart/s,
  ],
  [
    'Fedora with SELinux and firewalld works without labels',
    machine(ENGINES.fedora, FEDORA, { selinux: 'enforcing', firewall: { active: ['firewalld'] } }),
    { selinux: 'note' },
    /firewalld.*enforcing.*label=disable/s,
  ],
  [
    'rootless Docker works, within limits',
    machine(ENGINES.rootless, UBUNTU, ids(65_536)),
    ROOTLESS,
    /65536 subordinate.*block volumes/s,
  ],
  [
    'a rootless engine needs cgroup v2',
    machine(rootless({ CgroupVersion: '1', CgroupDriver: 'none' })),
    { ...NO_ENGINE, ...ROOTLESS },
    /systemd\.unified_cgroup_hierarchy=1/,
  ],
  [
    "a rootless engine needs systemd's user session",
    machine(rootless({ CgroupDriver: 'none' })),
    { ...NO_ENGINE, ...ROOTLESS },
    /dbus-user-session.*systemctl --user restart docker/s,
  ],
  [
    'a rootless engine needs delegated controllers',
    machine(ENGINES.undelegated),
    { ...NO_ENGINE, ...ROOTLESS },
    /not delegated to this user: cpu\n.*Delegate=cpu/s,
  ],
  [
    'a rootless engine without them is tried on request',
    machine(ENGINES.undelegated, UBUNTU, { triesAnyEngine: true }),
    { engine: 'warning', ...ROOTLESS },
    /rootless/,
  ],
  [
    'a rootless engine in a virtual machine is rejected',
    machine(ENGINES.rootless, MAC),
    { ...NO_ENGINE, ...ROOTLESS },
    /local socket on Linux/,
  ],
  [
    'a rootless engine needs subordinate ids',
    machine(ENGINES.podmanRootless, UBUNTU, ids(0)),
    { subids: 'wrong', ...ROOTLESS },
    /usermod --add-subuids 165536-231071 --add-subgids 165536-231071/,
  ],
  [
    'a stopped rootless engine is started without sudo, and may lack newuidmap',
    machine(failing(STOPPED, 'unix:///run/user/1000/docker.sock'), UBUNTU, ids(65_536, false)),
    { ...NO_ENGINE, subids: 'note' },
    /systemctl --user start docker.*install uidmap/s,
  ],
  ['remapped users are refused', machine(ENGINES.remapped), NO_ENGINE, /userns-remap/],
  [
    'a remote engine is refused',
    machine(ENGINES.remote),
    { ...NO_ENGINE, routes: 'note' },
    /another machine \(ssh:\/\/\*\*\*@build/,
  ],
  [
    'an engine on a port of loopback is not remote',
    machine(answers({}, 'tcp://127.0.0.1:2375')),
    {},
    /rootful/,
  ],
  [
    'podman behind a script is refused',
    machine(ENGINES.podmanScript, FEDORA),
    NO_ENGINE,
    /command is podman.*install the Docker CLI/s,
  ],
  [
    'podman behind a link is refused',
    machine(ENGINES.podmanLink, FEDORA),
    NO_ENGINE,
    /command is podman.*install the Docker CLI/s,
  ],
  [
    "rootful podman behind Docker's command works",
    machine(ENGINES.podmanSocket),
    {},
    /podman 5\.2\.5, rootful/,
  ],
  ['rootless podman works', machine(ENGINES.podmanRootless), ROOTLESS, /podman 5\.2\.5, rootless/],
  ['an old podman is refused', machine(ENGINES.podman3), NO_ENGINE, /older than 4\.3/],
  [
    'podman alone gives hollow nodes',
    machine({ hasPodman: true }, FEDORA),
    NO_ENGINE,
    /only hollow.*needs the Docker CLI to use podman/s,
  ],
  ['a stopped engine is to be started', machine(failing(STOPPED)), NO_ENGINE, /sudo systemctl start docker/],
  [
    'a stopped colima is to be started, in the words of Docker 29',
    machine(failing('failed to connect to the docker API at unix:///x', ENGINES.colima.endpoint), MAC),
    NO_ENGINE,
    /colima start/,
  ],
  [
    'a paused Docker Desktop is to be resumed',
    machine(failing('Docker Desktop is manually paused.'), MAC),
    NO_ENGINE,
    /resume/,
  ],
  [
    'a user outside the group is to join it',
    machine(
      failing('permission denied while trying to connect to the docker API at unix:///var/run/docker.sock'),
    ),
    NO_ENGINE,
    /usermod -aG docker/,
  ],
  [
    'root needs no engine',
    machine(failing(STOPPED), UBUNTU, { netns: { ok: true } }),
    { engine: 'note' },
    /netns driver/,
  ],
  [
    'hollow nodes that were asked for need nothing',
    machine({}, MAC, { driver: 'hollow', kernel: { memoryBytes: GIB } }),
    { engine: 'note' },
    /as requested/,
  ],
  [
    'a lab that fell back is wrong once an engine answers',
    ubuntu({ isFallback: true, nameFlag: ' --name old' }),
    { nodes: 'wrong' },
    /kubelab down --name old.*kubelab up --name old/,
  ],
  [
    'a kernel without the memory controller is warned of',
    ubuntu({ kernel: { controllers: ['cpu', 'pids'] } }),
    { cgroups: 'warning' },
    /cgroup_enable=memory/,
  ],
  [
    'a sandbox gets nodes in namespaces although Docker runs, and no advice about its kernel',
    ubuntu({
      netns: {
        ok: true,
        gaps: [controllerGap('memory'), { feature: 'nftables', why: 'nftables does not work' }, BRIDGE_GAP],
      },
      kernel: { controllers: [], isFixed: true },
    }),
    { cgroups: 'warning', netfilter: 'warning', modules: 'warning' },
    /^(?!.*(modprobe|cgroup_enable)).*netns driver.*memory limits are not enforced.*work through iptables/s,
  ],
  [
    'Docker in a threaded cgroup leaves a user who is not root with hollow nodes',
    ubuntu({ threaded: { why: 'the cgroup is threaded', mend: 'run kubelab as root' } }),
    { nodes: 'wrong' },
    /only hollow nodes.*threaded.*run kubelab as root/s,
  ],
  ['one GiB is too little', ubuntu({ kernel: { memoryBytes: GIB } }), { memory: 'wrong' }, /--nodes 1/],
  [
    'memory that others use is warned of',
    ubuntu({ kernel: { availableBytes: GIB } }),
    { memory: 'warning' },
    /close other programs/,
  ],
  ['a full disk is wrong', ubuntu({ kernel: { diskFreeBytes: GIB } }), { disk: 'wrong' }, /docker system df/],
  [
    'the usual limit of inotify is worth a note, and watches are not lowered',
    ubuntu({ kernel: { inotifyInstances: 128 } }),
    { inotify: 'note' },
    /sudo sysctl -w fs\.inotify\.max_user_instances=512"/,
  ],
  [
    'a missing module is wrong',
    ubuntu({ kernel: { missingModules: ['nft_numgen'] } }),
    { modules: 'wrong' },
    /lacks nft_numgen/,
  ],
  [
    'a taken port is moved',
    ubuntu({ takenPorts: [6443] }),
    { ports: 'note' },
    /KUBELAB_PORT=16443 docker compose up/,
  ],
  [
    "DROP is fine with the engine's rules",
    ubuntu({ firewall: { active: ['ufw'], forward: '-P FORWARD DROP\n-A FORWARD -j DOCKER-USER\n' } }),
    {},
    /ufw; FORWARD policy DROP/,
  ],
  [
    'forwarding that nothing filters or needs is noted',
    machine(failing(STOPPED), UBUNTU, {
      netns: { ok: true },
      firewall: { active: [], forward: '-P FORWARD ACCEPT\n', isForwarding: true },
    }),
    { engine: 'note', firewall: 'note' },
    /ip_forward=0/,
  ],
  [
    'forwarding is fine if an engine needs it',
    ubuntu({ firewall: { active: [], forward: '-P FORWARD ACCEPT\n', isForwarding: true } }),
    {},
    /FORWARD policy ACCEPT/,
  ],
  [
    'DROP is wrong without them',
    ubuntu({ firewall: { active: [], forward: '-P FORWARD DROP\n' } }),
    { firewall: 'wrong' },
    /-P FORWARD ACCEPT/,
  ],
  [
    'the jump that remains after a switch to nftables does not help',
    machine(answers({ FirewallBackend: { Driver: 'nftables' } }), UBUNTU, {
      firewall: { active: [], forward: '-P FORWARD DROP\n-A FORWARD -j DOCKER-USER\n' },
    }),
    { firewall: 'wrong' },
    /run "sudo iptables -P FORWARD ACCEPT", or switch/,
  ],
  [
    'with nftables, restarting Docker is not the fix for DROP',
    machine(answers({ FirewallBackend: { Driver: 'nftables+firewalld' } }), UBUNTU, {
      firewall: { active: [], forward: '-P FORWARD DROP\n' },
    }),
    { firewall: 'wrong' },
    /run "sudo iptables -P FORWARD ACCEPT", or switch/,
  ],
  [
    'with nftables, other rules may or may not accept the traffic',
    machine(answers({ FirewallBackend: { Driver: 'nftables' } }), UBUNTU, {
      firewall: { active: ['ufw'], forward: '-P FORWARD DROP\n-A FORWARD -j ufw-before-forward\n' },
    }),
    { firewall: 'warning' },
    /ufw default allow routed/,
  ],
  [
    'with nftables, ufw gets a warning if the policy cannot be read',
    machine(answers({ FirewallBackend: { Driver: 'nftables' } }), UBUNTU, {
      firewall: { active: ['ufw'], forward: undefined },
    }),
    { firewall: 'warning' },
    /the FORWARD policy is unknown/,
  ],
  [
    'with nftables, DROP is fine if a rule accepts the bridges',
    machine(answers({ FirewallBackend: { Driver: 'nftables' } }), UBUNTU, {
      firewall: { active: [], forward: '-P FORWARD DROP\n-A FORWARD -i br-+ -j ACCEPT\n' },
    }),
    {},
    /FORWARD policy DROP/,
  ],
  [
    'with nftables, ACCEPT is fine',
    machine(answers({ FirewallBackend: { Driver: 'nftables' } }), UBUNTU, {
      firewall: { active: ['ufw'], forward: '-P FORWARD ACCEPT\n' },
    }),
    {},
    /FORWARD policy ACCEPT/,
  ],
  [
    "Docker's rules do not exempt podman from DROP",
    {
      ...machine(ENGINES.podmanSocket),
      firewall: { active: [], forward: '-P FORWARD DROP\n-A FORWARD -j DOCKER-USER\n' },
    },
    { firewall: 'warning' },
    /-A FORWARD -i podman\+ -j ACCEPT/,
  ],
  [
    "DROP is fine with podman's own rules",
    {
      ...machine(ENGINES.podmanSocket),
      firewall: { active: [], forward: '-P FORWARD DROP\n-A FORWARD -j NETAVARK_FORWARD\n' },
    },
    {},
    /FORWARD policy DROP/,
  ],
  [
    'DROP is fine with the suggested rules for podman',
    {
      ...machine(ENGINES.podmanSocket),
      firewall: { active: [], forward: '-P FORWARD DROP\n-A FORWARD -i podman+ -j ACCEPT\n' },
    },
    {},
    /FORWARD policy DROP/,
  ],
  [
    'a proxy that only the shell has is warned of',
    ubuntu({ proxies: { https_proxy: 'http://me:secret@proxy:3128' } }),
    { proxy: 'warning' },
    /https_proxy=http:\/\/\*\*\*@proxy:3128/,
  ],
  [
    'a VPN gives Compose its MTU',
    ubuntu({ uplink: { device: 'wg0', mtu: 1420 } }),
    { mtu: 'note' },
    /1420 on wg0.*KUBELAB_MTU=1420/s,
  ],
  [
    'a dual-stack Compose lab keeps its family when it gets an MTU',
    ubuntu({
      uplink: { device: 'wg0', mtu: 1420 },
      composeLab: {
        project: 'p',
        network: 'n',
        containers: {},
        files: ['/a/docker-compose.yml', '/a/docker-compose.dual.yml'],
      },
    }),
    { mtu: 'note' },
    /dual.yml down" and "KUBELAB_MTU=1420 docker compose -p p -f \S+ -f \S+dual.yml -f \/a\/\S+mtu.yml up -d"/,
  ],
  [
    'a lab from before the VPN is to be started again',
    ubuntu({ uplink: { device: 'wg0', mtu: 1420 }, labMtu: 1500 }),
    { mtu: 'warning' },
    /kubelab stop/,
  ],
  [
    'a proxy on loopback is warned of',
    ubuntu({ proxies: { HTTP_PROXY: 'localhost:3128' } }),
    { proxy: 'warning' },
    /loopback/,
  ],
  [
    'a proxy whose login the engine hides does not reach the nodes',
    machine(answers({ HttpsProxy: 'http://xxxxx:xxxxx@proxy:3128' })),
    { proxy: 'warning' },
    /hides the proxy credentials.*HTTPS_PROXY/s,
  ],
  [
    "the engine's proxy on loopback does not reach the nodes",
    machine(answers({ HttpProxy: 'http://127.0.0.1:3128', HttpsProxy: 'http://127.0.0.1:3128' })),
    { proxy: 'warning' },
    /loopback.*HTTPS_PROXY/s,
  ],
  [
    "the Docker client's proxy stands in for one that the nodes cannot use",
    machine(answers({ HttpsProxy: 'http://127.0.0.1:3128' }), UBUNTU, {
      proxyFiles: { client: { httpsProxy: 'http://me:secret@172.17.0.1:3128' } },
    }),
    {},
    /client's is http:..\*\*\*@172/,
  ],
  [
    "the engine's plain proxy reaches the nodes",
    machine(answers({ HttpsProxy: 'http://proxy:3128' })),
    {},
    /proxy:3128/,
  ],
  ['fresh certificates', ubuntu(daysLeft(300, 3000)), {}, /valid for 300 more days/],
  ['certificates that expire soon', ubuntu(daysLeft(20, 3000)), { certs: 'warning' }, /kubelab start/],
  ['expired certificates', ubuntu(daysLeft(-1, 3000)), { certs: 'wrong' }, /expired.*kubelab start/s],
  ['an authority that expires soon', ubuntu(daysLeft(300, 5)), { certs: 'warning' }, /cannot renew/],
  ['large frames are no fault', ubuntu({ uplink: { device: 'ens5', mtu: 9001 } }), {}, /9001 on ens5/],
  ['an old kubectl is worth a note', ubuntu({ kubectl: 'v1.20.2' }), { kubectl: 'note' }, /install kubectl/],
];

suite('simulated machines', () => {
  for (const [title, facts, levels, said] of cases) {
    test(title, () => {
      const rows = judge(facts);
      const notable = rows.filter(({ level }) => level !== 'ok');
      assert.deepEqual(Object.fromEntries(notable.map(({ name, level }) => [name, level])), levels);
      assert.match(renderRows(rows), said);
      assert.doesNotMatch(JSON.stringify(rows), /secret|undefined/);
      for (const row of notable.filter(({ level }) => level !== 'note'))
        assert.ok(row.problem && row.mend, row.name);
    });
  }
});

test('the socket path is /var/run/docker.sock for an engine in a VM, and otherwise comes from the Docker context', () => {
  const socket = (said: EngineAnswers, host = UBUNTU) => socketOf(readEngine(said, host));
  assert.equal(socket(ENGINES.rootless), '/run/user/1000/docker.sock');
  assert.equal(socket(ENGINES.desktopOnLinux), '/var/run/docker.sock');
  assert.equal(socket(ENGINES.colima, MAC), '/var/run/docker.sock');
  assert.equal(socket(ENGINES.colima, FEDORA), '/var/run/docker.sock');
});

test('credentials in a URL are hidden, whatever characters they contain', () => {
  assert.equal(hidePassword('http://me:p@ss/w:rd@proxy:3128/'), 'http://***@proxy:3128/');
  assert.equal(hidePassword('me:a://b@proxy:3128'), '***@proxy:3128');
  assert.equal(hidePassword('socks5h://token@proxy'), 'socks5h://***@proxy');
  assert.equal(hidePassword('http://proxy:3128'), 'http://proxy:3128');
});
