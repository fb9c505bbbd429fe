/** Reads the nodes from a kind configuration file and adds the settings from their kubeadm patches. Pure. */
import { posix } from 'node:path';
import { CONTROL_PLANE_ROLE } from '@kubelab/api/node-roles';
import {
  KUBEADM_PKI,
  type LabConfig,
  type NodeMount,
  type NodePort,
  type NodeSettings,
} from '@kubelab/lab/plan';
import { Fields } from '../../core/fields.ts';
import { readMount, readPort } from '../../core/node-settings.ts';
import type { Tell } from '../../core/notices.ts';
import type { ReadFolder } from './kubeadm/patch-folder.ts';
import { type ParseYaml, readPatches } from './kubeadm/patches.ts';
import type { Registration } from './kubeadm/registration.ts';
import type { PatchedNode } from './kubeadm/translate.ts';

export interface KindNode extends PatchedNode {
  readonly role: 'control-plane' | 'worker';
  readonly labels: Readonly<Record<string, string>> | undefined;
  readonly ports: readonly NodePort[] | undefined;
}

export interface KindReader {
  readonly parseYaml: ParseYaml;
  readonly readFolder: ReadFolder;
  readonly tell: Tell;
  /** Collects the ports without a `listenAddress`. */
  readonly loopbackPorts: NodePort[];
}

/** CA certificates that kubeadm reuses if they exist, instead of generating them. */
const AUTHORITY = /^(front-proxy-)?ca\.crt$/;

/**
 * Maps each path that kubelab's nodes do not use to the reason why. Configuration files for kind mount these
 * paths into nodes to persist data or supply files.
 */
const UNUSED_PATHS: Readonly<Record<string, string>> = {
  '/var/lib/containerd': 'images are stored elsewhere',
  '/var/lib/etcd': 'etcd does not run on a node',
  '/etc/containerd/config.toml': 'kubelab generates the configuration of containerd',
};

export const OUTSIDE_NODES = 'it does not reach the control plane, which runs outside the nodes';

const API_PORT = 6443;
/** The ports of the API server, etcd, the controller manager and the scheduler. */
const CONTROL_PLANE_PORTS = new Set([API_PORT, 2379, 2381, 10_257, 10_259]);

export function readKindNode(value: unknown, path: string, reader: KindReader): KindNode {
  const fields = new Fields(value, path);
  const node: KindNode = {
    role: fields.choice('role', ['control-plane', 'worker']) ?? 'control-plane',
    labels: fields.pairs('labels'),
    mounts: fields.list('extraMounts', (mount, at) => readKindMount(mount, at, reader)),
    ports: fields.list('extraPortMappings', (port, at) => readKindPort(port, at, reader))?.flat(),
    image: fields.text('image') || undefined,
    patches: readPatches(fields, reader.parseYaml),
  };
  fields.end();
  if (node.image !== undefined) reader.tell.version(`the image ${node.image}`, versionOfImage(node.image));
  return node;
}

/**
 * Returns the Kubernetes version of one of kind's own images. Any other image may differ in more than that.
 */
export function versionOfImage(image: string): string | undefined {
  return /(?:^|\/)kindest\/node:([^@]+)/.exec(image)?.[1];
}

