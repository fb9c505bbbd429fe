import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { homedir, networkInterfaces } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { quantityValue } from '@kubelab/api/quantity';
import { UsageError } from '@kubelab/component-base';
import { decodeText, readText } from '@kubelab/component-base/text';
import {
  type ApiListener,
  CONTROL_PLANE_MAX,
  controlPlaneNodes,
  DRIVER_NAMES,
  type DriverName,
  HOLLOW_NODES_MAX,
  IP_FAMILIES,
  type LabConfig,
  type LabPlan,
  type LabRequest,
  type MemberKind,
  membersOf,
  type NodeMount,
  NODES_MAX,
  workerCount,
} from '@kubelab/lab/plan';
import { invalidValue, oneOf } from '../core/flag-values.ts';
import { readKubeletArgs, requireValidMarks } from '../core/kubelet-args.ts';
import { NODE_CPU_MIN, NODE_MEMORY_MIN, PORT_MAX } from '../core/node-settings.ts';
import { unchangeable, WrongDriverError } from '../core/up-errors.ts';
import { TIMINGS } from '../suggestions.ts';
import { cniChoice } from './cni.ts';
import { expandK3dVariables } from './core/k3d-config.ts';
import type { UpFlags } from './flags.ts';
import { initChoice } from './init.ts';

export const FILE_BYTES_MAX = 1 << 20;
const NO_CONFIG: LabConfig = { notices: [] };
/** The defaults for a new lab. */
const USUAL = { driver: undefined, timings: 'lab', nodes: 3, etcd: 3, apiservers: 2 } as const;
const LIGHT = { driver: 'hollow', timings: 'light', nodes: 1, etcd: 1, apiservers: 1 } as const;

/** Reads a lab's configuration file. Relative paths are resolved against the file's folder, or, for a kind file, the working directory. */
export async function readConfigFile(path: string | undefined): Promise<LabConfig> {
  if (path === undefined) return NO_CONFIG;
  const text = await readText(path, FILE_BYTES_MAX).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') throw new UsageError(`file not found: ${path}`);
    throw error.code === 'EISDIR' ? new UsageError(`${path} is a folder`) : error;
  });
  return configOfText(text, path);
}

/**
 * Reads the files in `folder` whose names match `wanted`. A missing folder counts as empty, because it would be mounted as an empty folder.
 */
function readFolder(folder: string, wanted: RegExp): Record<string, string> {
  const names = existsSync(folder) ? readdirSync(folder).filter((name) => wanted.test(name)) : [];
  return Object.fromEntries(
    names.map((name) => [name, decodeText(readFileSync(resolve(folder, name)), join(folder, name))]),
  );
}

export async function configOfText(text: string, path: string): Promise<LabConfig> {
  const { contentOf, yamlDocuments, yamlValue } = await import('../yaml-file.ts');
  const { readLabConfig } = await import('./core/lab-config.ts');
  const expanded = expandK3dVariables(text, process.env);
  // Allow duplicate keys in a patch, as kind does.
  const parsePatch = (patch: string) =>
    yamlDocuments(patch, `${path}: a patch`)
      .map((document) => contentOf(document, `${path}: a patch`))
      .filter((value) => value !== null);
  const config = readLabConfig(yamlValue(expanded.text, path), path, parsePatch, (folder, wanted) =>
    readFolder(expandHome(folder, path), wanted),
  );
  const absolute = (file: string) => resolve(config.pathsFrom ?? dirname(path), expandHome(file, path));
  const { registries, nodes, store, upstreamDir, componentMounts } = config;
  const placed = (mounts: readonly NodeMount[] | undefined) =>
    mounts?.map((mount) =>
      mount.isInLab === true ? mount : { ...mount, hostPath: absolute(mount.hostPath) },
    );
  const ifNamed = (file: string | undefined) => file && absolute(file);
  return {
    ...config,
    upstreamDir: ifNamed(upstreamDir),
    store: store && {
      urls: store.urls,
      caFile: ifNamed(store.caFile),
      certFile: ifNamed(store.certFile),
      keyFile: ifNamed(store.keyFile),
    },
    notices: [...expanded.notices, ...config.notices],
    nodes: nodes?.map((node) => ({ ...node, mounts: placed(node.mounts) })),
    componentMounts:
      componentMounts &&
      Object.fromEntries(Object.entries(componentMounts).map(([part, mounts]) => [part, placed(mounts)])),
    registries: registries && { ...registries, certificates: registries.certificates?.map(absolute) },
  };
}

/** Expands `~`. Rejects other shell or Windows path syntax, because kubelab would create a folder with that literal name. */
function expandHome(file: string, source: string): string {
  if (/^~(\/|$)/.test(file)) return join(homedir(), file.slice(1));
  if (!/^([~$]|%\w+%|[a-z]:\\)/i.test(file)) return file;
  throw new UsageError(
    `${source}: cannot expand the path "${file}"`,
    'use an absolute path, or start it with "~/" or "./"',
  );
}

