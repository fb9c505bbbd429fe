import { UsageError } from '@kubelab/component-base';
import {
  controlPlaneNodes,
  type Defined,
  type DriverName,
  HOLLOW_NODES_MAX,
  hasChoices,
  hostCount,
  IMPLIED_DEFAULTS,
  isChangeable,
  type KubeletArgs,
  type LabConfig,
  type LabPlan,
  type LabRequest,
  membersOf,
  NODES_MAX,
  pickSettings,
  type Setting,
  SETTING_LIST,
  type SettingValues,
  workerCount,
} from '@kubelab/lab/plan';
import { readKubeletArgs, requireValidMarks } from '../core/kubelet-args.ts';
import { WrongDriverError } from '../core/up-errors.ts';
import { apiListener } from './api-listener.ts';
import { requireCompatible } from './compatibility.ts';
import { nodesOfRequest } from './core/node-order.ts';
import type { UpFlags } from './flags.ts';
import { requireUnchanged, requireValid, settingsOfFlags } from './setting-values.ts';

/** The defaults for a new lab. Those of changeable settings are applied when a component starts. */
const DEFAULTS = Object.fromEntries(
  SETTING_LIST.filter((setting) => !isChangeable(setting)).map((setting) => [setting.name, setting.default]),
) as Pick<LabRequest, 'timings' | 'nodes' | 'etcd' | 'apiservers' | 'nodeCpu' | 'nodeMemory'>;

/**
 * Merges the settings for a lab. In order of precedence they come from the flags, the file, the existing lab
 * and the defaults. Throws usage errors.
 */
export function requestOf(
  name: string,
  flags: UpFlags,
  config: LabConfig,
  current: LabPlan | undefined,
): Omit<LabRequest, 'driver'> & { readonly driver: DriverName | undefined } {
  const given = givenSettings(flags, config);
  const existing = current && existingSettings(current);
  const apiPort = current && membersOf(current, 'lb')[0]?.published.rest;
  const chosen = { ...existing, ...given };
  const implied = IMPLIED_DEFAULTS.filter(([when]) => hasChoices(chosen, when)).map(
    ([, defaults]) => defaults,
  );
  const settings = {
    ...DEFAULTS,
    ...pickSettings(Object.assign({}, ...implied) as SettingValues, () => true),
    ...(hasSingleControlPlane(given) && { etcd: 1, apiservers: 1 }),
    ...chosen,
  };
  const check = (...names: (keyof SettingValues)[]) => {
    for (const each of names) {
      requireValid(each, given);
      // A plan without a runtime uses Docker.
      if (existing !== undefined)
        requireUnchanged(each, name, given, { runtime: 'docker', apiPort, ...existing });
    }
  };
  // Of several mistakes, the most basic one is reported. The last line checks all settings.
  requireValid('driver', given);
  check('light');
  if (settings.light === true && settings.apiservers > (existing?.apiservers ?? Infinity))
    throw new UsageError(
      'API servers cannot be added to a light lab',
      'set --apiservers when you create the lab',
    );
  requireValid('etcd', given);
  check('driver', 'etcd', 'runtime', 'ipFamily');
  requireValidMarks(config.nodes ?? []);
  check('cni', 'init');
  check('timings', 'nodes', ...(Object.keys(given) as (keyof SettingValues)[]));
  requireCompatible(settings, flags, config);

  const controlPlanePods = settings.controlPlane === 'pods';
  const { workers, ...ofFile } = nodesOfRequest(
    config.nodes,
    hostCount({ ...settings, controlPlanePods }, current),
    current,
  );
  return {
    ...settings,
    ...ofFile,
    nodes: flags.nodes ?? workers ?? settings.nodes,
    name,
    driver: settings.driver,
    controlPlanePods,
    listen: apiListener(flags.listen ?? config.apiAddress),
    certSans: config.certSans,
    kubeletExtraArgs: { ...config.kubeletExtraArgs, ...readKubeletArgs(flags['kubelet-arg'] ?? []) },
    network: config.network,
    kindAddons: config.kindAddons,
    registries: config.registries,
    featureGates: switches(config.featureGates, flags['feature-gates']),
    runtimeConfig: switches(config.runtimeConfig, flags['runtime-config']),
  };
}