function readKindMount(value: unknown, path: string, { tell, readFolder }: KindReader): NodeMount {
  const fields = new Fields(value, path);
  const propagation = fields.choice('propagation', ['None', 'HostToContainer', 'Bidirectional']) ?? 'None';
  // Ignore `selinuxRelabel`: nodes run without SELinux labels, so they can read a mount that was not
  // relabelled.
  const { selinuxRelabel: _, propagation: __, ...known } = value as Record<string, unknown>;
  const isEmpty = !fields.text('hostPath');
  const mount = readMount(isEmpty ? { ...known, hostPath: '.' } : known, path);
  const { containerPath } = mount;
  if (isEmpty)
    tell(`the mount ${containerPath} has no hostPath, so it mounts the working directory, as in kind`);
  const unused = UNUSED_PATHS[containerPath.replace(/\/$/, '')];
  if (unused !== undefined) tell.reject(`the mount ${containerPath}`, unused);
  if (propagation !== 'None')
    tell.reject(
      `propagation of ${containerPath}`,
      'later mounts under this path are not shared with the host',
    );

  const target = posix.resolve('/', containerPath);
  const hasAuthority =
    target === KUBEADM_PKI
      ? Object.keys(readFolder(mount.hostPath, AUTHORITY)).length > 0
      : AUTHORITY.test(posix.relative(KUBEADM_PKI, target));
  if (hasAuthority) tell.reject(`the CA in ${containerPath}`, 'the cluster generates its own CAs');
  return mount;
}

/**
 * Reads a port mapping. By default kind publishes a port on all interfaces, but a lab publishes it only on
 * loopback.
 */
function readKindPort(value: unknown, path: string, { tell, loopbackPorts }: KindReader): NodePort[] {
  const fields = new Fields(value, path);
  const name = `port ${fields.text('containerPort')}`;
  if (fields.text('protocol')?.toUpperCase() === 'SCTP') {
    tell.reject(name, 'SCTP ports cannot be published');
    return [];
  }
  const port = readPort(value, path);
  if (!fields.text('listenAddress')) loopbackPorts.push(port);
  return [port];
}

/**
 * Finds a port mapping in the kind configuration that the lab can use to publish its API server. A lab
 * publishes the API on only one port and address, so the mapping must not conflict with the port and address
 * in the `networking` section.
 */
export function apiMapping(
  nodes: readonly KindNode[],
  { apiPort, apiAddress }: Pick<LabConfig, 'apiPort' | 'apiAddress'>,
): NodePort | undefined {
  return nodes
    .flatMap(({ role, ports }) => (role === 'control-plane' ? (ports ?? []) : []))
    .find(
      ({ containerPort, protocol, hostPort, listenAddress }) =>
        containerPort === API_PORT &&
        protocol === 'TCP' &&
        hostPort !== 0 &&
        hostPort === (apiPort ?? hostPort) &&
        !listenAddress.includes(':') &&
        ['127.0.0.1', apiAddress ?? listenAddress].includes(listenAddress),
    );
}

/**
 * Returns the lab settings for a kind node. Like kubeadm, it taints control plane nodes unless a patch sets
 * their taints. Like kind, it removes that taint in a single-node cluster.
 */
export function nodeSettingsOf(
  { role, labels, mounts, ports }: KindNode,
  registration: Registration,
  isAlone: boolean,
  tell: KindReader['tell'],
): NodeSettings {
  const { name, args } = registration;
  const isControlPlane = role === 'control-plane';
  for (const { containerPort } of isControlPlane ? (ports ?? []) : [])
    if (CONTROL_PLANE_PORTS.has(containerPort)) tell.reject(`port ${containerPort}`, OUTSIDE_NODES);
  const taints = (registration.taints ?? (isControlPlane ? [`${CONTROL_PLANE_ROLE}:NoSchedule`] : [])).filter(
    (taint) => !isAlone || taint.split(/[=:]/)[0] !== CONTROL_PLANE_ROLE,
  );
  const replaced = Object.keys(labels ?? {}).filter((key) => !(key in (registration.labels ?? labels ?? {})));
  if (replaced.length > 0)
    tell(`the labels ${replaced.join(', ')} are kept; kind would replace them with the patch's node-labels`);
  return {
    ...(name !== undefined && { name }),
    labels: { ...(isControlPlane && { [CONTROL_PLANE_ROLE]: '' }), ...labels, ...registration.labels },
    ...(taints.length > 0 && { taints }),
    ...(Object.keys(args).length > 0 && { kubeletExtraArgs: args }),
    mounts,
    ports,
  };
}
