/** Explains why a node does not run pods. */
import type { Lease, Node } from '@kubelab/api';
import { getCondition, isNodeReady, lacksCniPlugin } from '@kubelab/api/conditions';
import { advise, change } from './changes.ts';
import { hasExpired, reviveStep, whyNoProxy } from './components.ts';
import {
  because,
  conditionText,
  type Explanation,
  type Facts,
  healthy,
  kubectl,
  some,
  title,
} from './facts.ts';
import { LEASES } from './kinds.ts';
import { isBad } from './other.ts';
import type { Rules } from './rules.ts';

const PRESSURES = new Map([
  [
    'MemoryPressure',
    [
      'memory',
      'Find the pods that use the most with `kubectl top pods -A --sort-by=memory`, and delete or limit them.',
    ],
  ],
  [
    'DiskPressure',
    ['disk space', 'Free up space on the disk that holds the lab, for example by deleting unused images.'],
  ],
  ['PIDPressure', ['process IDs', 'Find the pod that starts so many processes, and delete it.']],
]);

export const INSTALL_CNI_STEP =
  'Install a CNI plugin such as Flannel or Calico, or check the pods of the installed one with `kubectl get pods -A -o wide`.';

export const nodeRules: Rules<Node, { lease: Lease | undefined; noProxy: Explanation | undefined }> = {
  async gather(node, look) {
    const { name } = node.metadata;
    const lease = await look.optional(look.in('kube-node-lease').get<Lease>(LEASES, name));
    const isUp = isNodeReady(node) && !hasExpired(lease, look.nowMs);
    return { lease, noProxy: isUp ? await look.optional(whyNoProxy(name, look)) : undefined };
  },
  explain(facts) {
    const { object: node, lease } = facts;
    const { name } = node.metadata;
    const notReady = whyNotReady(node);
    if (notReady !== undefined) return notReady;
    if (hasExpired(lease, facts.nowMs)) {
      const answer = `${title(facts)} is still marked Ready, but its kubelet has stopped sending heartbeats.`;
      return because('node', answer, [`Lease last renewed at ${lease?.spec?.renewTime}`], reviveStep(name));
    }
    const condition = whyUnderPressure(facts, node) ?? facts.noProxy;
    if (condition !== undefined) return condition;
    if (node.spec?.unschedulable === true) {
      const next = advise`Uncordon it with ${change('uncordon', kubectl(facts, 'uncordon', name))}.`;
      return because(
        'cordoned',
        `${title(facts)} is cordoned, so no new pods are scheduled on it.`,
        ['spec.unschedulable: true'],
        next,
      );
    }
    const taints = (node.spec?.taints ?? []).filter(({ effect }) => effect !== 'PreferNoSchedule');
    const only =
      taints.length === 0
        ? ''
        : ` It only accepts pods that tolerate ${some(taints.map(({ key, effect }) => `${key}:${effect}`))}.`;
    return healthy(
      `${title(facts)} is Ready.${only}`,
      `its conditions, ${lease === undefined ? '' : 'heartbeat, '}cordon and taints, but not its pods`,
    );
  },
};

/** Explains why a node is not Ready. `noun` is the word that the advice uses for the node. */
export function whyNotReady(node: Node, noun = 'it'): Explanation | undefined {
  const { name } = node.metadata;
  const ready = getCondition(node.status?.conditions, 'Ready');
  if (ready?.status === 'True') return undefined;
  const evidence = [conditionText(ready) ?? 'no condition Ready'];
  if (ready?.status !== 'False')
    return because(
      'node',
      `Node ${name} is not ready because its kubelet is not reporting.`,
      evidence,
      reviveStep(name, noun),
    );
  // A kubelet that creates the routes itself uses the built-in CNI plugin.
  const isBuiltIn = getCondition(node.status?.conditions, 'NetworkUnavailable')?.reason === 'RouteCreated';
  if (isBuiltIn && lacksCniPlugin(node.status?.conditions))
    return because(
      'node',
      `Node ${name} is not ready because its container runtime has no valid CNI configuration.`,
      evidence,
      'Restore the file in /etc/cni/net.d on the node. A node with systemd keeps the original under /run/kubelab/defaults.',
    );
  if (lacksCniPlugin(node.status?.conditions))
    return because(
      'node',
      `Node ${name} is not ready because it has no CNI plugin.`,
      evidence,
      INSTALL_CNI_STEP,
    );
  const next = /shut(ting)? ?down/i.test(ready.message ?? '')
    ? reviveStep(name, noun)
    : `Fix the error in the condition. \`kubelab logs ${name}\` shows the kubelet's log.`;
  return because('node', `Node ${name} is not ready.`, evidence, next);
}

function whyUnderPressure(facts: Facts, node: Node): Explanation | undefined {
  // Apart from health conditions such as Ready, a node condition indicates a problem when its status is True. This also holds for
  // conditions from a node problem detector.
  const bad = (node.status?.conditions ?? []).filter(
    (each) => each.status === 'True' && (isBad(each) || !/Ready$|Healthy$|Voter$/.test(each.type)),
  );
  if (bad[0] === undefined) return undefined;
  const [resource, next = 'Fix the error in the condition.'] = PRESSURES.get(bad[0].type) ?? [];
  const answer =
    resource === undefined
      ? `${title(facts)} reports ${bad[0].type}.`
      : `${title(facts)} is short of ${resource}, so it rejects new pods and may evict running ones.`;
  return because(
    resource === undefined ? 'condition' : 'node-pressure',
    answer,
    bad.map(conditionText),
    next,
  );
}
