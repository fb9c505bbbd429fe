/** Explains why a node does not run pods. */
import type { Lease, Node, PersistentVolume } from '@kubelab/api';
import { getCondition, isNodeReady, lacksCniPlugin } from '@kubelab/api/conditions';
import { nodeSelectorMatcher } from '@kubelab/api/node-affinity';
import { OUT_OF_SERVICE } from '@kubelab/api/tolerations';
import { advise, change, type Steps } from './changes.ts';
import { reviveStep, silenceStep, whyNoProxy } from './components.ts';
import {
  because,
  conditionText,
  type Explanation,
  type Facts,
  healthy,
  kubectl,
  kubectlIn,
  some,
  through,
  title,
} from './facts.ts';
import { LEASES, NODES, VOLUMES } from './kinds.ts';
import { hasExpired, whyNoHeartbeat } from './leases.ts';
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

interface Related {
  lease: Lease | undefined;
  noProxy: Explanation | undefined;
  /** What keeps the kubelet from renewing its Lease. */
  blocked: Explanation | undefined;
  /** For a node that does not report: the claims whose data no other node has. */
  claims: readonly string[];
}

export const nodeRules: Rules<Node, Related> = {
  async gather(node, look) {
    const { name } = node.metadata;
    const lease = await look.optional(look.in('kube-node-lease').get<Lease>(LEASES, name));
    if (isNodeReady(node) && !hasExpired(lease, look.nowMs))
      return { lease, noProxy: await look.optional(whyNoProxy(name, look)) };

    const volumes = isSilent(node) ? await look.optional(look.cluster.list<PersistentVolume>(VOLUMES)) : [];
    const nodes = volumes?.length ? await look.optional(look.cluster.list<Node>(NODES)) : undefined;
    const claims = nodes === undefined ? [] : claimsTiedTo(node, volumes ?? [], nodes);
    return { lease, claims, blocked: await look.optional(whyNoHeartbeat(name, look)) };
  },
  explain(facts) {
    const { object: node, lease, blocked, claims = [] } = facts;
    const { name } = node.metadata;
    if (blocked !== undefined) return through(`${title(facts)} sends no heartbeats.`, blocked);
    const notReady = whyNotReady(node);
    if (notReady !== undefined)
      return claims.length === 0
        ? notReady
        : { ...notReady, ...advise`${notReady} ${lostNodeStep(node, claims)}` };
    if (hasExpired(lease, facts.nowMs)) {
      const answer = `${title(facts)} is still marked Ready, but its kubelet has stopped sending heartbeats.`;
      return because('node', answer, [`Lease last renewed at ${lease?.spec?.renewTime}`], silenceStep(name));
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

export function isSilent(node: Node): boolean {
  return getCondition(node.status?.conditions, 'Ready')?.status === 'Unknown';
}

/** The node affinity of a network volume only limits where it is used, and says nothing about its data. */
export function isStoredOnNodes({ spec }: PersistentVolume): boolean {
  const { csi, nfs, iscsi, fc } = spec ?? {};
  return csi?.driver !== 'shared.storage.kubelab.dev' && (nfs ?? iscsi ?? fc) === undefined;
}

/** Returns the claims whose data exists only on this node, and on none of the other `nodes`. */
export function claimsTiedTo(
  node: Node,
  volumes: readonly PersistentVolume[],
  nodes: readonly Node[],
): string[] {
  // A volume that would also suit a node of another name, such as a zone's disk, is not tied to this one.
  const labels = Object.entries(node.metadata.labels ?? {}).filter(([, text]) => text !== node.metadata.name);
  const twin = { ...node, metadata: { ...node.metadata, name: '', labels: Object.fromEntries(labels) } };
  const others = [twin, ...nodes.filter(({ metadata }) => metadata.name !== node.metadata.name)];
  return volumes.filter(isStoredOnNodes).flatMap(({ spec, status }) => {
    const required = spec?.nodeAffinity?.required;
    const suits = required && status?.phase === 'Bound' ? nodeSelectorMatcher(required) : undefined;
    return suits?.(node) && !others.some(suits) ? `${spec?.claimRef?.namespace}/${spec?.claimRef?.name}` : [];
  });
}

/** The advice for a node that cannot be brought back. `claims` are those whose volumes are on that node. */
export function lostNodeStep(node: Node | undefined, claims: readonly string[]): Steps {
  const data =
    claims.length === 0
      ? ''
      : `If the node does not return, the data of claim ${some(claims)} is lost. ` +
        'To start with an empty volume, delete the claim and then its pod. ' +
        'A volume of the StorageClass `shared` survives the loss of a node.';
  if (node === undefined || node.spec?.taints?.some(({ key }) => key === OUT_OF_SERVICE))
    return { next: data };

  const taint = kubectlIn(
    undefined,
    'taint',
    'node',
    node.metadata.name,
    `${OUT_OF_SERVICE}=nodeshutdown:NoExecute`,
  );
  return advise`${advise`If the node is gone for good, release its pods with ${change('out-of-service', taint)}.`} ${data}`;
}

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
  // Apart from health conditions such as Ready, a node condition indicates a problem when its status is True.
  // This also holds for conditions from a node problem detector.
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
