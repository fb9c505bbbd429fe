/** The names that nodes can have. Folders, containers and certificates are named after nodes, so no other name is accepted. Pure. */
import { LESSON_NODES } from './plan.ts';

/** A node's name is also its host name and the value of a label. */
export const NODE_NAME_MAX = 63;
/** The names in a cluster of `kubelab kind`, such as `dev-control-plane` and `dev-worker2`. No other member's name ends like this. */
const NAMED_BY_ROLE = /^([a-z\d]([a-z\d-]*[a-z\d])?\.)*[a-z\d][a-z\d-]*-(control-plane|worker)\d*$/;

export function isNodeName(name: string): boolean {
  return name.length <= NODE_NAME_MAX && (nodeNumber(name) !== undefined || NAMED_BY_ROLE.test(name));
}

/** The node's number, if its name implies one. */
export function nodeNumber(name: string): number | undefined {
  const number = /^node-([1-9]\d{0,3})$/.exec(name)?.[1];
  return number === undefined
    ? LESSON_NODES.findIndex((each) => each === name) + 1 || undefined
    : Number(number);
}
