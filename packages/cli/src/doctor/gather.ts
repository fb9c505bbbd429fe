import { readFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { errorMessage, harmless } from '@kubelab/component-base/errors';
import { splitList } from '@kubelab/component-base/ip';
import type { LabFolder } from '@kubelab/lab';
import {
  discoverEngine,
  findEngine,
  networkMtu,
  networkName,
  obstacleOf,
  THIS_HOST,
  threadedObstacle,
  useEngineOf,
  wayOutMtu,
} from '@kubelab/lab/docker';
import { canListen, otherClaims, pkiExpiry, readProxyFiles } from '@kubelab/lab/folder';
import { coveringRoutesCommand, hasLabRoute, otherRouteIn, tryNode } from '@kubelab/lab/netns';
import {
  ANY_ENGINE,
  COMPOSE_PORTS,
  describeDriver,
  describeLab,
  type DriverName,
  type Engine,
  type LabPlan,
  PROXY_VARIABLES,
  type RunningEngine,
} from '@kubelab/lab/plan';
import { run } from '@kubelab/lab/processes';
import { nameFlag } from '../core/text.ts';
import type { CoveredRange, Facts, FirewallFacts } from './core/facts.ts';
import { engineKernel, ownKernel } from './kernel.ts';
import { subordinateIds } from './subordinate-ids.ts';

const ANSWER_MS = 15_000;

interface Subject {
  readonly folder: LabFolder;
  /** The plan of the lab in `folder`, or undefined if the folder has no lab. */
  readonly plan: LabPlan | undefined;
  readonly driver?: DriverName | undefined;
}

/** Inspects the machine. As root it starts a temporary node, and removes it again. */
export async function gatherFacts({ folder, plan, ...asked }: Subject): Promise<Facts> {
  const lab = plan && describeLab(plan);
  if (lab?.needsEngine) await useEngineOf(folder);
  const engine = await (lab?.needsEngine ? findEngine() : discoverEngine());
  const engineMs = engine.state === 'running' ? Date.parse(engine.info.SystemTime ?? '') : Number.NaN;
  const clockSkewMs = Number.isNaN(engineMs) ? undefined : engineMs - Date.now();
  const driver = asked.driver ?? (plan?.isFallback === true ? undefined : plan?.driver);
  const isUsed =
    engine.state === 'running' &&
    obstacleOf(engine) === undefined &&
    describeDriver(driver ?? 'docker').needsEngine;
  const used = isUsed ? engine : undefined;
  const home = dirname(folder.path);
  const [compose, buildx, kubectl, netns, kernel, takenPorts, firewall, uplink] = await Promise.all([
    versionOf('docker', 'compose', 'version').then(
      (found) => found ?? versionOf('docker-compose', 'version'),
    ),
    versionOf('docker', 'buildx', 'version'),
    versionOf('kubectl', 'version', '--client'),
    netnsFacts(),
    kernelFacts(used, home),
    portsOfOthers(used),
    firewallFacts(),
    wayOutMtu(),
  ]);
  const enforces = await readText('/sys/fs/selinux/enforce');
  const proxies = Object.entries(process.env).flatMap(([name, value]) =>
    PROXY_VARIABLES.includes(name) && value ? [[name, value] as const] : [],
  );
  // The machine is checked even if the lab is damaged.
  const expiry = plan && (await pkiExpiry({ folder, plan }).catch(errorMessage));
  return {
    host: THIS_HOST,
    home,
    engine,
    netns,
    threaded: await threadedObstacle(engine),
    driver,
    clockSkewMs,
    compose,
    buildx,
    kubectl,
    kernel,
    takenPorts,
    firewall,
    uplink,
    subordinateIds: mayBeRootless(engine)
      ? await subordinateIds().catch(harmless('a user in a container may have no name'))
      : undefined,
    nameFlag: plan && nameFlag(plan),
    isFallback: plan?.isFallback,
    triesAnyEngine: process.env[ANY_ENGINE] === '1',
    selinux: enforces === '' ? undefined : enforces === '1' ? 'enforcing' : 'permissive',
    proxies: Object.fromEntries(proxies),
    proxyFiles: await readProxyFiles(plan),
    certificateDamage:
      typeof expiry === 'string' ? expiry : expiry?.damaged && `${expiry.damaged} or its key is damaged`,
    certificatesLeft:
      typeof expiry !== 'object'
        ? undefined
        : {
            leavesMs: expiry.leavesMs - Date.now(),
            authoritiesMs: expiry.authoritiesMs - Date.now(),
          },
    engineMtu: used && (await mtuOf('bridge')),
    labMtu: used && plan && lab?.managesMembers ? await mtuOf(networkName(plan)) : undefined,
    composeLab: lab?.composeProject,
    coveredRanges: plan && lab?.hasPodNetwork ? await coveredRanges(plan) : undefined,
  };
}

async function coveredRanges({ clusterCidr, serviceCidr }: LabPlan): Promise<CoveredRange[]> {
  const ranges: CoveredRange[] = [];
  for (const cidr of [clusterCidr, serviceCidr].flatMap(splitList)) {
    const listed = (await ask(...coveringRoutesCommand(cidr))) ?? '';
    const route = otherRouteIn(listed);
    if (route === undefined) continue;
    // Between routes to the same range, the metric decides against the lab's.
    ranges.push({ cidr, route, isTakenOver: hasLabRoute(listed) && !route.startsWith(`${cidr} `) });
  }
  return ranges;
}

function mayBeRootless(engine: Engine): boolean {
  if (THIS_HOST.platform !== 'linux' || process.getuid?.() === 0) return false;
  return engine.state !== 'running' || (engine.mode === 'rootless' && engine.isHere);
}

async function readText(path: string): Promise<string> {
  return (
    (await readFile(path, 'utf8').catch(harmless('a setting that cannot be read is not judged'))) ?? ''
  ).trim();
}

/** Runs a program and returns its output, or undefined if it is missing, fails or times out. */
function ask(...words: readonly string[]): Promise<string | undefined> {
  return run(words, undefined, ANSWER_MS).catch(harmless('the report shows the program as unavailable'));
}

function mtuOf(network: string): Promise<number | undefined> {
  return networkMtu(network).catch(harmless('the rest of the report is still useful'));
}

async function versionOf(...words: readonly string[]): Promise<string | undefined> {
  return /v?\d+\.\d+\.\d+/.exec((await ask(...words)) ?? '')?.[0];
}

async function netnsFacts(): Promise<Facts['netns']> {
  const probe = await tryNode();
  if (probe.ok || probe.missing === undefined) return probe;
  // `up` can only install packages with apt.
  return (await ask('apt-get', '--version')) === undefined ? { ok: false, why: probe.why } : probe;
}

function kernelFacts(engine: RunningEngine | undefined, home: string): Promise<Facts['kernel']> {
  if (engine?.isHere === false) return engineKernel(engine);
  if (THIS_HOST.platform !== 'linux') return Promise.resolve({});
  return ownKernel(engine?.info.DockerRootDir ?? home, THIS_HOST.release);
}

async function portsOfOthers(engine: RunningEngine | undefined): Promise<number[]> {
  const ofLabs = (await otherClaims('')).flatMap(({ ports }) => ports);
  const containers = (engine && (await ask('docker', 'ps', '--format', '{{.Image}} {{.Ports}}'))) ?? '';
  const ofCompose = containers.split('\n').filter((line) => line.startsWith('kubelab:'));
  const taken: number[] = [];
  for (const { port } of COMPOSE_PORTS) {
    const isOfLab = ofLabs.includes(port) || ofCompose.some((line) => line.includes(`:${port}->`));
    if (!isOfLab && !(await canListen(port))) taken.push(port);
  }
  return taken;
}

async function firewallFacts(): Promise<FirewallFacts> {
  const hasUfw = /^ENABLED=yes/m.test(await readText('/etc/ufw/ufw.conf'));
  // Use systemctl, because firewall-cmd may prompt for a password.
  const hasFirewalld = (await ask('systemctl', 'is-active', 'firewalld')) !== undefined;
  return {
    active: [...(hasUfw ? ['ufw'] : []), ...(hasFirewalld ? ['firewalld'] : [])],
    forward: await ask('iptables', '-S', 'FORWARD'),
    isForwarding: /^[1-9]/.test(await readText('/proc/sys/net/ipv4/ip_forward')),
  };
}
