/** The representation of etcd objects in saves and resets: keys with lazily parsed values. Pure. */
import type { KubeObject, Node, Pod } from '@kubelab/api';
import { attempt } from '@kubelab/component-base';

export interface Stored {
  /** The base64-encoded value, as etcd's JSON gateway sends it. An encrypted value stays encrypted. */
  readonly value: string;
  /** The etcd revision at which the key was last modified. Absent if the object was read from a save. */
  readonly revision?: number;
}

export type Objects = ReadonlyMap<string, Stored>;

export const REGISTRY = '/registry/';
export const PODS = '/registry/pods/';
export const NODES = '/registry/minions/';
export const VOLUMES = '/registry/persistentvolumes/';
export const EVENTS = '/registry/events/';
export const SLICES = '/registry/endpointslices/';
export const LEASES = '/registry/leases/';
export const NODE_LEASES = `${LEASES}kube-node-lease/`;

/** Heartbeat objects of running members. Restoring an older version would make the members look dead. */
const MEMBER_HEARTBEATS = new RegExp(
  [
    '^/registry/masterleases/',
    `^${NODE_LEASES}`,
    `^${LEASES}kube-system/kube-(scheduler|controller-manager)$`,
    '^/registry/(services/endpoints|endpointslices)/default/kubernetes$',
  ].join('|'),
);

/**
 * Reports whether the object is excluded from saves and resets. Mirror pods are excluded because they only
 * reflect the lab's own processes and static pod manifests.
 */
export function isLeftAlone(key: string, stored: Stored): boolean {
  if (!key.startsWith(PODS)) return MEMBER_HEARTBEATS.test(key);
  return objectOf(stored)?.metadata.annotations?.['kubernetes.io/config.mirror'] !== undefined;
}

const parsed = new WeakMap<Stored, KubeObject | undefined>();

/** Returns undefined if the value is encrypted, is protobuf, or is not an object. */
// oxlint-disable-next-line no-unnecessary-type-parameters
export function objectOf<T extends KubeObject = KubeObject>(stored: Stored | undefined): T | undefined {
  if (stored === undefined) return undefined;
  if (!parsed.has(stored)) parsed.set(stored, parse(stored.value));
  return parsed.get(stored) as T | undefined;
}

function parse(value: string): KubeObject | undefined {
  const object = attempt(() => JSON.parse(Buffer.from(value, 'base64').toString()) as KubeObject | null);
  return typeof object?.metadata?.name === 'string' ? object : undefined;
}

/**
 * Parses a stored Pod. Returns undefined if the value is unreadable, or if another program wrote it without
 * `spec.containers`.
 */
export function podOf(stored: Stored | undefined): Pod | undefined {
  const pod = objectOf<Pod>(stored);
  return Array.isArray(pod?.spec?.containers) ? pod : undefined;
}

export const nodeOf = (stored: Stored | undefined) => objectOf<Node>(stored);

export function valueOf(object: object): string {
  return Buffer.from(JSON.stringify(object)).toString('base64');
}

export function under(prefix: string, objects: Objects): [string, Stored][] {
  return [...objects].filter(([key]) => key.startsWith(prefix));
}

/**
 * Selects the objects to save. Throws if a Pod or Node is encrypted or stored as protobuf, because a reset
 * has to parse them.
 */
export function toSave(all: Objects): Objects {
  const objects = new Map([...all].filter(([key, stored]) => !isLeftAlone(key, stored)));
  const [key] = [...under(NODES, objects), ...under(PODS, objects)].find(([, one]) => !objectOf(one)) ?? [];
  if (key === undefined) return objects;
  throw new Error(`a reset has to read pods and nodes, but etcd stores ${key} encrypted or as protobuf`);
}