/**
 * Merges the settings for a lab. In order of precedence they come from the flags, the file, the existing lab and the defaults. Throws usage
 * errors.
 */
export function requestOf(
  name: string,
  flags: UpFlags,
  config: LabConfig,
  current: LabPlan | undefined,
): Omit<LabRequest, 'driver'> & { readonly driver: DriverName | undefined } {
  const driver = driverName(flags.driver) ?? config.driver;
  const light = isLight(name, flags, config, current);
  const usual = light ? LIGHT : USUAL;
  const have = (kind: MemberKind) => (current === undefined ? undefined : membersOf(current, kind).length);
  const etcd = count('etcd', flags.etcd ?? config.etcd, CONTROL_PLANE_MAX);
  if (current !== undefined) {
    if (driver !== undefined && driver !== current.driver)
      throw new UsageError(
        `lab "${name}" runs on the ${current.driver} driver`,
        `use another --name, or run "kubelab down --name ${name}" to delete the lab and all its data`,
      );
    if (etcd !== undefined && etcd !== have('etcd'))
      throw new UsageError(
        `lab "${name}" has ${have('etcd')} etcd members`,
        '"up" cannot change the number of etcd members',
      );
  }
  const runtime =
    oneOf('runtime', flags.runtime, ['docker', 'containerd', 'crio'], 'use docker, containerd or crio') ??
    config.runtime;
  if (current !== undefined && runtime !== undefined && runtime !== (current.runtime ?? 'docker'))
    throw unchangeable(`the nodes of lab "${name}" run ${current.runtime ?? 'docker'}`);
  const ipFamily = oneOf('ip-family', flags['ip-family'], IP_FAMILIES) ?? config.ipFamily;
  if (current !== undefined && ipFamily !== undefined && ipFamily !== (current.ipFamily ?? 'ipv4'))
    throw unchangeable(`lab "${name}" has the IP family ${current.ipFamily ?? 'ipv4'}`);
  requireValidMarks(config.nodes ?? []);
  const cni = cniChoice(flags.cni ?? config.cni, current);
  const init = initChoice(flags.init ?? config.init, { driver, runtime }, current);
  return {
    name,
    ipFamily,
    runtime: runtime ?? current?.runtime ?? (cni === 'none' ? 'containerd' : undefined),
    cni,
    light,
    driver: current?.driver ?? driver ?? usual.driver,
    ...init,
    timings:
      oneOf('timings', flags.timings, TIMINGS, 'use lab, light, repair or kubernetes') ??
      config.timings ??
      (init.init === 'systemd' ? 'repair' : usual.timings),
    nodes:
      count('nodes', flags.nodes ?? config.nodes?.length, HOLLOW_NODES_MAX) ??
      (current === undefined ? usual.nodes : workerCount(current)),
    controlPlanePods: controlPlanePods(name, flags['control-plane'], current),
    etcd: etcd ?? have('etcd') ?? usual.etcd,
    apiservers:
      count('apiservers', flags.apiservers ?? config.apiservers, CONTROL_PLANE_MAX) ??
      have('apiserver') ??
      usual.apiservers,
    nodeCpu: quantity('node-cpu', flags['node-cpu'], NODE_CPU_MIN) ?? current?.nodeCpu ?? '4',
    nodeMemory:
      quantity('node-memory', flags['node-memory'], NODE_MEMORY_MIN) ?? current?.nodeMemory ?? '4Gi',
    historyMs: history(flags.history),
    keptLogs: quantity('kept-logs', flags['kept-logs'], '0'),
    insecurePort: count('insecure-port', flags['insecure-port'] ?? config.insecurePort, PORT_MAX),
    apiPort: config.apiPort,
    listen: apiListener(flags.listen ?? config.apiAddress),
    certSans: config.certSans,
    nodeSettings: config.nodes,
    kubeletExtraArgs: { ...config.kubeletExtraArgs, ...readKubeletArgs(flags['kubelet-arg'] ?? []) },
    network: config.network,
    kindAddons: config.kindAddons,
    registries: config.registries,
    featureGates: switches(config.featureGates, flags['feature-gates']),
    runtimeConfig: switches(config.runtimeConfig, flags['runtime-config']),
  };
}

/**
 * Merges the feature gates or API versions from the configuration file with those from the flags. The flags take precedence. Returns
 * undefined if neither sets any, which leaves the current setting unchanged.
 */
function switches(
  file: readonly string[] | undefined,
  flags: readonly string[] = [],
): readonly string[] | undefined {
  const all = [...(file ?? []), ...flags];
  return all.length === 0 ? undefined : all;
}

