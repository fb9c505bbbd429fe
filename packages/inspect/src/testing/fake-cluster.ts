/** An API in memory for the tests of `why`, and builders for its objects. */
import { parseFieldSelector } from '@kubelab/api/fields';
import { parseLabelSelector } from '@kubelab/api/labels';
import { parseApiPath } from '../core/api-path.ts';
import { CLUSTER_ROLE_BINDINGS, CLUSTER_ROLES } from '../core/forbidden/policy.ts';
import { isFields } from '../core/recording/delta.ts';
import { GATEWAY_CLASSES } from '../core/why/gateway-api.ts';
import * as kinds from '../core/why/kinds.ts';

const { DEPLOYMENTS, EVENTS, NAMESPACES, NODES, PODS, REPLICA_SETS, SERVICES, SLICES } = kinds;

export const NOW = Date.parse('2026-01-01T01:00:00Z');
export const ago = (seconds: number) => new Date(NOW - seconds * 1000).toISOString();
export const conditions = (type: string, status = 'True', more = {}) => ({
  conditions: [{ type, status, ...more }],
});
export const ready = (status = 'True') => conditions('Ready', status);

const CLUSTER_SCOPED = [
  NODES,
  NAMESPACES,
  kinds.VOLUMES,
  kinds.STORAGE_CLASSES,
  kinds.TRUST_BUNDLES,
  kinds.INGRESS_CLASSES,
  kinds.API_SERVICES,
  kinds.DEFINITIONS,
  ...kinds.WEBHOOK_CONFIGURATIONS,
  GATEWAY_CLASSES,
  CLUSTER_ROLES,
  CLUSTER_ROLE_BINDINGS,
].map(({ kind }) => kind);
const isNamespaced = ({ kind }: kinds.Kind) => ![...CLUSTER_SCOPED, 'PriorityClass'].includes(kind);

export interface Stored {
  readonly kind: kinds.Kind;
  readonly metadata: { name: string; namespace: string | undefined; labels?: Record<string, string> };
  /** For a pod: its log, and its open TCP ports. */
  readonly log?: string;
  readonly listens?: readonly number[];
  readonly involvedObject?: { kind: string; name: string };
  readonly reason?: string;
}

/** If a cluster gets several objects of one name, the later ones are merged into the first. */
export function make(kind: kinds.Kind, name: string, fields: object = {}, metadata: object = {}): Stored {
  return {
    kind,
    metadata: { name, namespace: isNamespaced(kind) ? 'n' : undefined, ...metadata },
    ...fields,
  };
}

export const owned = (kind: string, name: string) => ({
  ownerReferences: [{ apiVersion: 'apps/v1', kind, name, uid: kind + name, controller: true }],
});

export function node(name: string, spec = {}, status = 'True', labels = {}) {
  const addresses = [{ type: 'InternalIP', address: `192.0.2.${name.length}` }];
  return make(NODES, name, { spec, status: { ...ready(status), addresses } }, { labels });
}

export function event(pod: string, reason: string, message: string, more = {}) {
  const involvedObject = { kind: 'Pod', name: pod, fieldPath: 'spec.containers{c}' };
  const times = { firstTimestamp: ago(100), lastTimestamp: ago(5) };
  return make(EVENTS, pod + reason, { involvedObject, type: 'Warning', reason, message, ...times, ...more });
}

export const exit = (seconds: number, more = {}) => ({
  terminated: {
    reason: 'Error',
    exitCode: 1,
    startedAt: ago(seconds + 1),
    finishedAt: ago(seconds),
    ...more,
  },
});
export const CRASHED = { ready: false, restartCount: 3, state: exit(5) };
export const calls = (value: string, name = 'DB_URL') => ({ env: [{ name, value }] });
export const declares = (...ports: number[]) => ({
  ports: ports.map((containerPort) => ({ containerPort })),
});

/**
 * A Deployment with its pods and a Service. `status` is that of each pod's container, and `pod` has further
 * fields of a pod.
 */
export function app(
  name: string,
  { container = {}, status = {}, service = {}, nodeName = 'up', replicas = 3, spec = {}, pod = {} } = {},
): Stored[] {
  const labels = { app: name };
  const number = Buffer.from(name).reduce((sum, byte) => (sum * 31 + byte) % 250, 0) + 2;
  const own = {
    name: 'c',
    ready: true,
    restartCount: 0,
    state: { running: { startedAt: ago(300) } },
    ...status,
  };
  const podSpec = { restartPolicy: 'Always', containers: [{ name: 'c', ...container }], ...spec };
  const template = { metadata: { labels }, spec: podSpec };
  const ips = Array.from({ length: replicas }, (_, index) => `10.0.${number}.${index + 1}`);
  const pods = ips.map((ip, index) => {
    const state = { ...ready(own.ready ? 'True' : 'False'), podIPs: [{ ip }], containerStatuses: [own] };
    const fields = { spec: { nodeName, ...podSpec }, status: { phase: 'Running', ...state }, ...pod };
    return make(PODS, `${name}-${index}`, fields, { labels, ...owned('ReplicaSet', name) });
  });
  const counts = { replicas, updatedReplicas: replicas, availableReplicas: own.ready ? replicas : 0 };
  const clusterIP = `10.96.0.${number}`;
  const given = { clusterIP, selector: labels, ports: [{ port: 80 }], ...service };
  const ports = given.ports.map((port) => ({ protocol: 'TCP', targetPort: port.port, ...port }));
  const slice = {
    addressType: 'IPv4',
    ports: ports.flatMap((port) => (Number(port.targetPort) ? { ...port, port: port.targetPort } : [])),
    endpoints: ips.map((ip) => ({ addresses: [ip], nodeName, conditions: { ready: own.ready } })),
  };
  const revision = { annotations: { 'deployment.kubernetes.io/revision': '2' } };
  return [
    make(DEPLOYMENTS, name, {
      spec: { replicas, selector: { matchLabels: labels }, template },
      status: counts,
    }),
    make(REPLICA_SETS, name, { spec: { template } }, { labels, ...revision, ...owned('Deployment', name) }),
    ...pods,
    make(SERVICES, name, { spec: { ...given, clusterIPs: [given.clusterIP], ports } }),
    make(SLICES, name, slice, { labels: { 'kubernetes.io/service-name': name } }),
  ];
}

