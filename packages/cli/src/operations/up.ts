import { join } from 'node:path';
import { errorMessage, harmless } from '@kubelab/component-base/errors';
import { pathExists } from '@kubelab/component-base/path-exists';
import {
  inTurns,
  LabFolder,
  logFault,
  type OpenLab,
  openCompose,
  openFolder,
  readMigrated,
} from '@kubelab/lab';
import { claimPlan, hostPorts, takeCreationLock } from '@kubelab/lab/folder';
import {
  type Allocator,
  changePlan,
  describeDriver,
  describeLab,
  findMember,
  gapsNotice,
  hostCount,
  kubeProxyOptionsOf,
  type LabConfig,
  type LabPlan,
  type LabRequest,
  membersOf,
  planLab,
  requireCapability,
  withGaps,
} from '@kubelab/lab/plan';
import { applyPublishing, publishedPorts } from '@kubelab/lab/processes';
import { SaveFolder } from '@kubelab/lab/saves';
import { awaitFinisher } from '../cluster/finisher.ts';
import { storePlan } from '../cluster/restart.ts';
import { readKubeletArgs } from '../core/kubelet-args.ts';
import { collectNotices, requireSupported } from '../core/notices.ts';
import { requireFeatures } from '../core/restrictions.ts';
import { chooseKindNetwork } from '../kind/network.ts';
import type { Reporter } from '../reporter.ts';
import { usableDriver } from '../up/choose-driver.ts';
import { chooseParts } from '../up/choose-parts.ts';
import { chooseRuntime, requireCrio } from '../up/choose-runtime.ts';
import { requireCompatible } from '../up/compatibility.ts';
import { checkAddons, chooseAddons } from '../up/core/addons.ts';
import { describeChanges } from '../up/core/changes.ts';
import { keptLists, requireApplicable } from '../up/core/kept-settings.ts';
import { withLike } from '../up/core/like.ts';
import { nodesOfRequest } from '../up/core/node-order.ts';
import { choosePublishing } from '../up/core/publishing.ts';
import { needsContainerd, withinDriverLimits } from '../up/driver-limits.ts';
import { requireOwnManifests } from '../up/edited-manifests.ts';
import type { UpFlags } from '../up/flags.ts';
import { requireOwnVersion } from '../up/other-version.ts';
import { proxyChoice, requireProxyMode } from '../up/proxy-mode.ts';
import { requestOf, requireHosts, requireRoom, unusualDefaults, withoutOverridden } from '../up/request.ts';
import { bringUp, type StartedLab } from './start.ts';

export interface UpOptions {
  readonly name: string;
  /** The settings from flags, which take precedence over `config`. */
  readonly settings: UpFlags;
  /** The lab's configuration. Its `notices` are reported only after the settings have been validated. */
  readonly config: LabConfig;
  /** With `--like minikube`, the name of the context and of the first node. The default is `minikube`. */
  readonly profile?: string | undefined;
  /** Reports a notice, such as about a setting that cannot matter. The default is the reporter's `info`. */
  readonly notify?: (notice: string) => void;
  /** The name of the cluster, if `kubelab kind` creates the lab. */
  readonly kindCluster?: string;
  /** How to ask for hollow nodes with the caller's options. If it is set, the user is not offered them. */
  readonly insteadOfHollow?: string;
  /**
   * True if a new lab takes no well-known ports, and publishes no Services unless its settings ask for that.
   */
  readonly isForTests?: boolean;
  /** True if the members that the user has stopped stay down, unless the whole lab is stopped. */
  readonly keepsStopped?: boolean;
  /** True if the caller already holds the lab's creation lock. */
  readonly hasLock?: boolean;
}

/**
 * Creates a lab or extends an existing one, starts it, and waits until it is ready. Invalid settings change
 * nothing.
 */
