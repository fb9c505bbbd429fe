import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { UsageError } from '@kubelab/component-base';
import { featureGatesFlag, KNOWN_FEATURES } from '@kubelab/component-base/feature-gates';
import { driverOf, LabFolder, logFault, type OpenLab, openCompose } from '@kubelab/lab';
import { claimPlan, takeCreationLock } from '@kubelab/lab/folder';
import {
  apiAddress,
  type DriverName,
  extendPlan,
  IP_FAMILIES,
  isUpstream,
  type LabConfig,
  type LabPlan,
  type LabRequest,
  membersOf,
  planLab,
} from '@kubelab/lab/plan';
import { SaveFolder } from '@kubelab/lab/saves';
import { tell } from '../as-called.ts';
import { DRIVERS, TIMINGS } from '../completion/suggestions.ts';
import { mergeIntoKubeconfig } from '../kubeconfig/merge-kubeconfig.ts';
import { bringUp } from '../up/bring-up.ts';
import { usableDriver } from '../up/choose-driver.ts';
import { chooseParts, partFlags } from '../up/choose-parts.ts';
import { chooseRuntime } from '../up/choose-runtime.ts';
import { requireCniSupport } from '../up/cni.ts';
import { proxyChoice, proxyFlags, requireProxyMode } from '../up/proxy-mode.ts';
import { stopChangedParts } from '../up/renew-parts.ts';
import { readConfigFile, requestOf, requireRoom } from '../up/request.ts';
import { COMMON, type Command, type CommandInput, defineCommand, toggle } from './command.ts';

const flags = {
  config: {
    type: 'string',
    description:
      "a YAML file that describes the lab, in kubelab's, kind's or k3d's format (docs/configuration.md)",
  },
  light: {
    type: 'boolean',
    description:
      'run all components of a new lab in one process; by default one of each, and one hollow node (docs/library.md)',
  },
  nodes: {
    type: 'number',
    description:
      'the number of nodes (default 3, at most 100, or 1000 hollow ones); a higher number adds nodes to a running lab',
  },
  etcd: { type: 'number', description: 'the number of etcd members (default 3); only for a new lab' },
  apiservers: { type: 'number', description: 'the number of API servers (default 2)' },
  driver: {
    type: 'string',
    suggest: DRIVERS,
    description: 'how the lab runs: docker, netns or hollow; default: the first that works on this machine',
  },
  timings: {
    type: 'string',
    suggest: TIMINGS,
    description:
      "how fast failures are handled: lab (within seconds, the default), light (five times slower) or kubernetes (upstream's timeouts)",
  },
  runtime: {
    type: 'string',
    suggest: ['containerd', 'docker'],
    description:
      'the container runtime of a new lab: containerd (default with the netns driver) or docker (default with the docker driver)',
  },
  cni: {
    type: 'string',
    suggest: ['kubelab', 'none'],
    description:
      'the CNI plugin of a new lab: kubelab (default), or none to install one yourself (docs/networking.md)',
  },
  'ip-family': {
    type: 'string',
    suggest: IP_FAMILIES,
    description: 'the IP family of the pods, Services and nodes of a new lab: ipv4 (default), ipv6 or dual',
  },
  ...proxyFlags,
  'node-cpu': { type: 'string', description: 'the CPU capacity of each node (default 4)' },
  'node-memory': { type: 'string', description: 'the memory capacity of each node (default 4Gi)' },
  'kubelet-arg': {
    type: 'list',
    keepsCommas: true,
    default: [],
    description: 'a flag for the kubelets of new nodes, such as max-pods=20; may be repeated',
  },
  'insecure-port': {
    type: 'number',
    description: 'also serve the API on this loopback port without credentials, as the administrator',
  },
  listen: {
    type: 'string',
    description: 'also serve the API to other machines on this address; 0.0.0.0 means all addresses',
  },
  'merge-kubeconfig': toggle('add the lab to ~/.kube/config as its current context; "down" removes it again'),
  history: {
    type: 'duration',
    description:
      "how far back the dashboard's time bar can go (default 30m); a longer history uses more memory",
  },
  'kept-logs': {
    type: 'string',
    description: 'how much log data of deleted pods each node keeps (default 100Mi)',
  },
  'control-plane': {
    type: 'string',
    suggest: ['processes', 'pods'],
    description:
      'how the control plane runs: processes (default), or pods for static pods on dedicated nodes, as with kubeadm',
  },
  ...partFlags,
  'feature-gates': {
    ...featureGatesFlag['feature-gates'],
    suggest: Object.entries(KNOWN_FEATURES).flatMap(([name, { isDefault, isLocked }]) =>
      isLocked ? [] : `${name}=${!isDefault}`,
    ),
  },
  'runtime-config': {
    type: 'list',
    default: [],
    description: 'API versions to enable or disable, such as api/beta=true or group/version=true',
  },
  wait: {
    type: 'duration',
    description: 'how long to wait for each of etcd, the nodes and DNS to be ready (default 3m)',
  },
  yes: toggle('install missing programs without asking (-y)'),
} as const;