const DNS = { namespace: 'kube-system', labels: { 'kubernetes.io/service-name': 'kube-dns' } };
const DNS_PORTS = [{ protocol: 'UDP', port: 53 }];
const BASE = [
  make(NAMESPACES, 'n', {}, { labels: { 'kubernetes.io/metadata.name': 'n' } }),
  make(NAMESPACES, 'kube-system', {}, { labels: { 'kubernetes.io/metadata.name': 'kube-system' } }),
  node('up'),
  make(
    SERVICES,
    'kube-dns',
    { spec: { clusterIP: '10.96.1.1', clusterIPs: ['10.96.1.1'], ports: DNS_PORTS } },
    DNS,
  ),
  make(
    SLICES,
    'dns',
    { addressType: 'IPv4', ports: DNS_PORTS, endpoints: [{ addresses: ['192.0.2.2'] }] },
    DNS,
  ),
];

function merged(first: unknown, second: unknown): unknown {
  if (!isFields(first) || !isFields(second)) return second;
  return {
    ...first,
    ...Object.fromEntries(Object.keys(second).map((key) => [key, merged(first[key], second[key])])),
  };
}

function discoveryOf(served: readonly kinds.Kind[]): Record<string, object> {
  const distinct = new Map(served.map((kind) => [kind.kind, kind])).values();
  const versions = Map.groupBy(distinct, ({ group, version }) => (group ? `${group}/${version}` : version));
  const groups = [...versions.keys()].map((groupVersion) => ({ versions: [{ groupVersion }] }));
  const entry = (kind: kinds.Kind) => ({
    name: kind.resource,
    kind: kind.kind,
    namespaced: isNamespaced(kind),
    verbs: ['list', 'watch'],
  });
  const lists = [...versions].map(([name, all]) => [
    name === 'v1' ? '/api/v1' : `/apis/${name}`,
    { resources: all.map(entry) },
  ]);
  return { '/apis': { groups }, ...Object.fromEntries(lists) };
}

/**
 * The namespace `n`, the node `up` and cluster DNS always exist. `log` and `ports` apply to the pods that
 * have none of their own.
 */
export function cluster(
  objects: readonly Stored[],
  { log = '', address = '0.0.0.0', ports = [80], forbidden = /^$/ } = {},
) {
  const byKey = new Map<string, Stored>();
  for (const object of [...BASE, ...objects]) {
    const { kind, metadata } = object;
    const key = [kind.kind, metadata.namespace, metadata.name].join();
    const defaults = {
      metadata: { uid: kind.kind + metadata.name, creationTimestamp: ago(900), labels: {} },
    };
    byKey.set(key, merged(byKey.get(key) ?? defaults, object) as Stored);
  }
  const all = [...byKey.values()];
  const paths: string[] = [];
  const discovery = discoveryOf([PODS, DEPLOYMENTS, REPLICA_SETS, ...all.map(({ kind }) => kind)]);
  const podNamed = (name?: string) =>
    all.find((each) => each.kind.kind === 'Pod' && each.metadata.name === name);
  const read = (async (path: string) => {
    paths.push(path);
    if (forbidden.test(path)) throw new Error('forbidden');
    const { pathname, searchParams } = new URL(path, 'https://api');
    const { group, resource, namespace, name, subresource } = parseApiPath(pathname) ?? {};
    if (resource === undefined) return discovery[pathname];
    if (subresource === 'log') return podNamed(name)?.log ?? log;
    if (subresource !== undefined) {
      const open = podNamed(subresource.split('/').at(-1))?.listens ?? ports;
      return { sockets: open.map((port) => ({ protocol: 'TCP', address, port })) };
    }
    const labels = parseLabelSelector(searchParams.get('labelSelector') ?? '');
    const fields = parseFieldSelector(searchParams.get('fieldSelector') ?? '');
    const items = all.filter(
      ({ kind, metadata, involvedObject, reason = '' }) =>
        kind.resource === resource &&
        kind.group === group &&
        [undefined, metadata.namespace].includes(namespace) &&
        [undefined, metadata.name].includes(name) &&
        labels.matches(metadata.labels) &&
        fields.matches({
          reason,
          'metadata.name': metadata.name,
          'involvedObject.kind': involvedObject?.kind ?? '',
          'involvedObject.name': involvedObject?.name ?? '',
        }),
    );
    return name === undefined ? { items } : items[0];
  }) as kinds.Read;
  const readText = async (path: string) => {
    const body = await read(path);
    return typeof body === 'string' ? body : JSON.stringify(body);
  };
  return { read, readText, paths, all };
}