export async function upLab(options: UpOptions, report: Reporter): Promise<StartedLab> {
  const folder = new LabFolder(options.name);
  await using _lock = options.hasLock === true ? undefined : await takeCreationLock(folder, report.info);
  await awaitFinisher(folder, report.info);
  const { request, ...found } = await resolveRequest(options, (await folder.read())?.plan, report);
  await folder.requireOwn();
  // Migrate first, so that undoing a change does not bring back the old form.
  const state = await readMigrated(folder);
  if (
    state === undefined &&
    (await openCompose(folder.name).catch(harmless('only a notice depends on it'))) !== undefined
  )
    report.info(
      `Compose has a lab in this folder. This creates a second lab, which kubelab's commands use until you run "kubelab down".`,
    );
  const warn = options.notify ?? ((notice: string) => report.warn(`warning: ${notice}`));
  const lab = await (state === undefined
    ? createLab(folder, request, found, warn)
    : extendLab(await openFolder(folder), { request, ...found }, options, report));

  const { wait } = options.settings;
  return await bringUp(lab, report, wait, async (nodes) => {
    if (state === undefined || JSON.stringify(state.plan) === JSON.stringify(lab.plan)) return;
    report.warn(`Undoing the changes to lab "${folder.name}", because ${nodes} did not restart.`);
    await undoChange(lab, state.plan, report, wait).catch((error: unknown) =>
      report.warn(`warning: ${errorMessage(error)}`),
    );
  });
}

/** Gives the lab its earlier plan back, and makes it match that plan. */
async function undoChange(
  { folder }: OpenLab,
  plan: LabPlan,
  report: Reporter,
  waitMs?: number,
): Promise<void> {
  const lab = await openFolder(folder);
  const added = membersOf(lab.plan, 'node').filter(({ name }) => findMember(plan, name) === undefined);
  await inTurns(added, (node) => lab.driver.discard(lab, node));
  await bringUp(await storePlan(lab, plan), report, waitMs);
}

/** The fields of a plan that are not settings, such as the results of probing the machine. */
type Findings = Pick<LabPlan, 'isFallback' | 'gaps'>;
type ResolvedRequest = { readonly request: LabRequest } & Findings;

/**
 * Plans a new lab and writes its folder, without starting it. Warns about kernel features that the nodes
 * lack. The caller must hold the creation lock.
 */
export async function createLab(
  folder: LabFolder,
  request: LabRequest,
  { isFallback, gaps = [] }: Findings,
  warn: Reporter['warn'],
): Promise<OpenLab> {
  const plan = await claimPlan(folder, undefined, request, (allocate) => ({
    ...withGaps(planLab(request, allocate), gaps),
    ...(isFallback && { isFallback }),
  }));
  if (gaps.length > 0) warn(gapsNotice(gaps));
  await folder.create({ version: 1, plan, down: [] });
  if (describeLab(plan).canBeSaved) await new SaveFolder(folder.images).setFirstDue(true);
  return openFolder(folder);
}

/** Stores the plan that the request asks for. `bringUp` then makes the running lab match it. */
async function extendLab(
  existing: OpenLab,
  { request, gaps }: ResolvedRequest,
  { keepsStopped }: UpOptions,
  report: Reporter,
): Promise<OpenLab> {
  const { folder, state } = existing;
  // The lab's publisher may be listening on a port that a node is about to get.
  const wanted = hostPorts(request);
  const published =
    wanted.length === 0
      ? []
      : await publishedPorts({ folder, plan: state.plan }).catch(
          harmless('a port that it holds is then reported as in use'),
        );
  const held = wanted.filter((port) => published?.some((each) => each.hostPort === port && !each.problem));
  const change = (allocate: Allocator) => changePlan(withGaps(state.plan, gaps ?? []), request, allocate);
  const plan = await claimPlan(folder, state.plan, request, change, held);
  await requireOwnManifests(existing, plan);

  // Without an API server nothing can be changed, so the whole lab is started.
  const hasApi = membersOf(plan, 'apiserver').some(({ name }) => !state.down.includes(name));
  const down = keepsStopped === true && hasApi ? state.down : [];
  const starting = plan.members.filter(({ name }) => state.down.includes(name) && !down.includes(name));
  await folder.create(state);
  let lab = existing;
  await logFault(
    folder.images,
    'start',
    starting,
    async () => void (lab = await storePlan(existing, plan, down)),
  );
  for (const line of describeChanges(state.plan, plan, starting)) report.info(line);

  // A lab without certificates has never started, because its creation was interrupted.
  if (describeLab(plan).canBeSaved && !pathExists(join(folder.path, 'pki')))
    await new SaveFolder(folder.images).setFirstDue(true);
  if (held.length > 0) await applyPublishing(lab);
  return lab;
}

