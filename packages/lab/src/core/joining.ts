import { attempt } from '@kubelab/component-base';
import { parseIp } from '@kubelab/component-base/ip';
import { definedFields } from './defined-fields.ts';
import { describeDriver } from './description.ts';
import {
  type DriverName,
  hostAddress,
  type JoinedLab,
  type LabPlan,
  type MemberPlan,
  NODE_ENVIRONMENT_FIELDS,
  type NodeEnvironment,
} from './plan.ts';
import { pickSettings, type Setting } from './up-settings.ts';

export function nodeEnvironmentOf(plan: NodeEnvironment): NodeEnvironment {
  const isForNodes = ({ passTo, skipsJoinedNodes }: Setting) =>
    !skipsJoinedNodes && (passTo?.component === 'kubelet' || passTo?.component === 'kube-proxy');
  return { ...definedFields(plan, NODE_ENVIRONMENT_FIELDS), ...pickSettings(plan, isForNodes) };
}

/** A VXLAN link from the lab to a node on another machine. */
export interface NodeLink {
  /** The node's address in the members' network. */
  readonly address: string;
  /** The address of the node's machine. */
  readonly machine: string;
  /** The VXLAN network identifier. */
  readonly vni: number;
}

/**
 * The ConfigMap in kube-system that holds a `NodeLink` for each node on another machine, keyed by node name.
 */
export const JOIN_LINKS = 'kubelab-links';
export const VNI_MAX = 2 ** 24 - 1;

/**
 * Parses the links in the ConfigMap. Invalid entries are skipped, because anyone with a bootstrap token can
 * write to it.
 */
export function parseLinks(data: Readonly<Record<string, string>> = {}): NodeLink[] {
  return Object.values(data).flatMap((text) => {
    const { address, machine, vni } = attempt(() => JSON.parse(text) as Partial<NodeLink> | null) ?? {};
    const isLink =
      parseIp(address ?? '')?.family === 'IPv4' &&
      parseIp(machine ?? '') !== undefined &&
      Number.isInteger(vni) &&
      (vni ?? 0) > 0 &&
      (vni ?? 0) <= VNI_MAX;
    return isLink ? [{ address, machine, vni } as NodeLink] : [];
  });
}

/** The name of the ConfigMap in kube-system that holds the `JoinInfo`. */
export const JOIN_CONFIG = 'kubelab-join';
export const NODE_ACCOUNTS = {
  'kube-proxy': 'kube-proxy',
  dns: 'kube-dns',
  ingress: 'kubelab-ingress',
} as const;
export const JOIN_GROUP = 'system:bootstrappers:kubelab:default-node-token';

const TOKEN = /^([a-z0-9]{6})\.([a-z0-9]{16})$/;

export interface BootstrapToken {
  readonly id: string;
  readonly secret: string;
}

/** Parses a token such as `abcdef.0123456789abcdef`. Returns undefined for anything else. */
export function parseToken(text: string): BootstrapToken | undefined {
  const [, id, secret] = TOKEN.exec(text) ?? [];
  return id === undefined || secret === undefined ? undefined : { id, secret };
}

/**
 * The range for the last octet of node addresses. Joined nodes count down from the maximum, and the lab's own
 * nodes count up.
 */
const ADDRESS_MAX = 200;
const ADDRESS_MIN = 101;

/**
 * Returns the plan for a node that joins a lab. The node has its own lab folder, and is the only member in
 * the plan.
 */
export function planJoined(
  joined: JoinedLab,
  node: { readonly name: string; readonly folderName: string; readonly driver: DriverName },
  place: { readonly address: string; readonly index: number; readonly kubeletPort: number },
): LabPlan {
  const ports = { kubelet: place.kubeletPort };
  const member: MemberPlan = {
    name: node.name,
    kind: 'node',
    index: place.index,
    address: place.address,
    ports,
    published: describeDriver(node.driver).hasMemberNetwork ? {} : ports,
  };
  return {
    ...nodeEnvironmentOf(joined),
    name: node.folderName,
    driver: node.driver,
    isForLessons: false,
    joined,
    members: [member],
  };
}

/**
 * Returns a free address in the lab's network and the matching node index for a joining node, or undefined if
 * all are taken.
 */
export function freeNodeAddress(
  memberCidr: string,
  taken: ReadonlySet<string>,
): { readonly address: string; readonly index: number } | undefined {
  for (let last = ADDRESS_MAX; last >= ADDRESS_MIN; last--) {
    const address = hostAddress({ memberCidr }, last);
    if (!taken.has(address)) return { address, index: last - ADDRESS_MIN + 1 };
  }
  return undefined;
}

/** Returns `joined-1`, or the next number that is free. */
export function freeNodeName(taken: ReadonlySet<string>): string {
  let number = 1;
  while (taken.has(`joined-${number}`)) number++;
  return `joined-${number}`;
}