type UpInput = CommandInput<typeof flags>;

/** What `kubelab kind` passes instead of a configuration file. */
export interface KindCluster {
  readonly cluster: string;
  readonly config: LabConfig;
  /** The hint to give if only hollow nodes are available. */
  readonly insteadOfHollow: string;
}

const spec = {
  usage: 'up [flags]',
  summary:
    'Starts a lab and waits until it is ready. If the lab already exists, adds any missing nodes and components.',
  flags,
  async run({ flags }: UpInput, kind?: KindCluster) {
    const config = kind?.config ?? (await readConfigFile(flags.config));
    const name = flags.name === COMMON.name.default ? (config.name ?? flags.name) : flags.name;
    const folder = new LabFolder(name);
    // "kind create cluster" already holds the lock.
    await using _lock = kind === undefined ? await takeCreationLock(folder, tell) : undefined;
    const state = await folder.read();
    const wanted = { ...requestOf(name, flags, config, state?.plan), kindCluster: kind?.cluster };
    requireRoom(wanted);
    const proxy = proxyChoice(flags, state?.plan);
    if (state?.plan.joined !== undefined)
      throw new UsageError(`${name} is a node of lab "${state.plan.joined.lab}"`, 'another --name');
    for (const notice of config.notices) tell(`${flags.config}: ${notice}`);
    for (const warning of featureGatesFlag['feature-gates'].warnings(wanted.featureGates ?? []))
      tell(`warning: ${warning}`);
    const driver =
      state?.plan.driver ??
      (await usableDriver(wanted.driver, {
        mayInstall: flags.yes,
        tell,
        insteadOfHollow: kind?.insteadOfHollow,
      }));
    requireCniSupport({ ...wanted, driver });
    requireHosts(driver, wanted, state?.plan);
    await requireProxyMode({ ...proxy, driver }, { mayInstall: flags.yes, tell });
    const parts = await chooseParts(flags, config, { ...wanted, driver }, state?.plan);
    const isNew = state === undefined;
    const runtime = wanted.runtime ?? (isNew ? await chooseRuntime(driver, tell) : undefined);
    const request = { ...wanted, ...proxy, driver, runtime, parts, historyMs: history(flags.history) };
    await folder.requireOwn();
    if (isNew && (await openCompose(name).catch(() => undefined)) !== undefined)
      tell(
        `Compose has a lab in this folder. This creates a second lab, which kubelab's commands use until you run "kubelab down".`,
      );
    const fallback = driver === 'hollow' && wanted.driver === undefined ? { isFallback: true } : {};
    const plan = await claimPlan(folder, state?.plan, request, (allocate) =>
      state === undefined
        ? { ...planLab(request, allocate), ...fallback }
        : extendPlan(state.plan, request, allocate),
    );
    const next = { version: 1, plan, down: [] } as const;
    const down = plan.members.filter((member) => state?.down.includes(member.name));
    await logFault(folder.images, 'start', down, () => folder.create(next));
    if (isNew && !isUpstream(plan, 'apiserver')) await new SaveFolder(folder.images).setFirstDue(true);
    const lab = { folder, state: next, plan, driver: await driverOf(plan.driver, folder) };
    if (state !== undefined) {
      await stopChangedParts(lab, state.plan);
      await renewBalancer(lab, state.plan);
      await renewListener(lab, state.plan);
    }
    const code = await bringUp(lab, { waitMs: flags.wait, isPart: kind !== undefined });
    if (plan.listen !== undefined && plan.listen.address !== '127.0.0.1') {
      const port = apiAddress(plan).split(':').at(-1);
      const places = plan.listen.names.map((name) => `${name}:${port}`).join(', ');
      tell(`The API is listening on ${places}: anyone who can reach it can try to log in.`);
      tell(
        'Run "kubelab token create" to let other machines join, or "kubelab up --listen 127.0.0.1" to turn remote access off.',
      );
    }
    if (flags['merge-kubeconfig']) tell(`Switched to context "${await mergeIntoKubeconfig(lab)}"`);
    return code;
  },
};

