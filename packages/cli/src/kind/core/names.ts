/** Derives the names of kind's clusters, contexts and nodes, and of the labs that implement them. Pure. */
import { createHash } from 'node:crypto';
import { isGeneratedNodeName, NODE_NAME_MAX } from '@kubelab/lab/plan';

export const DEFAULT_CLUSTER = 'kind';
const CLUSTER_NAME = /^[a-z0-9.-]+$/;
/** Matches the cluster names that are valid lab names when prefixed with `kind-`. */
const FITS_LAB_NAME = /^[a-z0-9-]{0,16}[a-z0-9]$/;

export type Role = 'control-plane' | 'worker';

export function requireClusterName(name: string): void {
  if (!CLUSTER_NAME.test(name))
    throw new Error(
      `'${name}' is not a valid cluster name, cluster names must match \`${CLUSTER_NAME.source}\``,
    );
}

export function contextOf(cluster: string): string {
  return `kind-${cluster}`;
}

/**
 * Returns the lab name for a kind cluster. Lab names must be short and have no dots, so some cluster names
 * are abbreviated.
 */
export function labNameOf(cluster: string): string {
  // Also abbreviate the cluster name if its suffix looks like that of a node name. A lab's network namespaces
  // are named LAB and LAB-NODE, so this lab's namespace could otherwise have the same name as that of a node
  // in another lab.
  const fits = FITS_LAB_NAME.test(cluster) && !isGeneratedNodeName(cluster);
  return `kind-${fits ? cluster : abbreviate(cluster, 17)}`;
}

/**
 * Returns the names that kind gives to nodes with these roles. The cluster name is abbreviated if a node name
 * would otherwise be invalid.
 */
export function nodeNamesOf(cluster: string, roles: readonly Role[]): string[] {
  const counts = { 'control-plane': 0, worker: 0 };
  const endings = roles.map((role) => `-${role}${++counts[role] === 1 ? '' : counts[role]}`);
  const room = NODE_NAME_MAX - Math.max(...endings.map(({ length }) => length));
  const start = endings.every((ending) => isGeneratedNodeName(cluster + ending))
    ? cluster
    : abbreviate(cluster, room);
  return endings.map((ending) => start + ending);
}

/**
 * Shortens a name to a DNS label of at most `length` characters: the start of the name, followed by a hash of
 * the whole name.
 */
export function abbreviate(name: string, length: number): string {
  const hash = createHash('sha256').update(name).digest('hex').slice(0, 6);
  const words = name.slice(0, length - hash.length - 1).match(/[a-z0-9]+/g) ?? [];
  return [...words, hash].join('-');
}
