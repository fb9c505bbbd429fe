/** Starts, changes, inspects and deletes the lab behind a profile. */
import { stat } from 'node:fs/promises';
import { resolve } from 'node:path';
import { harmless, ifMissing, KUBERNETES_VERSION, UsageError } from '@kubelab/component-base';
import { type OpenLab, operate } from '@kubelab/lab';
import {
  describeLab,
  HOLLOW_NODES_MAX,
  type MemberPlan,
  membersOf,
  type NodeMount,
  type NodeSettings,
} from '@kubelab/lab/plan';
import { isInKubeconfig } from '../kubeconfig/current-context.ts';
import { describeRemoval, downLab } from '../operations/down.ts';
import type { StartedLab } from '../operations/start.ts';
import { upLab } from '../operations/up.ts';
import type { Reporter } from '../reporter.ts';
import { ASK_FOR_HOLLOW } from '../up/choose-driver.ts';
import { nodeAddresses } from './addresses.ts';
import { SWITCHES } from './core/addons.ts';
import type { FlagsOf } from './core/commands.ts';
import { type NodeStatus, withMinikubeFlags } from './core/output.ts';
import { addedNode, mountOf, portOf, startSettings } from './core/start-settings.ts';
import { startDefaults } from './defaults.ts';
import { findProfile, isOwn, labNameOf, openProfile, profileOf } from './profiles.ts';

const STATES = { running: 'Running', paused: 'Paused', restarting: 'Error', down: 'Stopped' } as const;

/**
 * Creates the profile's lab, or applies the flags to it and starts it. Only `minikube start` starts stopped
 * nodes.
 */
export async function startProfile(
  profile: string,
  given: FlagsOf<'start'>,
  report: Reporter,
  { keepsStopped = false } = {},
): Promise<StartedLab> {
  const current = (await findProfile(profile)) && (await openProfile(profile));
  const stored = current === undefined ? await startDefaults(report) : {};
  const flags = {
    ...stored,
    ...Object.fromEntries(Object.entries(given).filter(([, value]) => value !== undefined)),
  };
  const { settings, config } = startSettings(flags);

  const existing =
    current === undefined ? [] : membersOf(current.plan, 'node').toSorted((a, b) => a.index - b.index);
  const mount = given['mount-string'] ? await existingMount(given['mount-string']) : undefined;
  const ports = given.ports?.map((port) => portOf(port, given['listen-address']));
  // As in minikube, every node has the mounts, and the first one publishes the ports.
  const nodeAt = (at: number): NodeSettings => {
    const had = (existing[at] ?? existing[0])?.node?.mounts;
    const kept = had?.filter(({ containerPath }) => containerPath !== mount?.containerPath);
    // `up` warns about the settings of an existing node that are left out.
    return {
      ...(at < existing.length ? existing[at]?.node : addedNode(existing[0]?.node, settings['kubelet-arg'])),
      mounts: mount ? [...(kept ?? []), mount] : kept,
      ...(at === 0 && ports && { ports }),
    };
  };
  // `up` reports an invalid number of nodes.
  const length = Math.min(Math.max(1, existing.length, settings.nodes ?? 1), HOLLOW_NODES_MAX);
  const nodes = Array.from({ length }, (_, at) => nodeAt(at));

  if (current !== undefined) await unpause(current);
  return upLab(
    {
      name: current?.folder.name ?? labNameOf(profile),
      profile,
      keepsStopped,
      // The number of nodes that `--ha` implies is only a minimum.
      settings: {
        ...settings,
        ...(flags.nodes === undefined && { nodes: undefined }),
        ...(current === undefined && { like: 'minikube' }),
      },
      config: { ...config, nodes },
      notify: (notice) => report.warn(`warning: ${withMinikubeFlags(notice)}`),
      insteadOfHollow: ASK_FOR_HOLLOW,
    },
    report,
  );
}

/** As in minikube, only the storage add-on is on by default. The others work, but lack their objects. */
export function isAddonOn(lab: OpenLab | undefined, name: string): boolean {
  const addon = SWITCHES.get(name);
  return addon === undefined || (lab?.plan.addons?.[addon] ?? addon === 'storage');
}

