/**
 * Schedules the pods of a gang in one attempt: either enough of them get a node, or none does. core/gang.ts
 * decides whether a PodGroup is complete, and core/place-gang.ts finds the nodes.
 *
 * In Kubernetes: the plugin in pkg/scheduler/framework/plugins/gangscheduling.
 */
import { GANG, gangStateOf, groupKeyOf } from '../core/gang.ts';
import { placeGang } from '../core/place-gang.ts';
import type { QueuedPod } from '../core/queue.ts';
import type { Diagnosis } from '../core/select-node.ts';
import type { Attempt } from './attempt.ts';
import { assumeAndBind } from './binding.ts';
import { markUnschedulable } from './failure.ts';

/** Schedules the pod together with the waiting pods of its group. Returns false if it is not in a gang. */
export function scheduleGang(attempt: Attempt): boolean {
  const { state, queued: first, profile } = attempt;
  const { groups, queue, cache, objects, nominator } = state;
  const group = groupKeyOf(first.info.pod);
  if (groups === undefined || group === undefined) return false;

  const { schedulerName } = first.info.pod.spec;
  const others = queue.take(
    (pod) => !pod.spec.nodeName && groupKeyOf(pod) === group && pod.spec.schedulerName === schedulerName,
  );
  const members = [first, ...others];
  for (const other of others) attempt.taken.push(other);

  const gang = gangStateOf(group, groups, members.length, cache.nodes());
  if (gang.is === 'no-gang') {
    for (const { info } of others) queue.add(info.pod);
    return false;
  }

  // Disable preemption, so that no pod is evicted to make room for only part of a group.
  const fail = (queued: QueuedPod, diagnosis: Diagnosis) =>
    markUnschedulable({ ...attempt, queued, profile: { ...profile, canPreempt: false } }, diagnosis);
  const nodeCount = cache.nodes().length;
  const wait = (queued: QueuedPod, why: string) =>
    fail(queued, { nodeCount, verdicts: new Map(), preFilter: { plugin: GANG, reasons: [why] } });
  if (gang.is === 'waiting') {
    for (const queued of members) wait(queued, gang.why);
    return true;
  }

  const { random } = state.deps;
  const { placed, left } = placeGang(members, gang.domains, profile, { cache, objects, nominator, random });
  for (const { queued, node, comparison } of placed) {
    if (placed.length >= gang.missing) assumeAndBind({ ...attempt, queued }, node, comparison);
    else wait(queued, `only ${placed.length} of ${gang.missing} pods of the group "${group}" fit`);
  }
  for (const { queued, diagnosis } of left) fail(queued, diagnosis);
  return true;
}
