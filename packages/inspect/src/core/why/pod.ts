/** Why a pod does not run, or is gone. Pure. */
import type { PersistentVolumeClaim, Pod } from '@kubelab/api';
import { conditionOf, controllerOf, isMemberPod, isReady } from '../objects.ts';
import { whyContainer, whyEnded } from './container.ts';
import { whyEvicted } from './eviction.ts';
import { because, eventText, type Explanation, type Facts, kubectl, said, through, title } from './facts.ts';

/** A container that was restarted within this time is explained although it runs: in a crash loop it does so now and then. */
const RECENT_MS = 10 * 60_000;

/** Undefined for a pod that is ready, and for one of which nothing is known. */
export function whyPod(facts: Facts<Pod>): Explanation | undefined {
  const { object: pod } = facts;
  const evicted = whyEvicted(facts);
  if (evicted !== undefined) return evicted;
  if (pod === undefined || facts.isGone) return whyGone(facts);
  // Such a pod only shows a process of the lab, of which `kubelab status` tells.
  if (isMemberPod(pod)) return undefined;
  const { phase, initContainerStatuses: init = [], containerStatuses: regular = [] } = pod.status ?? {};
  const logs = kubectl(facts, 'logs', pod.metadata.name);
  if (phase === 'Succeeded')
    return because('completed', `${title(facts)} has done its work.`, ['phase Succeeded'], `Read ${logs}.`);
  if (pod.spec.nodeName === undefined) return whyUnscheduled(facts, pod);
  const silent = phase === 'Failed' ? undefined : whyNodeIsSilent(facts);
  if (silent !== undefined) return silent;
  const all = [...init, ...regular];
  const unready = all.filter(({ ready }) => !ready).map((status) => whyContainer(facts, status));
  // In a pod that is not restarted, a container may well have ended without an error.
  const failed = all.find(({ state }) => (state?.terminated?.exitCode ?? 0) !== 0);
  if (phase === 'Failed' && failed?.state?.terminated)
    return whyEnded(facts, failed, failed.state.terminated);
  const worst = unready.find(({ cause }) => cause !== 'starting' && cause !== 'completed') ?? unready[0];
  if (worst !== undefined) return worst;
  if (!isReady(pod)) {
    const ready = conditionOf(pod, 'Ready');
    const evidence = [ready && said('condition Ready', ready.message), eventText(facts.events[0])];
    if (ready?.reason !== 'ReadinessGatesNotReady')
      return because('starting', `${title(facts)} waits for its node's kubelet.`, evidence, 'Wait.');
    const next = 'Look at the controller that is to set that condition.';
    return because('readiness-gate', `${title(facts)} waits for a readiness gate.`, evidence, next);
  }
  for (const status of all) {
    const end = status.lastState?.terminated;
    if (end !== undefined && facts.nowMs - Date.parse(end.finishedAt ?? '') < RECENT_MS)
      return through(`${title(facts)} is ready, but was restarted.`, whyEnded(facts, status, end));
  }
  return undefined;
}

/** Undefined while the pod's node is Ready. */
export function whyNodeIsSilent(facts: Facts<Pod>): Explanation | undefined {
  const { node } = facts;
  const name = facts.object?.spec.nodeName;
  if (name === undefined || (node !== undefined && isReady(node))) return undefined;
  const bound = `${title(facts)} is bound to node ${name}`;
  if (node === undefined)
    return because('node', `${bound}, which does not exist.`, [], 'Create it again without that `nodeName`.');
  const ready = conditionOf(node, 'Ready');
  const evidence = said(`condition Ready of ${name} is ${ready?.status ?? 'missing'}`, ready?.message);
  const next = `\`kubelab status\` shows the node's state, and \`kubelab start ${name}\` starts it.`;
  return because('node', `${bound}, which is not ready.`, [evidence], next);
}

function whyUnscheduled(facts: Facts<Pod>, pod: Pod): Explanation {
  const gates = (pod.spec.schedulingGates ?? []).map(({ name }) => name);
  if (gates.length > 0) {
    const answer = `${title(facts)} is held back by its scheduling gates.`;
    return because('gate', answer, [`gates: ${gates.join(', ')}`], 'Remove `spec.schedulingGates`.');
  }
  const scheduled = conditionOf(pod, 'PodScheduled');
  const verdict = scheduled && said('condition PodScheduled', scheduled.message);
  const claim = facts.awaited && whyClaim(facts.awaited as Facts<PersistentVolumeClaim>);
  // A claim that waits for its pod's node is no obstacle.
  if (claim !== undefined && claim.cause !== 'unused')
    return through(`${title(facts)} waits for a volume.`, claim, ...(verdict === undefined ? [] : [verdict]));
  if (scheduled !== undefined) {
    const next = "Lower the pod's demands, or add a node that meets them.";
    return because('unschedulable', `${title(facts)} fits on no node.`, [verdict], next);
  }
  const answer = `No scheduler has looked at pod ${pod.metadata.name} yet.`;
  const next = 'Check that name. `kubelab status` shows whether a scheduler runs.';
  return because('scheduler', answer, [`schedulerName: ${pod.spec.schedulerName}`], next);
}

/** Undefined for a claim that is bound. */
export function whyClaim(facts: Facts<PersistentVolumeClaim>): Explanation | undefined {
  const { object: claim, events } = facts;
  if (claim === undefined)
    return because('claim', `${title(facts)} does not exist.`, [], 'Create the claim, or correct its name.');
  if (claim.status?.phase === 'Bound') return undefined;
  const evidence = [`phase ${claim.status?.phase}`, eventText(events[0])];
  if (events[0]?.reason?.startsWith('WaitFor') === true) {
    const answer = `${title(facts)} gets its volume when a pod that uses it has a node.`;
    return because('unused', answer, evidence, 'Create such a pod, or ask why it has no node.');
  }
  const next =
    'Name a class that `kubectl get storageclass` shows and whose provisioner runs, or create a volume that fits.';
  return because('claim', `${title(facts)} has no volume.`, evidence, next);
}

function whyGone(facts: Facts<Pod>): Explanation | undefined {
  const { object: pod, events } = facts;
  if (events.length === 0) return undefined;
  // A pod is often deleted because it does not run. Containers that the deletion itself has ended tell nothing.
  const statuses = [...(pod?.status?.initContainerStatuses ?? []), ...(pod?.status?.containerStatuses ?? [])];
  const trouble = statuses
    .filter(
      ({ ready, state }) =>
        !ready && (state?.terminated === undefined || state.terminated.reason === 'OOMKilled'),
    )
    .map((status) => whyContainer(facts, status))
    .find(({ cause }) => cause !== 'starting' && cause !== 'completed');
  const evidence = [trouble && `before that: ${trouble.answer}`, ...events.slice(0, 2).map(eventText)];
  const owner = pod && controllerOf(pod);
  const next =
    owner === undefined
      ? 'Create it again if it is needed. Only a pod of a workload is replaced.'
      : `${kubectl(facts, 'describe', owner.kind, owner.name)} shows whether its owner deleted or replaced it.`;
  // Only a state in which the pod was being deleted shows that this was no eviction.
  const answer =
    pod?.metadata.deletionTimestamp === undefined
      ? `${title(facts)} is gone; no event tells of an eviction, and how it ended is not known.`
      : `${title(facts)} was deleted by a user or a controller, and not evicted.`;
  return because('deleted', answer, evidence, next);
}
