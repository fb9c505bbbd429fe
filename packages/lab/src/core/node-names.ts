/**
 * Pure functions that define the valid node names. Names are restricted because folders, containers and
 * certificates are named after nodes.
 */
import { LESSON_NODES, MEMBER_KINDS } from './plan.ts';

/** The maximum length of a node name, which is also used as a host name and as a label value. */
export const NODE_NAME_MAX = 63;
/** Matches lowercase host names, but no IPv4 address. */
const HOST_NAME = /^(?!\d+(\.\d+){3}$)([a-z\d]([a-z\d-]*[a-z\d])?\.)*[a-z\d]([a-z\d-]*[a-z\d])?$/;
/**
 * Matches node names in a `kubelab kind` cluster, such as `dev-control-plane` and `dev-worker2`. No other
 * member's name has such a suffix.
 */
const NAMED_BY_ROLE = /^([a-z\d]([a-z\d-]*[a-z\d])?\.)*[a-z\d][a-z\d-]*-(control-plane|worker)\d*$/;
const MEMBER_NAME = new RegExp(`^(${[...MEMBER_KINDS, 'hollow-nodes'].join('|')})-\\d+$`);
/** The lab's own processes, containers, volumes, logs and data folders have these names. */
const RESERVED: ReadonlySet<string> = new Set([
  'audit',
  'control-plane',
  'engine-endpoint',
  'lesson',
  'localhost',
  'proxy',
  'publisher',
  'shared',
  'shared-volumes',
  'supervisor',
  'tutor',
]);

export function isNodeName(name: string): boolean {
  if (isGeneratedNodeName(name)) return true;
  return (
    name.length <= NODE_NAME_MAX && HOST_NAME.test(name) && !MEMBER_NAME.test(name) && !RESERVED.has(name)
  );
}

/** Reports whether the name has one of the forms that kubelab, its lessons and kind give to nodes. */
export function isGeneratedNodeName(name: string): boolean {
  return name.length <= NODE_NAME_MAX && (nodeNumber(name) !== undefined || NAMED_BY_ROLE.test(name));
}

/** Returns the node's number, or undefined if its name does not imply one. */
export function nodeNumber(name: string): number | undefined {
  const number = /^node-([1-9]\d{0,3})$/.exec(name)?.[1];
  return number === undefined
    ? LESSON_NODES.findIndex((each) => each === name) + 1 || undefined
    : Number(number);
}

/**
 * Returns the prefix with the number after the highest that `names` have. If they have none, it is `first`.
 */
export function nextNodeName(prefix: string, names: readonly string[], first: number): string {
  const numbers = names
    .filter((name) => name.startsWith(prefix) && /^\d+$/.test(name.slice(prefix.length)))
    .map((name) => Number(name.slice(prefix.length)));
  return prefix + String(numbers.length === 0 ? first : Math.max(...numbers) + 1).padStart(2, '0');
}
