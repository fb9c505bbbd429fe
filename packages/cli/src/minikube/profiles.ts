/** Finds the labs behind minikube's profiles. */
import { UsageError } from '@kubelab/component-base';
import { labNames, openForRemoval, openLab, type OpenLab } from '@kubelab/lab';
import { describeLab, type LabPlan, type MemberPlan, membersOf } from '@kubelab/lab/plan';
import { requireThisVersion } from '../cluster/running-version.ts';
import { abbreviate } from '../kind/core/names.ts';
import { EXIT, ExitError } from './core/output.ts';

export const DEFAULT_PROFILE = 'minikube';

/** Returns the name of the lab that `minikube start` creates. */
export function labNameOf(profile: string): string {
  if (profile === DEFAULT_PROFILE) return profile;
  return `minikube-${/^[a-z0-9-]{0,12}[a-z0-9]$/.test(profile) ? profile : abbreviate(profile, 13)}`;
}

export function profileFlag(profile: string): string {
  return profile === DEFAULT_PROFILE ? '' : ` -p ${profile}`;
}

export function profileOf({ context = '' }: LabPlan): string {
  return context;
}

/** MINIKUBE-1: only such a lab may be deleted. One from `up --like minikube` with another name is not. */
export function isOwn({ plan, folder }: OpenLab): boolean {
  return folder.name === labNameOf(profileOf(plan));
}

/** Returns the labs that are like minikube. */
export async function profileLabs(): Promise<OpenLab[]> {
  const labs: OpenLab[] = [];
  for (const name of await labNames()) {
    const lab = await openForRemoval(name);
    if (lab !== undefined && describeLab(lab.plan).isMinikubeProfile) labs.push(lab);
  }
  return labs;
}

export async function findProfile(profile: string): Promise<OpenLab | undefined> {
  const labs = (await profileLabs()).filter(({ plan }) => profileOf(plan) === profile);
  const own = labs.find(isOwn);
  if (own === undefined && labs.length > 1)
    throw new UsageError(
      `several labs have the context "${profile}": ${labs.map(({ folder }) => folder.name).join(', ')}`,
      `use kubelab's own commands with --name`,
    );
  return own ?? labs[0];
}

export async function openProfile(profile: string): Promise<OpenLab> {
  const found = await findProfile(profile);
  // Opening the lab again selects its container engine, and rejects a damaged state.
  if (found !== undefined) return openLab(found.folder.name);
  throw new ExitError(EXIT.noProfile, `Profile "${profile}" not found`, startHint(profile));
}

export async function openRunning(profile: string): Promise<OpenLab> {
  const lab = await openProfile(profile);
  const states = await lab.driver.status(lab);
  const state = states.get(membersOf(lab.plan, 'lb')[0]?.name ?? '')?.state;
  if (state === 'running') return requireThisVersion(lab, states).then(() => lab);

  const hint = state === 'paused' ? `run "minikube unpause${profileFlag(profile)}"` : startHint(profile);
  throw new ExitError(EXIT.notRunning, `the cluster "${profile}" is not running`, hint);
}

const startHint = (profile: string) => `run "minikube start${profileFlag(profile)}"`;

/** As in minikube, `m02` is short for `minikube-m02`. The default is the first node. */
export function nodeOf({ plan }: OpenLab, wanted?: string): MemberPlan {
  const nodes = membersOf(plan, 'node');
  const node = nodes.find(
    ({ name }) => !wanted || name === wanted || name === `${profileOf(plan)}-${wanted}`,
  );
  if (node !== undefined) return node;
  throw new UsageError(
    `node "${wanted}" does not exist`,
    `nodes: ${nodes.map(({ name }) => name).join(', ')}`,
  );
}
