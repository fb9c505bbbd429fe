/** The names of kind's clusters, contexts and nodes, and of the labs behind them. Pure. */
import { createHash } from 'node:crypto';
import { isNodeName, NODE_NAME_MAX } from '@kubelab/lab/plan';

export const DEFAULT_CLUSTER = 'kind';
const CLUSTER_NAME = /^[a-z0-9.-]+$/;
/** With `kind-` in front, such a name is a valid lab name. */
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

/** Lab names are short and have no dots, so some clusters get an abbreviation. */
export function labNameOf(cluster: string): string {
  // Network namespaces are named LAB and LAB-NODE, so a lab name that ends like a node name could collide with another lab.
  const fits = FITS_LAB_NAME.test(cluster) && !isNodeName(cluster);
  return `kind-${fits ? cluster : abbreviate(cluster, 17)}`;
}

/** kind's names for nodes with these roles. The cluster's name is abbreviated if Kubernetes would reject one of them. */
export function nodeNamesOf(cluster: string, roles: readonly Role[]): string[] {
  const counts = { 'control-plane': 0, worker: 0 };
  const endings = roles.map((role) => `-${role}${++counts[role] === 1 ? '' : counts[role]}`);
  const room = NODE_NAME_MAX - Math.max(...endings.map(({ length }) => length));
  const start = endings.every((ending) => isNodeName(cluster + ending)) ? cluster : abbreviate(cluster, room);
  return endings.map((ending) => start + ending);
}

/** The start of the name and a hash of all of it, as a DNS label of at most this length. */
function abbreviate(name: string, length: number): string {
  const hash = createHash('sha256').update(name).digest('hex').slice(0, 6);
  const words = name.slice(0, length - hash.length - 1).match(/[a-z0-9]+/g) ?? [];
  return [...words, hash].join('-');
}
