/** The labels and taints that a lab gives its nodes. Kubelets are not allowed to set roles themselves. Pure. */
import type { NodeSettings } from './settings.ts';

/** An annotation of Nodes whose labels and taints were set. Later changes by users are kept. */
const DONE = 'kubelab.dev/settings-applied';
const ROLE = 'node-role.kubernetes.io/';

export type NodeMarks = Pick<NodeSettings, 'labels' | 'taints'>;

export interface MarkedNode {
  readonly metadata: {
    readonly name: string;
    readonly labels?: object | undefined;
    readonly annotations?: object | undefined;
  };
  readonly spec: {
    readonly taints?: readonly { readonly key: string; readonly effect: string }[] | undefined;
  };
}

/** The merge patch for a Node that is new, otherwise undefined. A node without a role becomes a worker, which `kubectl get nodes` shows. */
export function marksPatch(
  { metadata, spec }: MarkedNode,
  { labels = {}, taints = [] }: NodeMarks,
): object | undefined {
  if (DONE in (metadata.annotations ?? {})) return undefined;
  const hasRole = Object.keys({ ...metadata.labels, ...labels }).some((label) => label.startsWith(ROLE));
  const before = spec.taints ?? [];
  const added = taints
    .map(parseTaint)
    .filter(({ key, effect }) => !before.some((taint) => taint.key === key && taint.effect === effect));
  return {
    metadata: {
      labels: { ...(hasRole ? {} : { [`${ROLE}worker`]: '' }), ...labels },
      annotations: { [DONE]: 'true' },
    },
    ...(added.length === 0 ? {} : { spec: { taints: [...before, ...added] } }),
  };
}

/** Parses a taint such as `dedicated=db:NoSchedule` or `key:Effect`. */
function parseTaint(text: string): { key: string; value?: string; effect: string } {
  const [, key = '', value, effect = ''] = /^([^=:]+)(?:=([^:]*))?:(.+)$/.exec(text) ?? [];
  return { key, ...(value === undefined ? {} : { value }), effect };
}