/** Reports whether the lab is light, meaning that its members share one process. This cannot be changed for an existing lab. */
function isLight(name: string, flags: UpFlags, config: LabConfig, current: LabPlan | undefined): boolean {
  const light = flags.light ?? config.light ?? current?.light === true;
  if (light && flags['control-plane'] === 'pods')
    throw new UsageError(
      'the control plane of a light lab is one process, so it cannot run as pods',
      'use either a light lab or "--control-plane pods"',
    );
  const copies = Math.max(flags.etcd ?? config.etcd ?? 1, flags.apiservers ?? config.apiservers ?? 1);
  if (light && copies > 1 && (flags.driver ?? config.driver) === 'docker')
    throw new UsageError(
      'a light lab with the docker driver can have only one etcd member and one API server',
      'use "--driver netns" or "--driver hollow" for more',
    );
  if (current === undefined) return light;
  if (light !== (current.light === true))
    throw unchangeable(`lab "${name}" is ${light ? 'not ' : ''}a light lab`);
  const have = membersOf(current, 'apiserver').length;
  if (light && (flags.apiservers ?? config.apiservers ?? have) > have)
    throw new UsageError(
      'API servers cannot be added to a light lab',
      'set --apiservers when you create the lab',
    );
  return light;
}

/** Reports whether the control plane runs as pods. This cannot be changed for an existing lab. */
function controlPlanePods(name: string, text: string | undefined, current: LabPlan | undefined): boolean {
  oneOf('control-plane', text, ['processes', 'pods'], 'use processes or pods');
  if (current === undefined) return text === 'pods';
  const hasPods = controlPlaneNodes(current).size > 0;
  if (text !== undefined && (text === 'pods') !== hasPods)
    throw unchangeable(`the control plane of lab "${name}" runs as ${hasPods ? 'pods' : 'processes'}`);
  return hasPods;
}

/**
 * Throws a usage error if the lab has too many nodes for a driver that runs containers. kubelab does not switch to hollow nodes
 * automatically in this case.
 */
export function requireRoom({ driver, nodes }: ReturnType<typeof requestOf>): void {
  if (driver === 'hollow' || nodes <= NODES_MAX) return;
  throw new WrongDriverError(
    `a lab whose nodes run containers can have at most ${NODES_MAX} nodes`,
    `use "--driver hollow" for up to ${HOLLOW_NODES_MAX} nodes`,
    ['hollow'],
  );
}

export function driverName(text: string | undefined): DriverName | undefined {
  return oneOf('driver', text, DRIVER_NAMES, 'use docker, netns or hollow');
}

function count(flag: string, value: number | undefined, most: number): number | undefined {
  if (value === undefined || (Number.isInteger(value) && value >= 1 && value <= most)) return value;
  throw invalidValue(flag, value, `use an integer from 1 to ${most}`);
}

function quantity(flag: string, text: string | undefined, least: string): string | undefined {
  if (text === undefined || (quantityValue(text) ?? 0) >= (quantityValue(least) ?? 0)) return text;
  throw invalidValue(flag, text, `use a quantity such as 2, 500m or 4Gi; the minimum is ${least}`);
}

/** Throws a usage error if the control plane should run as pods, but this driver's nodes cannot run it. */
export function requireHosts(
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
  // Reject a request to add API servers, because a container's host names and mounts are fixed when it is created.
  if (driver === 'docker' && current !== undefined && apiservers > membersOf(current, 'apiserver').length)
    throw new UsageError(
      `the control-plane nodes of lab "${current.name}" are containers, so API servers cannot be added`,
      'set --apiservers when you create the lab',
    );
}

const HISTORY_MIN_MS = 60_000;
const HISTORY_MAX_MS = 24 * 3_600_000;

function history(ms: number | undefined): number | undefined {
  if (ms === undefined || (ms >= HISTORY_MIN_MS && ms <= HISTORY_MAX_MS)) return ms;
  throw new UsageError('invalid argument for "--history" flag', 'use a duration from 1m to 24h');
}

const ANY = '0.0.0.0';
/** Matches the network interfaces of container engines and labs, which other machines cannot reach. */
const INNER = /^(docker|br-|veth|cni|virbr|kubelab)/;

/** Resolves `--listen`, which is one of this machine's addresses or 0.0.0.0 for all of them. */
function apiListener(address: string | undefined): ApiListener | undefined {
  if (address === undefined) return undefined;
  if (address === '127.0.0.1' || address === 'localhost')
    return { address: '127.0.0.1', names: ['127.0.0.1'] };
  const all = Object.entries(networkInterfaces()).flatMap(([name, list = []]) =>
    list.filter(({ family, internal }) => family === 'IPv4' && !internal).map((each) => ({ ...each, name })),
  );
  const own = all.filter(({ name }) => !INNER.test(name)).map((each) => each.address);
  if (address === ANY) return own.length > 0 ? { address, names: own } : apiListener('127.0.0.1');
  // Accept any local address, even a container engine's bridge address. Listening there makes the API reachable from containers.
  if (all.some((each) => each.address === address)) return { address, names: [address] };
  throw new UsageError(
    `"${address}" is not an IPv4 address of this machine`,
    own.length === 0
      ? 'this machine has only a loopback address'
      : `use one of ${own.join(', ')}, or ${ANY} to listen on all addresses`,
  );
}
