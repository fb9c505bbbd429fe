/**
 * Pure functions that define the valid node names. Names are restricted because folders, containers and certificates are named after nodes.
 */
import { LESSON_NODES } from './plan.ts';

/** The maximum length of a node name, which is also used as a host name and as a label value. */
export const NODE_NAME_MAX = 63;
/**
 * Matches node names in a `kubelab kind` cluster, such as `dev-control-plane` and `dev-worker2`. No other member's name has such a suffix.
 */
const NAMED_BY_ROLE = /^([a-z\d]([a-z\d-]*[a-z\d])?\.)*[a-z\d][a-z\d-]*-(control-plane|worker)\d*$/;

export function isNodeName(name: string): boolean {
  return name.length <= NODE_NAME_MAX && (nodeNumber(name) !== undefined || NAMED_BY_ROLE.test(name));
}

/** Returns the node's number, or undefined if its name does not imply one. */
export function nodeNumber(name: string): number | undefined {
  const number = /^node-([1-9]\d{0,3})$/.exec(name)?.[1];
  return number === undefined
    ? LESSON_NODES.findIndex((each) => each === name) + 1 || undefined
    : Number(number);
}
