/**
 * The labels and taints that a lab gives its nodes. Kubelets are not allowed to set roles themselves. Pure.
 */
import type { DeepReadonly, NodeSpec, ObjectMeta, Taint } from '@kubelab/api';
import { describeLab } from './description.ts';
import { hasKindObjects } from './kind-addons.ts';
import { type LabPlan, type MemberPlan, membersOf } from './plan.ts';
import type { NodeSettings } from './settings.ts';

/** Marks a Node whose labels and taints have been applied, so that later changes by users are kept. */
const DONE = 'kubelab.dev/settings-applied';
const ROLE = 'node-role.kubernetes.io/';

/**
 * The taint that is added to a node while it is being stopped, so that replacement pods are scheduled on
 * other nodes.
 */
export const STOPPING = { key: 'kubelab.dev/stopping', effect: 'NoSchedule' };

export interface NodeMarks extends Pick<NodeSettings, 'labels' | 'taints'> {
  /**
   * Only set for the nodes of a kind cluster. Nodes with a provider ID get no worker role label, because kind
   * does not set one.
   */
  readonly providerId?: string | undefined;
  /** True if the node gets no default role label, as with kubeadm. */
  readonly hasNoDefaultRole?: true;
}

/**
 * Returns the node's settings. They include the labels that kubeadm, kind or minikube would add to a lab like
 * theirs.
 */
export function marksOf(plan: LabPlan, { name, node: given = {} }: MemberPlan): NodeMarks {
  const node = given.role ? { ...given, labels: { [ROLE + given.role]: '', ...given.labels } } : given;
  const { hasKubeadmConventions, isMinikubeProfile } = describeLab(plan);
  const isKind = hasKindObjects(plan);
  if (!isKind && !hasKubeadmConventions) return node;

  // kind removes this label if the cluster has only one node.
  const isExcluded =
    `${ROLE}control-plane` in (node.labels ?? {}) && (!isKind || membersOf(plan, 'node').length > 1);
  const labels = {
    ...(isExcluded && { 'node.kubernetes.io/exclude-from-external-load-balancers': '' }),
    ...(isMinikubeProfile && {
      'minikube.k8s.io/name': plan.context?.split('@').at(-1) ?? '',
      'minikube.k8s.io/primary': 'false',
    }),
    ...node.labels,
  };
  return isKind
    ? { ...node, labels, providerId: `kind://docker/${plan.kindCluster ?? plan.name}/${name}` }
    : { ...node, labels, hasNoDefaultRole: true };
}

export interface MarkedNode {
  readonly metadata: Pick<ObjectMeta, 'name' | 'labels' | 'annotations'> & {
    readonly resourceVersion?: string;
  };
  readonly spec: DeepReadonly<NodeSpec>;
}

/**
 * Returns the merge patch that labels and taints a new Node, or undefined if that was already done. A node
 * without a role label gets the worker role, which `kubectl get nodes` shows.
 */
export function marksPatch({ metadata, spec }: MarkedNode, marks: NodeMarks): object | undefined {
  if (DONE in (metadata.annotations ?? {})) return undefined;
  const { taints = [], providerId } = marks;
  const before = spec.taints ?? [];
  const added = taints
    .map(parseTaint)
    .filter(({ key, effect }) => !before.some((taint) => taint.key === key && taint.effect === effect));
  const specPatch = {
    ...(added.length === 0 ? {} : { taints: [...before, ...added] }),
    ...(providerId === undefined || spec.providerID ? {} : { providerID: providerId }),
  };
  return {
    metadata: {
      // A merge patch replaces all taints, so it must fail if somebody else has changed them.
      ...(added.length === 0 ? {} : { resourceVersion: metadata.resourceVersion }),
      labels: labelsOf(marks, metadata.labels),
      annotations: { [DONE]: 'true' },
    },
    ...(Object.keys(specPatch).length === 0 ? {} : { spec: specPatch }),
  };
}

function labelsOf(
  { labels = {}, providerId, hasNoDefaultRole }: NodeMarks,
  present?: object,
): Record<string, string> {
  const hasRole = Object.keys({ ...present, ...labels }).some((label) => label.startsWith(ROLE));
  return {
    ...(hasRole || hasNoDefaultRole || providerId !== undefined ? {} : { [`${ROLE}worker`]: '' }),
    ...labels,
  };
}

/**
 * Returns the merge patch for a change of a node's configured labels and taints, or undefined if there is
 * none. It leaves all others as the user has set them.
 */
export function changedMarksPatch(
  { metadata, spec }: MarkedNode,
  before: NodeMarks,
  after: NodeMarks,
): object | undefined {
  const [old, wanted] = [labelsOf(before), labelsOf(after)];
  const labels = Object.keys({ ...old, ...wanted })
    .filter((key) => old[key] !== wanted[key])
    .map((key) => [key, wanted[key] ?? null] as const);

  const onlyIn = ({ taints = [] }: NodeMarks, other: NodeMarks) =>
    taints.filter((taint) => other.taints?.includes(taint) !== true).map(parseTaint);
  const added = onlyIn(after, before);
  const touched = [...added, ...onlyIn(before, after)];
  if (labels.length + touched.length === 0) return undefined;

  const others = (spec.taints ?? []).filter(
    (taint) => !touched.some(({ key, effect }) => taint.key === key && taint.effect === effect),
  );
  return {
    metadata: { resourceVersion: metadata.resourceVersion, labels: Object.fromEntries(labels) },
    spec: { taints: [...others, ...added] },
  };
}

/**
 * Describes a change in the words of `kubectl label` and `kubectl taint`, such as
 * `label tier=db, taint a:NoSchedule-`.
 */
export function describeMarksChange(before: NodeMarks, after: NodeMarks): string {
  const [old, wanted] = [labelsOf(before), labelsOf(after)];
  const labels = Object.keys({ ...old, ...wanted })
    .filter((key) => old[key] !== wanted[key])
    .map((key) => (key in wanted ? `label ${key}=${wanted[key]}` : `label ${key}-`));

  const [had, has] = [new Set(before.taints), new Set(after.taints)];
  const taints = [...had.symmetricDifference(has)].map(
    (taint) => `taint ${taint}${has.has(taint) ? '' : '-'}`,
  );
  return [...labels, ...taints].join(', ');
}

/** Returns a node's settings with these labels and taints in place of its own. */
export function withMarks(
  node: NodeSettings | undefined,
  { role, labels, taints }: NodeSettings,
): NodeSettings {
  const { role: _role, labels: _labels, taints: _taints, ...others } = node ?? {};
  return { ...others, ...(role && { role }), ...(labels && { labels }), ...(taints && { taints }) };
}

/**
 * Returns the merge patch that adds or removes the `STOPPING` taint, or undefined if nothing has to change.
 */
export function stoppingPatch({ metadata, spec }: MarkedNode, isStopping: boolean): object | undefined {
  const before = spec.taints ?? [];
  const others = before.filter(({ key }) => key !== STOPPING.key);
  if (isStopping === others.length < before.length) return undefined;
  return {
    metadata: { resourceVersion: metadata.resourceVersion },
    spec: { taints: isStopping ? [...others, STOPPING] : others },
  };
}

/** Parses a taint such as `dedicated=db:NoSchedule` or `key:Effect`. */
function parseTaint(text: string): Taint {
  const [, key = '', value, effect = ''] = /^([^=:]+)(?:=([^:]*))?:(.+)$/.exec(text) ?? [];
  return { key, ...(value === undefined ? {} : { value }), effect };
}