/** Removes the kubelet flags that the command line overrides from the file's node entries. */
export function withoutOverridden(config: LabConfig, overrides: KubeletArgs): LabConfig {
  if (config.nodes === undefined) return config;
  const nodes = config.nodes.map((node) => {
    if (node.kubeletExtraArgs === undefined) return node;
    const kept = Object.entries(node.kubeletExtraArgs).filter(([flag]) => !(flag in overrides));
    return { ...node, kubeletExtraArgs: Object.fromEntries(kept) };
  });
  return { ...config, nodes };
}

/** Whether a new lab is so large that replicas would take much of the CPU time that its nodes need. */
function hasSingleControlPlane({
  nodes = 0,
  etcd,
  apiservers,
  controlPlane,
}: Defined<SettingValues>): boolean {
  return nodes > NODES_MAX && etcd === undefined && apiservers === undefined && controlPlane !== 'pods';
}

/** Returns the notices about defaults that differ from those of an ordinary lab. */
export function unusualDefaults(flags: UpFlags, config: LabConfig): string[] {
  const given = givenSettings(flags, config);
  if (!hasSingleControlPlane(given) || given.light === true) return [];
  return [
    `A lab with more than ${NODES_MAX} nodes gets one etcd member and one API server. ` +
      'To try a failover, create it with "--etcd 3 --apiservers 2".',
  ];
}

/**
 * Returns the single values from the flags and the file. kube-proxy's options depend on the driver, so
 * `proxy-mode.ts` adds them later.
 */
function givenSettings(flags: UpFlags, config: LabConfig): Defined<SettingValues> {
  const isWanted = ({ isCompound, passTo }: Setting) => !isCompound && passTo?.component !== 'kube-proxy';
  return pickSettings({ ...config, nodes: config.nodes?.length, ...settingsOfFlags(flags) }, isWanted);
}

/**
 * Returns the settings that a lab was created with, and its size. The changeable settings stay in the plan
 * unless they are given.
 */
function existingSettings(plan: LabPlan): Defined<SettingValues> {
  return {
    ...pickSettings(plan, (setting) => !isChangeable(setting)),
    nodes: workerCount(plan),
    etcd: membersOf(plan, 'etcd').length,
    apiservers: membersOf(plan, 'apiserver').length,
    controlPlane: controlPlaneNodes(plan).size > 0 ? 'pods' : 'processes',
  };
}

/**
 * Merges the feature gates or API versions from the configuration file with those from the flags. The flags
 * take precedence. Returns undefined if neither sets any, which leaves the current setting unchanged.
 */
function switches(
  file: readonly string[] | undefined,
  flags: readonly string[] = [],
): readonly string[] | undefined {
  const all = [...(file ?? []), ...flags];
  return all.length === 0 ? undefined : all;
}

/**
 * Throws a usage error if the lab has too many nodes for a driver that runs containers. kubelab does not
 * switch to hollow nodes automatically in this case.
 */
export function requireRoom({ driver, nodes }: ReturnType<typeof requestOf>): void {
  if (driver === 'hollow' || nodes <= NODES_MAX) return;
  throw new WrongDriverError(
    `a lab whose nodes run containers can have at most ${NODES_MAX} nodes`,
    `use "--driver hollow" for up to ${HOLLOW_NODES_MAX} nodes`,
    ['hollow'],
  );
}

/** Throws a usage error if the control plane runs as pods, and its nodes cannot take more API servers. */
export function requireHosts(
  driver: DriverName,
  { controlPlanePods, apiservers }: Pick<LabRequest, 'controlPlanePods' | 'apiservers'>,
  current: LabPlan | undefined,
): void {
  if (controlPlanePods !== true) return;
  // Reject a request to add API servers, because a container's host names and mounts are fixed when it is
  // created.
  if (driver === 'docker' && current !== undefined && apiservers > membersOf(current, 'apiserver').length)
    throw new UsageError(
      `the control-plane nodes of lab "${current.name}" are containers, so API servers cannot be added`,
      'set --apiservers when you create the lab',
    );
}