export const up = defineCommand(spec);

export function upForKind(kind: KindCluster): Command {
  return defineCommand({ ...spec, run: (input) => spec.run(input, kind) });
}

/** Whether this driver has nodes that can run the control plane, if it is to be pods. */
function requireHosts(
  driver: DriverName,
  { controlPlanePods, apiservers }: Pick<LabRequest, 'controlPlanePods' | 'apiservers'>,
  current: LabPlan | undefined,
): void {
  if (controlPlanePods !== true) return;
  if (driver === 'hollow')
    throw new UsageError(
      'hollow nodes run no containers, so they cannot run the control plane',
      'use "--driver docker" or "--driver netns"; without "--control-plane", components are still shown as pods',
    );
  // A container's names and mounts are those that it was made with.
  if (driver === 'docker' && current !== undefined && apiservers > membersOf(current, 'apiserver').length)
    throw new UsageError(
      `the control-plane nodes of lab "${current.name}" are containers, so API servers cannot be added`,
      'set --apiservers when you create the lab',
    );
}

/** Restarts the balancer, because it forwards ports of nodes and only reads them at its start. */
async function renewBalancer(lab: OpenLab, before: LabPlan): Promise<void> {
  const countOf = (plan: LabPlan) => membersOf(plan, 'node').flatMap(({ node }) => node?.ports ?? []).length;
  const [balancer] = membersOf(lab.plan, 'lb');
  if (balancer === undefined || countOf(before) === countOf(lab.plan) || lab.plan.driver !== 'netns') return;
  const running = (await lab.driver.status(lab)).get(balancer.name)?.state === 'running';
  if (running) await lab.driver.stop(lab, balancer);
}

/** Certificates name the addresses by which the API is reached, and its servers and the balancer learn of others at their start. */
async function renewListener({ folder, plan, driver, ...lab }: OpenLab, before: LabPlan): Promise<void> {
  if (JSON.stringify(before.listen) === JSON.stringify(plan.listen)) return;
  const states = await driver.status({ folder, plan });
  for (const member of [...membersOf(plan, 'lb'), ...membersOf(plan, 'apiserver')]) {
    if (states.get(member.name)?.state === 'running') await driver.stop({ folder, plan, ...lab }, member);
    for (const end of ['crt', 'key'])
      await rm(join(folder.config(member.name), `pki/apiserver.${end}`), { force: true });
  }
}

const HISTORY_MIN_MS = 60_000;
const HISTORY_MAX_MS = 24 * 3_600_000;

function history(ms: number | undefined): number | undefined {
  if (ms === undefined || (ms >= HISTORY_MIN_MS && ms <= HISTORY_MAX_MS)) return ms;
  throw new UsageError('invalid argument for "--history" flag', 'use a duration from 1m to 24h');
}
