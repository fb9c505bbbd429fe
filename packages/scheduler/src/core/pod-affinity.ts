/**
 * Evaluates pod affinity and anti-affinity terms: matches pods against them, and counts the matches in each
 * topology domain.
 */
import {
  type DeepReadonly,
  type LabelMatcher,
  labelSelectorMatcher,
  nothing,
  type Pod,
  type PodAffinityTerm,
} from '@kubelab/api';

type AnyPod = DeepReadonly<Pod>;
type Labels = Readonly<Record<string, string>>;
type NodeLike = { readonly labels: Labels };
type Namespaces = { namespaceLabels(name: string): Labels | undefined };

export interface AffinityTerm {
  readonly topologyKey: string;
  readonly selector: LabelMatcher;
  readonly namespaces: ReadonlySet<string>;
  /** Matches the labels of namespaces. Matches nothing if the term has no namespaceSelector. */
  readonly namespaceSelector: LabelMatcher;
}

export function affinityTermOf(pod: AnyPod, term: DeepReadonly<PodAffinityTerm>): AffinityTerm {
  const listed = term.namespaces ?? [];
  const isOwnOnly = listed.length === 0 && term.namespaceSelector === undefined;
  return {
    topologyKey: term.topologyKey,
    selector: selectorOf(term, pod.metadata.labels),
    namespaces: new Set(isOwnOnly ? [pod.metadata.namespace ?? ''] : listed),
    namespaceSelector: labelSelectorMatcher(term.namespaceSelector),
  };
}

/**
 * Builds the label matcher for a term. `matchLabelKeys` selects pods with the same label value as this pod
 * (e.g. `pod-template-hash`); `mismatchLabelKeys` selects pods with any other value.
 */
export function selectorOf(
  { labelSelector, matchLabelKeys = [], mismatchLabelKeys = [] }: DeepReadonly<PodAffinityTerm>,
  labels: DeepReadonly<Record<string, string>> = {},
): LabelMatcher {
  if (labelSelector === undefined) return nothing;
  const byKeys = (keys: readonly string[], operator: string) =>
    keys.flatMap((key) => (labels[key] === undefined ? [] : [{ key, operator, values: [labels[key]] }]));
  const added = [...byKeys(matchLabelKeys, 'In'), ...byKeys(mismatchLabelKeys, 'NotIn')];
  const matchExpressions = [...(labelSelector.matchExpressions ?? []), ...added];
  return labelSelectorMatcher({ ...labelSelector, matchExpressions });
}

export function termMatches(term: AffinityTerm, other: AnyPod, objects: Namespaces): boolean {
  const namespace = other.metadata.namespace ?? '';
  const isInNamespace =
    term.namespaces.has(namespace) ||
    term.namespaceSelector.matches(objects.namespaceLabels(namespace) ?? NO_NAMESPACE);
  return isInNamespace && term.selector.matches(other.metadata.labels);
}

/**
 * A namespace that is not in the cache yet is treated as having no labels, so an empty selector still matches
 * it.
 */
const NO_NAMESPACE = {};

/** Keeps a count for each topology domain, such as `zone=a`. */
export class TopologyCounts {
  /** The counts by topology key, and then by label value. */
  readonly #counts = new Map<string, Map<string, number>>();
  #total = 0;

  add(node: NodeLike, topologyKey: string, amount: number): void {
    const value = node.labels[topologyKey];
    if (value === undefined) return;
    const byValue = this.#counts.getOrInsertComputed(topologyKey, () => new Map());
    byValue.set(value, (byValue.get(value) ?? 0) + amount);
    this.#total += amount;
  }
  at(node: NodeLike, topologyKey: string): number {
    const value = node.labels[topologyKey];
    return value === undefined ? 0 : (this.#counts.get(topologyKey)?.get(value) ?? 0);
  }
  get isEmpty(): boolean {
    return this.#counts.size === 0;
  }
  /** The sum over all domains. */
  get total(): number {
    return this.#total;
  }
  /** Returns the sum over the domains that contain the node. */
  around(node: NodeLike): number {
    let sum = 0;
    for (const topologyKey of this.#counts.keys()) sum += this.at(node, topologyKey);
    return sum;
  }
}
