/** Adds and removes nodes so that a lab has the same nodes as a save. */
import { isDeepStrictEqual } from 'node:util';
import { describeLab, requireManagedMembers } from '../core/description.ts';
import { withMarks } from '../core/node-marks.ts';
import { nodeNumber } from '../core/node-names.ts';
import { EXTRA_NODES, type LabPlan, type MemberPlan, membersOf } from '../core/plan.ts';
import { planMember, requestOf } from '../core/planning.ts';
import { sharedProcessOf } from '../core/shared-processes.ts';
import type { OpenLab } from '../drivers/driver.ts';
import { claimPlan } from '../folder/allocate.ts';
import { claimOf, writeClaim } from '../folder/claims.ts';
import { recordedMarks, recordMarks } from '../folder/node-files.ts';
import { inTurns } from '../operate.ts';
import { nodeOf, NODES, type Objects, type Stored } from './core/objects.ts';
import type { Save } from './save-folder.ts';

/**
 * Returns the nodes that were added since the save, and that a reset removes. A Compose lab keeps them,
 * because an undo could not create their containers again.
 */
export function laterNodes({ plan }: OpenLab, save: Save): MemberPlan[] {
  if (!describeLab(plan).managesMembers) return [];
  return membersOf(plan, 'node').filter(({ name }) => !(name in save.nodes));
}

export async function withoutLaterNodes(lab: OpenLab, save: Save): Promise<OpenLab> {
  const later = laterNodes(lab, save);
  if (later.length === 0) return lab;
  await inTurns(later, (node) => lab.driver.discard(lab, node));
  return withPlan(lab, {
    ...lab.plan,
    members: lab.plan.members.filter((member) => !later.includes(member)),
  });
}

/** Returns the names of the nodes that were removed since the save. */
export function removedNodes({ plan }: OpenLab, save: Save): string[] {
  const present = new Set(plan.members.map(({ name }) => name));
  return Object.keys(save.nodes).filter((name) => !present.has(name));
}

/** Throws if the save has nodes that only Compose can create again. */
export function requireSavedNodes(lab: OpenLab, save: Save): void {
  const removed = removedNodes(lab, save);
  if (removed.length > 0)
    requireManagedMembers(
      lab.plan,
      `recreate ${removed.join(' and ')} of the save`,
      (compose) => `run "${compose} up -d ${removed.join(' ')}", and then reset again`,
    );
}

/** Adds the Nodes that have registered since the save to its objects, because their kubelets keep running. */
export function withPresentNodes(saved: Objects, present: Objects): Objects {
  const uidOf = (stored: Stored | undefined) => nodeOf(stored)?.metadata.uid;
  const isNew = ([key, node]: [string, Stored]) =>
    EXTRA_NODES.includes(key.slice(NODES.length)) && uidOf(node) !== uidOf(saved.get(key));
  return new Map([...saved, ...[...present].filter(isNew)]);
}

/**
 * Adds the nodes that were removed since the save back to the plan, with their saved settings. It does not
 * start them.
 */
export async function withRemovedNodes(lab: OpenLab, save: Save): Promise<OpenLab> {
  const { plan, folder } = lab;
  const request = {
    ...requestOf(plan, plan.name),
    nodes: Object.keys(save.nodes).length,
    nodeSettings: Object.values(save.nodes),
  };
  const next = await claimPlan(folder, plan, request, (allocate) => {
    const used = new Set(membersOf(plan, 'node').map(({ index }) => index));
    const taken = new Set([...used, ...Object.keys(save.nodes).map(nodeNumber)]);
    const added = removedNodes(lab, save).map((name): MemberPlan => {
      // A configuration file can give a name such as `node01` to a node with any index.
      const own = nodeNumber(name);
      const index = own === undefined || used.has(own) ? takeNumber(taken) : own;
      used.add(index);
      const member = planMember(plan, 'node', index, allocate);
      return { ...member, name, process: sharedProcessOf(request, 'node', index), node: save.nodes[name] };
    });
    return { ...plan, members: [...plan.members, ...added] };
  });
  const hasPorts = removedNodes(lab, save).some((name) => (save.nodes[name]?.ports ?? []).length > 0);
  if (describeLab(plan).balancerForwardsNodePorts && hasPorts)
    await inTurns(membersOf(plan, 'lb'), (lb) => lab.driver.stop(lab, lb));
  return withPlan(lab, next);
}

/**
 * Gives the plan the save's labels and taints, which the Nodes have again, so that `up` does not change them
 * back.
 */
export async function restoreMarks({ folder, plan }: OpenLab, save: Save): Promise<void> {
  if (!describeLab(plan).managesMembers) return;

  const restored = (member: MemberPlan): MemberPlan => {
    const saved = member.kind === 'node' ? save.nodes[member.name] : undefined;
    if (saved === undefined || (member.node === undefined && Object.keys(saved).length === 0)) return member;
    return { ...member, node: withMarks(member.node, saved) };
  };
  const next = { ...plan, members: plan.members.map(restored) };
  if (!isDeepStrictEqual(next, plan)) await folder.update((state) => ({ ...state, plan: next }));
  await recordMarks({ folder, plan: next });
}

function takeNumber(taken: Set<number | undefined>): number {
  let number = 1;
  while (taken.has(number)) number++;
  taken.add(number);
  return number;
}

/**
 * Stores a plan whose nodes have changed. `staysDown` selects the stopped members that remain recorded as
 * stopped.
 */
export async function withPlan(
  lab: OpenLab,
  plan: LabPlan,
  staysDown = (_name: string) => false,
): Promise<OpenLab> {
  const state = await lab.folder.update((latest) => ({
    ...latest,
    plan,
    down: latest.down.filter(staysDown),
  }));
  // An interrupted `up` may not have applied the plan's labels and taints yet.
  await recordMarks({ folder: lab.folder, plan }, await recordedMarks(lab.folder.images));
  await writeClaim(claimOf(lab.folder.path, plan));
  return { ...lab, state, plan };
}
