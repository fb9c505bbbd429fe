import type { Node } from '../../../generated/types.ts';
import { getCondition } from '../../../helpers/conditions.ts';
import { joined, NONE, type TablePrinter, UNKNOWN, withNameAndAge } from '../../shared/table.ts';

const ROLE_PREFIX = 'node-role.kubernetes.io/';
const ROLE_LABEL = 'kubernetes.io/role';

export const nodePrinter: TablePrinter<Node> = withNameAndAge(
  [
    'Name',
    'Status',
    'Roles',
    'Age',
    'Version',
    '|Internal-IP',
    '|External-IP',
    '|OS-Image',
    '|Kernel-Version',
    '|Container-Runtime',
  ],
  (node) => {
    const info = node.status?.nodeInfo;
    return [
      nodeStatus(node),
      joined(nodeRoles(node)),
      info?.kubeletVersion ?? '',
      addressOf(node, 'InternalIP'),
      addressOf(node, 'ExternalIP'),
      info?.osImage || UNKNOWN,
      `${info?.kernelVersion || UNKNOWN}${info?.architecture ? ` (${info.architecture})` : ''}`,
      info?.containerRuntimeVersion || UNKNOWN,
    ];
  },
);

function nodeStatus(node: Node): string {
  const ready = getCondition(node.status?.conditions, 'Ready');
  const words = [ready === undefined ? 'Unknown' : ready.status === 'True' ? 'Ready' : 'NotReady'];
  if (node.spec?.unschedulable === true) words.push('SchedulingDisabled');
  return words.join(',');
}

function nodeRoles(node: Node): string[] {
  const roles = new Set<string>();
  for (const [label, value] of Object.entries(node.metadata.labels ?? {})) {
    if (label.startsWith(ROLE_PREFIX) && label.length > ROLE_PREFIX.length)
      roles.add(label.slice(ROLE_PREFIX.length));
    else if (label === ROLE_LABEL && value !== '') roles.add(value);
  }
  return [...roles].sort();
}

function addressOf(node: Node, type: string): string {
  return node.status?.addresses?.find((address) => address.type === type)?.address ?? NONE;
}