/**
 * Validates the settings, and chooses the driver, the container runtime and the programs of the control
 * plane.
 */
export async function resolveRequest(
  { name, settings, config: file, profile, kindCluster, insteadOfHollow, notify, isForTests }: UpOptions,
  current: LabPlan | undefined,
  report: Reporter,
): Promise<ResolvedRequest> {
  const kubeletFlags = readKubeletArgs(settings['kubelet-arg'] ?? []);
  const given = withoutOverridden(
    settings.like === undefined ? file : withLike(file, { like: settings.like, profile }, current),
    kubeletFlags,
  );
  const wanted = { ...requestOf(name, settings, given, current), kindCluster };
  requireRoom(wanted);
  const addons = chooseAddons(settings.addons, given, current);
  if (current !== undefined) {
    requireCapability(current, 'hasControlPlane', 'choose another --name');
    requireApplicable(wanted, current, kubeletFlags);
  }

  // Check what does not depend on the driver first, because choosing one may install packages.
  const { tell, found } = collectNotices(file);
  requireSupported(found());
  await requireOwnVersion(found().otherVersions, report);

  for (const notice of current === undefined ? unusualDefaults(settings, given) : keptLists(wanted, current))
    tell(notice);
  const choice = {
    mayInstall: settings.yes === true,
    allowsHollow: settings['allow-hollow'],
    insteadOfHollow,
    report,
  };
  const known = current && describeLab(current);
  // If host features were missing last time, check the machine again, because the user may have installed
  // them in the meantime.
  const isStale = known?.usesHostPrograms === true && known.gaps.length > 0;
  const { driver, gaps = [] } =
    current === undefined || isStale ? await usableDriver(current?.driver ?? wanted.driver, choice) : current;
  requireCompatible({ ...wanted, driver }, settings, given);
  requireHosts(driver, wanted, current);
  const config = withinDriverLimits(given, describeDriver(driver), tell);
  const proxy = proxyChoice(settings, { ...current, ...kubeProxyOptionsOf(config) });
  await requireProxyMode({ ...proxy, driver, kindCluster }, choice);
  const parts = await chooseParts(settings, config, { ...wanted, driver }, current, report.warn);
  const runtime =
    wanted.runtime ??
    (current === undefined
      ? ((await chooseRuntime(driver, report.info)) ?? (needsContainerd(config) ? 'containerd' : undefined))
      : undefined);
  if (needsContainerd(config) && runtime !== 'containerd')
    tell.reject(
      'the registry configuration',
      'config_path, insecure_skip_verify and mirrors of other registries than Docker Hub need containerd',
    );
  if (
    (settings['publish-services'] ?? file.publishServices ?? 'none') !== 'none' &&
    !describeDriver(driver).hasPodNetwork
  )
    tell.reject('publishing Services', 'hollow nodes have no network');
  checkAddons(settings.addons, file, { driver, parts }, tell);
  requireSupported(found());

  requireFeatures(gaps, { runtime, ...proxy });
  if (runtime === 'crio') await requireCrio(driver);
  const isOnKindNetwork =
    current === undefined && (await chooseKindNetwork(config, { driver, kindCluster }, tell));
  const isNew = current === undefined;
  const publishServices = choosePublishing({ ...wanted, driver }, { isNew, isForTests });
  for (const notice of found().notices) (notify ?? report.info)(notice);

  const { workers: _, ...nodes } = nodesOfRequest(config.nodes, hostCount(wanted, current), current);
  return {
    gaps,
    request: {
      ...wanted,
      ...proxy,
      ...nodes,
      addons,
      publishServices,
      driver,
      runtime,
      parts,
      isOnKindNetwork,
      isForTests,
    },
    isFallback: wanted.driver === undefined && !describeDriver(driver).hasContainers,
  };
}
