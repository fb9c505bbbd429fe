/**
 * Pure functions that compute the next configuration (Raft §6, thesis §4). The core decides when to apply it.
 * A change of at most one voter takes one step, and any larger change passes through a joint configuration.
 */
import { assert } from './assert.ts';
import { confOf, type ConfState, type NodeId } from './types.ts';

export interface ConfChangeStep {
  /** `add-voter` also promotes a learner; `add-learner` also demotes a voter. */
  readonly type: 'add-voter' | 'add-learner' | 'remove';
  readonly node: NodeId;
}

/**
 * - `auto`: use a joint configuration only if needed, and leave it automatically
 * - `joint-implicit`: always use one, and leave it automatically
 * - `joint-explicit`: always use one, and leave it when the application proposes `leaveJoint`
 */
export type ConfTransition = 'auto' | 'joint-implicit' | 'joint-explicit';

/** The content of a `conf-change` entry. A change without steps exits the joint configuration. */
export interface ConfChange {
  readonly transition: ConfTransition;
  readonly steps: readonly ConfChangeStep[];
  /** Application data about the change, such as a member's name and addresses. */
  readonly context: string;
}

export const leaveJoint: ConfChange = { transition: 'auto', steps: [], context: '' };

export function confChange(steps: readonly ConfChangeStep[], context = ''): ConfChange {
  return { transition: 'auto', steps, context };
}

/**
 * Encodes the change as UTF-8 JSON, because configuration changes are rare and JSON keeps them readable in
 * the log.
 */
export function encodeConfChange(change: ConfChange): Uint8Array {
  return new TextEncoder().encode(JSON.stringify(change));
}

/**
 * Decodes a configuration change. Throws `ConfChangeError` if `data`, which may come from another member, is
 * not a valid change.
 */
export function decodeConfChange(data: Uint8Array): ConfChange {
  try {
    const change = JSON.parse(new TextDecoder().decode(data)) as ConfChange;
    if (Array.isArray(change.steps)) return change;
  } catch (error) {
    throw new ConfChangeError('not a configuration change', { cause: error });
  }
  throw new ConfChangeError('not a configuration change');
}

export function isJoint(conf: ConfState): boolean {
  return conf.votersOutgoing.length > 0;
}

export function isVoter(conf: ConfState, node: NodeId): boolean {
  return conf.voters.includes(node) || conf.votersOutgoing.includes(node);
}

export function isLearner(conf: ConfState, node: NodeId): boolean {
  return conf.learners.includes(node);
}

/** Returns all voters and learners, which are the members that the leader replicates to. */
export function membersOf(conf: ConfState): NodeId[] {
  return [...new Set([...conf.voters, ...conf.votersOutgoing, ...conf.learners, ...conf.learnersNext])];
}

/** Thrown when a change cannot be applied to a configuration. */
export class ConfChangeError extends Error {
  override readonly name = 'ConfChangeError';
}

/** Returns the configuration after `change`. Throws `ConfChangeError` if the change is invalid. */
export function nextConf(conf: ConfState, change: ConfChange): ConfState {
  checkConf(conf);
  const next = change.steps.length === 0 ? left(conf) : entered(conf, change);
  checkConf(next);
  return next;
}

function entered(conf: ConfState, change: ConfChange): ConfState {
  if (isJoint(conf)) throw new ConfChangeError('a joint configuration must be left before the next change');
  const voters = new Set(conf.voters);
  const learners = new Set(conf.learners);
  for (const step of change.steps) {
    voters.delete(step.node);
    learners.delete(step.node);
    if (step.type === 'add-voter') voters.add(step.node);
    if (step.type === 'add-learner') learners.add(step.node);
  }
  if (voters.size === 0) throw new ConfChangeError('a configuration needs at least one voter');

  const isSimple = change.transition === 'auto' && voters.symmetricDifference(new Set(conf.voters)).size <= 1;
  if (isSimple) return confOf([...voters], [...learners]);
  // A node cannot be both a voter and a learner, so a demoted voter becomes a learner only when the joint
  // configuration ends. Until then it is an outgoing voter.
  const outgoing = new Set(conf.voters);
  return {
    voters: [...voters],
    learners: [...learners].filter((node) => !outgoing.has(node)),
    votersOutgoing: [...outgoing],
    learnersNext: [...learners].filter((node) => outgoing.has(node)),
    autoLeave: change.transition !== 'joint-explicit',
  };
}

function left(conf: ConfState): ConfState {
  if (!isJoint(conf)) throw new ConfChangeError('there is no joint configuration to leave');
  return confOf(conf.voters, [...conf.learners, ...conf.learnersNext]);
}

/**
 * RAFT-14: asserts that voters and learners are disjoint, and that only a joint configuration has outgoing
 * members.
 */
export function checkConf(conf: ConfState): void {
  for (const learner of conf.learners) {
    assert(!isVoter(conf, learner), 'RAFT-14', `${learner} is both a voter and a learner`);
  }
  for (const learner of conf.learnersNext) {
    assert(conf.votersOutgoing.includes(learner), 'RAFT-14', `${learner} is not an outgoing voter`);
  }
  assert(isJoint(conf) || conf.learnersNext.length === 0, 'RAFT-14', 'learnersNext without votersOutgoing');
  assert(isJoint(conf) || !conf.autoLeave, 'RAFT-14', 'autoLeave without votersOutgoing');
}
