import { execFile } from 'node:child_process';
import { statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { errorMessage, UsageError } from '@kubelab/component-base';
import {
  AUDIT_LOG,
  componentFiles,
  isSetByLab,
  isUpstream,
  type LabConfig,
  type LabPlan,
  type LabRequest,
  labNetworks,
  type OutsideStore,
  PARTS,
  type Part,
  type PartArgs,
  type PartChoices,
  PROGRAM_NAMES,
  readParts,
  repeated,
  withArgs,
} from '@kubelab/lab/plan';
import { findProgram, isProgram } from '@kubelab/lab/processes';
import { clientOfStore } from '../cluster/clients.ts';
import { checkGateEffects } from '../core/gate-effects.ts';
import { flagProblem, splitKubeletArg } from '../core/kubelet-args.ts';
import { collectNotices, requireSupported } from '../core/notices.ts';
import { unchangeable } from '../core/up-errors.ts';
import { requireCompatible } from './compatibility.ts';
import type { UpFlags } from './flags.ts';
import { checkVersions, type ProgramVersion } from './upstream-versions.ts';

type Wanted = Pick<
  LabRequest,
  'driver' | 'init' | 'light' | 'controlPlanePods' | 'ipFamily' | 'network' | 'featureGates'
>;

const ANSWER_MS = 60_000;

/**
 * Chooses the control plane's programs and their flags. The flags of `kubelab up` override the configuration
 * file, which overrides the existing lab's settings. Throws a usage error for every problem that can be
 * detected before the lab is changed.
 */
export async function chooseParts(
  flags: UpFlags,
  config: LabConfig,
  wanted: Wanted,
  current: LabPlan | undefined,
  warn: (line: string) => void,
): Promise<PartChoices> {
  const named = flags.upstream?.length ? readParts(flags.upstream, '"--upstream" flag') : config.upstream;
  const parts = named ?? PARTS.filter((part) => isUpstream(current ?? {}, part));
  const folder = flags['upstream-dir'] ?? config.upstreamDir;
  if (folder !== undefined && parts.length === 0 && flags.upstream?.includes('none') !== true)
    throw new UsageError(
      '"--upstream-dir" requires "--upstream"',
      'use "--upstream all" to select all four components',
    );
  const store = storeOf(flags, config) ?? current?.store;
  const controlPlane = wanted.controlPlanePods === true ? 'pods' : 'processes';
  const outside = { upstream: parts.length > 0, store: store !== undefined };
  requireCompatible({ ...wanted, controlPlane, ...outside }, flags, config);
  if (store !== undefined && (parts.includes('etcd') || (flags.etcd ?? config.etcd) !== undefined))
    throw new UsageError(
      'a lab with "--store" has no etcd members of its own',
      'remove "--etcd", and remove etcd from "--upstream"',
    );
  // Upstream's components follow every gate.
  if (parts.every((part) => part === 'etcd')) requireGateEffects(wanted.featureGates ?? [], warn);
  if (parts.includes('apiserver')) requireIpv4First(wanted, current);
  if (current !== undefined) requireSameStore(current, parts.includes('etcd'), store);

  const upstream: Partial<Record<Part, string>> = {};
  for (const part of parts) upstream[part] = await programFor(part, folder, current?.upstream?.[part]);
  const isFixed = current !== undefined && (wanted.driver === 'docker' || wanted.controlPlanePods === true);
  const differ = (a: object = {}, b: object = {}) => JSON.stringify(a) !== JSON.stringify(b);
  const extraArgs = argsOf(flags, config, current?.extraArgs);
  if (store !== undefined && extraArgs.etcd !== undefined)
    throw new UsageError('a lab with "--store" has no etcd members of its own to pass flags to');
  if (isFixed && differ(extraArgs, current.extraArgs))
    throw unchangeable(
      `the control plane of lab "${current.name}" runs in containers, whose flags cannot be changed`,
    );
  const componentMounts = config.componentMounts ?? current?.componentMounts;
  if (isFixed && differ(componentMounts, current.componentMounts))
    throw unchangeable(
      `the control plane of lab "${current.name}" runs in containers, whose extraVolumes cannot be changed`,
    );
  requireFiles({ extraArgs, componentMounts }, wanted);
  const versions: Partial<Record<Part, ProgramVersion>> = {};
  await Promise.all(
    PARTS.map(async (part) => {
      const version = await checkArgs(part, upstream[part], extraArgs[part]);
      if (version !== undefined) versions[part] = version;
    }),
  );
  for (const warning of checkVersions(versions, extraArgs)) warn(`warning: ${warning}`);
  if (current === undefined && store !== undefined) await requireUnusedStore(store);
  return {
    upstream: unlessEmpty(upstream),
    store,
    extraArgs: unlessEmpty(extraArgs),
    ...(componentMounts && { componentMounts }),
  };
}

function requireGateEffects(gates: readonly string[], warn: (line: string) => void): void {
  const { tell, found } = collectNotices();
  checkGateEffects(gates, tell);
  requireSupported(found());
  for (const notice of found().notices) warn(`warning: ${notice}`);
}

/**
 * Checks the files that component flags refer to. Otherwise a missing file would be mounted as a new, empty
 * folder.
 */
function requireFiles({ extraArgs, componentMounts }: PartChoices, { controlPlanePods }: Wanted): void {
  if (componentMounts !== undefined && controlPlanePods === true)
    throw new UsageError(
      'a control plane that runs as pods cannot use files mounted by a kind configuration',
      'remove "--control-plane pods"',
    );
  for (const part of PARTS)
    for (const { flag, path, mount } of componentFiles(
      extraArgs?.[part] ?? {},
      componentMounts?.[part] ?? [],
    ))
      if (flag !== AUDIT_LOG && statSync(mount.hostPath, { throwIfNoEntry: false })?.isFile() !== true)
        throw new UsageError(
          `--${flag}=${path} of ${PROGRAM_NAMES[part]}: file not found: ${mount.hostPath}`,
        );
}

function unlessEmpty<T extends object>(value: T): T | undefined {
  return Object.keys(value).length === 0 ? undefined : value;
}

/**
 * Throws a usage error if the primary IP family is IPv6. kube-apiserver can listen on only one address, but
 * it would need two: an IPv4 address for the load balancer, and an IPv6 address for pods, which use the
 * primary family.
 */
function requireIpv4First({ ipFamily, network }: Wanted, current: LabPlan | undefined): void {
  const { serviceCidr } = current ?? labNetworks(ipFamily ?? 'ipv4', network);
  if (serviceCidr.split(',')[0]?.includes(':') === true)
    throw new UsageError(
      'kube-apiserver listens on only one address, but a lab whose primary IP family is IPv6 needs two',
      'use "--ip-family dual"',
    );
}

function requireSameStore(current: LabPlan, isEtcd: boolean, store: OutsideStore | undefined): void {
  const hint = 'another --name; "kubelab export" writes the objects as manifests that you can apply there';
  if (isUpstream(current, 'etcd') !== isEtcd)
    throw new UsageError(
      `the datastore of lab "${current.name}" is ${isEtcd ? "kubelab's" : 'etcd'}, and the other implementation cannot read its files`,
      `${isEtcd ? 'remove "etcd" from' : 'include "etcd" in'} the --upstream list, or use ${hint}`,
    );
  if (store !== undefined && current.store === undefined)
    throw new UsageError(`lab "${current.name}" already has its own etcd`, hint);
}

/**
 * Returns the path of a component's upstream binary. If `folder` is given, the binary must be there.
 * Otherwise the lab's current binary (`had`) is reused, or PATH is searched if there is none.
 */
export async function programFor(
  part: Part,
  folder: string | undefined,
  had: string | undefined,
): Promise<string> {
  const name = PROGRAM_NAMES[part];
  const known = folder === undefined ? had : join(resolve(folder), name);
  if (known !== undefined && (await isProgram(known))) return known;
  const found = folder === undefined ? await findProgram(name) : undefined;
  if (found !== undefined) return found;
  throw new UsageError(
    `${name} not found in ${folder ?? 'PATH'}`,
    'set "--upstream-dir" to the folder that contains it; see docs/upstream.md for where to get it',
  );
}

function storeOf(flags: UpFlags, config: LabConfig): OutsideStore | undefined {
  const file = (name: 'ca' | 'cert' | 'key') => {
    const path = flags[`store-${name}-file`];
    return path === undefined ? config.store?.[`${name}File`] : resolve(path);
  };
  const urls = flags.store?.length ? flags.store : (config.store?.urls ?? []);
  const files = { caFile: file('ca'), certFile: file('cert'), keyFile: file('key') };
  const hasFiles = Object.values(files).some((path) => path !== undefined);
  if (urls.length === 0) {
    if (hasFiles)
      throw new UsageError(
        'certificates for an external etcd were given, but no URLs',
        'specify the URLs with "--store"',
      );
    return undefined;
  }
  const scheme = hasFiles || urls[0]?.startsWith('http:') !== true ? 'https' : 'http';
  const wrong = urls.find((url) => !new RegExp(`^${scheme}://[^/@]+:\\d+$`).test(url));
  if (wrong !== undefined)
    throw new UsageError(`invalid etcd URL "${wrong}"`, `expected ${scheme}://host:port`);
  if (scheme === 'https' && files.caFile === undefined)
    throw new UsageError(
      'the CA certificate of the external etcd is required',
      'specify it with "--store-ca-file"',
    );
  if ((files.certFile === undefined) !== (files.keyFile === undefined))
    throw new UsageError(
      'a client certificate and its key must be given together',
      'use both "--store-cert-file" and "--store-key-file"',
    );
  return { urls, ...files };
}

/**
 * Returns each component's extra flags. New flags replace all of the component's old flags, and the value
 * `none` clears them.
 */
function argsOf(flags: UpFlags, config: LabConfig, had: PartArgs = {}): PartArgs {
  return Object.fromEntries(
    PARTS.flatMap((part) => {
      const words = flags[`${part}-arg`] ?? [];
      const ofFile = config.extraArgs?.[part];
      const given = new Map<string, string>();
      for (const [name, value] of words.filter((word) => word !== 'none').map(splitKubeletArg))
        given.set(name, repeated(given.get(name), value));
      const args =
        words.length === 0 && ofFile === undefined
          ? had[part]
          : unlessEmpty({ ...ofFile, ...Object.fromEntries(given) });
      return args === undefined ? [] : [[part, args]];
    }),
  );
}

/**
 * Validates a component's extra flags. An upstream binary is run with these flags plus `--version`, which
 * works because it parses all flags before it prints its version. That run also shows that the binary works
 * on this machine.
 */
async function checkArgs(
  part: Part,
  program: string | undefined,
  args: PartArgs[Part],
): Promise<ProgramVersion | undefined> {
  const own = Object.keys(args ?? {}).find((name) => isSetByLab(part, name));
  // UP-1: users cannot change the address that a component listens on.
  if (own !== undefined)
    throw new UsageError(`the ${part} flag --${own} is managed by kubelab and cannot be set`);
  const argv = withArgs([], args);
  if (program !== undefined) {
    const { stdout } = await promisify(execFile)(program, [...argv, '--version'], {
      timeout: ANSWER_MS,
    }).catch((error: unknown) => {
      const { stderr = '' } = error as { stderr?: string };
      const lines = stderr.split('\n').filter((line) => line.trim() !== '');
      const reason = lines.find((line) => /^(error: |flag provided|invalid )/i.test(line)) ?? lines[0];
      throw new UsageError(`cannot start ${program}: ${reason ?? errorMessage(error)}`);
    });
    return { program, output: stdout };
  }
  if (args === undefined) return undefined;
  const { SPECS } = await import('../kind/core/kubeadm/component-flags.ts');
  const problem = flagProblem(SPECS[part], argv);
  if (problem !== undefined)
    throw new UsageError(`invalid argument for "--${part}-arg" flag: ${problem.message}`, problem.hint);
  return undefined;
}

/**
 * The etcd key range in which each running API server keeps a key. The key expires soon after its server
 * exits.
 */
const API_SERVERS = {
  key: Buffer.from('/registry/masterleases/'),
  rangeEnd: Buffer.from('/registry/masterleases0'),
};

/** Throws a usage error if etcd does not respond, or if a running cluster already uses it. */
async function requireUnusedStore(store: OutsideStore): Promise<void> {
  const where = `etcd at ${store.urls.join(',')}`;
  const refuse = (error: unknown): never => {
    throw new UsageError(`${where} cannot be used: ${errorMessage(error)}`);
  };
  using client = await clientOfStore(store).catch(refuse);
  const { kvs } = await client.range(API_SERVERS).catch(refuse);
  if (kvs.length > 0)
    throw new UsageError(
      `${where} is in use by the API servers of another cluster, whose objects this lab would change`,
      'use an etcd cluster that no other Kubernetes cluster uses',
    );
}
