import type { PlacementRow, PlacementTable } from '@kubelab/api/placement';
import type { ClusterView, Profile } from '../core/framework.ts';
import type { NodeInfo } from '../core/node-info.ts';
import type { PodInfo } from '../core/pod-info.ts';
import { prepareFilters } from '../core/select-node.ts';
import { type Decision, NODES_MAX } from './decision-log.ts';

export function explainDecision(decision: Decision, profile: Profile, cluster: ClusterView): PlacementTable {
  const { info, timeMs, node, obstacle, refused = [], compared = [], rules = [] } = decision;
  const head = { pod: info.key, time: new Date(timeMs).toISOString() };
  if (node === undefined) {
    const filters = prepareFilters(info, profile, cluster);
    const nodes = runAllFilters(info, filters, cluster);
    if (!Array.isArray(filters)) {
      const advice = `It waits for something that no node can change: ${filters.reasons.join(', ')}.`;
      return { ...head, nodes, advice: [advice] };
    }
    if (obstacle === undefined) return { ...head, nodes, advice: adviceFor(nodes) };
    const fits = nodes[0]?.refusedBy.length === 0;
    return { ...head, nodes, advice: [obstacle, ...(fits ? [] : adviceFor(nodes))] };
  }
  const scored = compared.map((name, index): PlacementRow => {
    const scores = Object.fromEntries(rules.map((rule) => [rule.plugin, rule.scores[index] ?? 0]));
    const total = Object.values(scores).reduce((sum, score) => sum + score, 0);
    return { name, refusedBy: [], scores, total };
  });
  const rejectedNodes = refused.map(
    ([name, { plugin, reasons }]): PlacementRow => ({ name, refusedBy: [{ rule: plugin, reasons }] }),
  );
  const sorted = scored.sort((a, b) => (b.total ?? 0) - (a.total ?? 0));
  return { ...head, node, nodes: [...sorted, ...rejectedNodes], advice: [] };
}

/**
 * Runs every filter instead of stopping at the first rejection, so that users see everything that prevents
 * the placement.
 */
function runAllFilters(
  info: PodInfo,
  everywhere: ReturnType<typeof prepareFilters>,
  cluster: ClusterView,
): PlacementRow[] {
  const rows = cluster.nodes.slice(0, NODES_MAX).map((node): PlacementRow => {
    const verdicts = Array.isArray(everywhere)
      ? everywhere.flatMap(({ plugin, check }) => {
          const rejection = check(node);
          return rejection === undefined
            ? []
            : [{ rule: plugin, reasons: detailed(rejection.reasons, info, node) }];
        })
      : [{ rule: everywhere.plugin, reasons: everywhere.reasons }];
    return { name: node.name, refusedBy: verdicts };
  });
  return rows.sort((a, b) => a.refusedBy.length - b.refusedBy.length);
}

const MIB = 1024 * 1024;

/** Turns `Insufficient cpu` into `Insufficient cpu: it asks for 2, 0.4 of 4 is free`. */
function detailed(reasons: readonly string[], info: PodInfo, node: NodeInfo): string[] {
  return reasons.map((reason) => {
    const name = /^Insufficient (.+)$/.exec(reason)?.[1];
    if (name === undefined) return reason;
    const all = node.allocatable[name] ?? 0;
    const free = Math.max(0, all - (node.requested[name] ?? 0));
    const [asked, left, total] = [info.requests[name] ?? 0, free, all].map((amount) =>
      amountText(name, amount),
    );
    return `${reason}: it asks for ${asked}, ${left} of ${total} is free`;
  });
}

/** Formats a resource amount. The input is in millicores for CPU and in bytes for memory. */
function amountText(name: string, amount: number): string {
  if (name === 'cpu') return String(Math.round(amount) / 1000);
  if (name === 'memory' || name === 'ephemeral-storage') return `${Math.round(amount / MIB)}Mi`;
  return String(amount);
}

const ADVICE_MAX = 5;

/**
 * Describes what would have to change for the pod to fit on a node. It considers only the nodes that failed
 * the fewest filters.
 */
function adviceFor(nodes: readonly PlacementRow[]): string[] {
  const least = nodes[0]?.refusedBy.length;
  if (least === undefined) return ['There is no node at all.'];
  if (least === 0) return [`It fits on ${nodes[0]?.name} now, and will be tried again.`];
  const conditions = nodes
    .filter(({ refusedBy }) => refusedBy.length === least)
    .map(({ name, refusedBy }) => ({
      name,
      text: refusedBy
        .map(({ rule, reasons }) => `${REMEDIES[rule] ?? rule} (${reasons.join(', ')})`)
        .join(', and '),
    }));
  // Nodes with the same obstacle share a sentence.
  const groups = [...Map.groupBy(conditions, ({ text }) => text)].slice(0, ADVICE_MAX);
  return groups.map(
    ([text, group]) => `It would fit on ${listNames(group.map(({ name }) => name))} ${text}.`,
  );
}

const NAMES_MAX = 3;

function listNames(names: readonly string[]): string {
  if (names.length > NAMES_MAX)
    return `${names.slice(0, NAMES_MAX).join(', ')} or ${names.length - NAMES_MAX} more nodes`;
  return names.length === 1 ? (names[0] ?? '') : `${names.slice(0, -1).join(', ')} or ${names.at(-1)}`;
}

/** The suggested fix for a rejection by each plugin. */
const REMEDIES: Readonly<Record<string, string>> = {
  NodeUnschedulable: 'if the node were uncordoned',
  NodeName: 'if the pod did not name another node',
  TaintToleration: 'if it tolerated the taint, or the taint were removed',
  NodeAffinity: "if the node's labels were what the pod asks for",
  NodePorts: 'if the host port were free',
  NodeResourcesFit: 'if it asked for less, or more were free there',
  VolumeBinding: 'if its volumes could be used there',
  PodTopologySpread: 'if its spread over zones or nodes were allowed to be less even',
  InterPodAffinity: 'if other pods there, or its rules about them, were different',
  NodeDeclaredFeatures: "if the node's kubelet had the features that the pod uses",
};