export async function switchAddon(
  profile: string,
  name: string,
  isOn: boolean,
  report: Reporter,
): Promise<void> {
  const lab = await openProfile(profile);
  const addon = SWITCHES.get(name);
  // A switch that the plan already has may be from an interrupted command, which `up` completes.
  if (addon === undefined || (addon === 'storage' && isOn && lab.plan.addons?.storage === undefined)) return;

  await unpause(lab);
  const settings = { addons: [`${addon}=${isOn}`] };
  await upLab({ name: lab.folder.name, settings, config: { notices: [] }, keepsStopped: true }, report);
}

async function existingMount(text: string): Promise<NodeMount> {
  const mount = mountOf(text);
  const hostPath = resolve(mount.hostPath);
  if ((await stat(hostPath).catch(ifMissing))?.isDirectory() !== true)
    throw new UsageError(`cannot mount ${hostPath}, because it is not a folder`, 'create the folder first');
  return { ...mount, hostPath };
}

export async function pause(lab: OpenLab): Promise<void> {
  await operate(lab, await membersThatAre('running', lab), 'pause');
}

export async function unpause(lab: OpenLab): Promise<void> {
  const paused = await membersThatAre('paused', lab);
  if (paused.length > 0) await operate(lab, paused, 'resume');
}

async function membersThatAre(state: keyof typeof STATES, lab: OpenLab): Promise<MemberPlan[]> {
  const states = await lab.driver.status(lab);
  return lab.plan.members.filter(({ name }) => states.get(name)?.state === state);
}

/** MINIKUBE-1 */
export async function deleteLab(lab: OpenLab, report: Reporter): Promise<void> {
  const { name } = lab.folder;
  if (!isOwn(lab))
    throw new UsageError(
      `lab "${name}" was not created by "minikube start", so it was not deleted`,
      `run "kubelab down --name ${name}" to delete the lab and all its data`,
    );
  report.info(describeRemoval(lab.folder, await downLab({ name }, report)));
}

/** Returns the main fields of a profile in minikube's JSON, and the name of its lab. */
export async function describeProfile(lab: OpenLab, activeProfile: string) {
  const [Name, { label, runtime }, nodes] = [
    profileOf(lab.plan),
    describeLab(lab.plan),
    await nodeStatuses(lab),
  ];
  const Status = nodes[0]?.APIServer ?? '';
  const addresses =
    Status === 'Running' ? await nodeAddresses(lab).catch(harmless('the API may be down')) : undefined;
  const versions = { KubernetesVersion: KUBERNETES_VERSION, ContainerRuntime: runtime };
  const Nodes = nodes.map(({ Name: node, Worker }) => ({
    Name: Worker ? node.replace(`${Name}-`, '') : '',
    IP: addresses?.get(node) ?? '',
    ...versions,
    ControlPlane: !Worker,
    Worker: true,
  }));
  const Config = { Name, Driver: label, KubernetesConfig: { ...versions, ClusterName: Name }, Nodes };
  return { Name, Status, Config, Active: Name === activeProfile, Lab: lab.folder.name };
}

export async function nodeStatuses(lab: OpenLab): Promise<NodeStatus[]> {
  const states = await lab.driver.status(lab);
  const stateOf = (member: MemberPlan | undefined) => STATES[states.get(member?.name ?? '')?.state ?? 'down'];
  const apiServer = stateOf(membersOf(lab.plan, 'apiserver')[0]);
  const kubeconfig = (await isInKubeconfig(lab)) ? 'Configured' : 'Misconfigured';

  return membersOf(lab.plan, 'node').map((node, at) => ({
    Name: node.name,
    Host: stateOf(node),
    Kubelet: stateOf(node),
    APIServer: at > 0 ? 'Irrelevant' : apiServer,
    Kubeconfig: at > 0 ? 'Irrelevant' : apiServer === 'Stopped' ? apiServer : kubeconfig,
    Worker: at > 0,
  }));
}
