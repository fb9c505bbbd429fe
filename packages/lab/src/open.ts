import { nearest, UsageError } from '@kubelab/component-base';
import { COMPOSE_LAB } from './compose/plan.ts';
import { describeLab } from './core/description.ts';
import { listNames, namesOf } from './core/member-ranges.ts';
import { type DriverName, findMember, type LabPlan, type MemberPlan } from './core/plan.ts';
import type { Driver, OpenLab } from './drivers/driver.ts';
import { LabFolder, labNames, type LabState } from './folder/folder.ts';

export type { OpenLab };

/**
 * Opens the named lab from kubelab's home folder, or else the Compose lab of the current folder. If neither
 * exists, throws a usage error that lists the existing labs.
 */
export async function openLab(name: string): Promise<OpenLab> {
  const folder = new LabFolder(name);
  const state = await readRestored(folder);
  return (state === undefined ? await openCompose(name) : undefined) ?? withDriver(folder, state);
}

/** Opens the lab stored in `folder`, which does not have to be in the current kubelab home folder. */
export async function openFolder(folder: LabFolder): Promise<OpenLab> {
  return withDriver(folder, await readRestored(folder));
}

/**
 * Only the supervisor may use a lab that is being restored, because it runs the nodes that receive the data.
 */
async function readRestored(folder: LabFolder): Promise<LabState | undefined> {
  const state = await folder.read();
  if (state?.isRestoring !== true) return state;
  throw new Error(
    `lab "${folder.name}" is not completely restored: repeat "kubelab restore", or run "kubelab down --name ${folder.name}"`,
  );
}

/**
 * Opens the Compose lab of the current folder. Returns undefined if there is none, or if `name` is not the
 * Compose lab's name.
 */
export async function openCompose(name: string): Promise<OpenLab | undefined> {
  return name === COMPOSE_LAB ? (await import('./compose/open.ts')).composeLab() : undefined;
}

/**
 * Like `openLab`, but also works for a lab with a damaged state. Returns undefined when nothing is known
 * about the lab.
 */
export async function openForRemoval(name: string): Promise<OpenLab | undefined> {
  const folder = new LabFolder(name);
  const ifDamaged = (error: unknown): undefined => {
    // A system error means that the file could not be read, and says nothing about its content.
    if (error instanceof Error && 'code' in error) throw error;
  };
  const state = (await folder.read().catch(ifDamaged)) ?? (await folder.readCopy());
  return state === undefined ? undefined : withDriver(folder, state);
}

async function withDriver(folder: LabFolder, state: LabState | undefined): Promise<OpenLab> {
  if (state === undefined) {
    const others = await labNames();
    const hint =
      others.length === 0
        ? 'run "kubelab up" to create one'
        : `existing labs: ${others.join(', ')}. Select one with --name`;
    throw new UsageError(`no lab "${folder.name}"`, hint);
  }
  return { folder, state, plan: state.plan, driver: await driverOf(state.plan.driver, folder) };
}

/**
 * Returns the member with this name. If there is none, throws a usage error that suggests the most similar
 * name.
 */
export function requireMember(plan: LabPlan, name: string): MemberPlan {
  const member = findMember(plan, name);
  if (member !== undefined) return member;
  const names = plan.members.map((each) => each.name);
  const near = nearest(name, names);
  const hint = near === undefined ? `members: ${listNames(names)}` : `did you mean ${near}?`;
  const like = describeLab(plan).suggestsPresets
    ? NAMES_IN_COURSES.find(([pattern]) => pattern.test(name))?.[1]
    : undefined;
  throw new UsageError(
    `no member "${name}" in lab "${plan.name}"`,
    like === undefined
      ? hint
      : `${hint}\nIf a course uses this name, create its lab with "kubelab up --like ${like} --name ${like}"`,
  );
}

/** The node names that courses use, with the value of `--like` for such a course. */
const NAMES_IN_COURSES: readonly (readonly [RegExp, string])[] = [
  [/^(control-?plane|master|node0\d)$/, 'kubeadm'],
  [/^minikube$/, 'minikube'],
  [/^docker-desktop$/, 'docker-desktop'],
];

/** Resolves member names and ranges, without duplicates. */
export function requireMembers(plan: LabPlan, words: readonly string[]): MemberPlan[] {
  return [...new Set(words.flatMap((word) => namesOf(plan, word)))].map((name) => requireMember(plan, name));
}

/**
 * Returns the named driver, without importing the other drivers. If `folder` is given, the driver uses the
 * container engine of the lab in that folder.
 */
export async function driverOf(name: DriverName, folder?: LabFolder): Promise<Driver> {
  switch (name) {
    case 'docker':
      if (folder !== undefined) await (await import('./drivers/docker/lab-engine.ts')).useEngineOf(folder);
      return new (await import('./drivers/docker/driver.ts')).DockerDriver();
    case 'netns':
      return new (await import('./drivers/netns/driver.ts')).NetnsDriver();
    case 'hollow':
      return new (await import('./drivers/hollow/driver.ts')).HollowDriver();
  }
}
