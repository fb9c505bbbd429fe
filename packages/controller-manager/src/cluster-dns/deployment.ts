/**
 * The Deployment `coredns` of a lab whose nodes run the DNS servers. It has one replica for each server, and
 * no ReplicaSet. `kubectl rollout restart` makes each server restart and then add a condition to the status.
 * Pure.
 */
import { type Deployment, type DeploymentStatus, type NewObject, semanticEqual } from '@kubelab/api';
import {
  COREDNS,
  COREDNS_FOLDER,
  DNS_PORTS,
  NODE_DNS_IMAGE,
  requestedRestart,
  restartedCondition,
} from '@kubelab/api/cluster-dns';
import { withCondition } from '../deployment/status.ts';
import type { Cached } from '../shared/objects.ts';

const LABELS = { 'k8s-app': 'kube-dns' };

export function dnsDeployment(replicas: number): NewObject<Deployment> {
  const ports = DNS_PORTS.map(({ port, ...rest }) => ({ ...rest, containerPort: port }));
  const volumeMounts = [{ name: 'config-volume', mountPath: COREDNS_FOLDER, readOnly: true }];
  const volumes = [{ name: 'config-volume', configMap: { name: COREDNS.name } }];
  const description = 'The DNS servers run on the nodes, one on each. Their pods are named dns-<node>.';
  return {
    metadata: {
      ...COREDNS,
      // Exports skip objects with the second label.
      labels: { ...LABELS, 'kubernetes.io/bootstrapping': 'true' },
      annotations: { 'kubernetes.io/description': description },
    },
    spec: {
      replicas,
      selector: { matchLabels: LABELS },
      template: {
        metadata: { labels: LABELS },
        spec: {
          hostNetwork: true,
          containers: [{ name: 'coredns', image: NODE_DNS_IMAGE, ports, volumeMounts }],
          volumes,
        },
      },
    },
  };
}

/** KUBEDNS-2: a server counts as updated only when it has reported the latest restart itself. */
export function dnsStatus(
  deployment: Cached<Deployment>,
  nodes: readonly string[],
  nowMs: number,
): DeploymentStatus {
  const restart = requestedRestart(deployment);
  const reports = restart === undefined ? [] : nodes.map((node) => restartedCondition(node, restart).message);
  const kept = (deployment.status?.conditions ?? []).filter(
    ({ type, message = '' }) => type === 'Available' || reports.includes(message),
  );
  const updated =
    restart === undefined ? nodes.length : kept.filter(({ type }) => type !== 'Available').length;
  const available =
    nodes.length > 0
      ? {
          status: 'True',
          reason: 'MinimumReplicasAvailable',
          message: 'Deployment has minimum availability.',
        }
      : { status: 'False', reason: 'MinimumReplicasUnavailable', message: 'No node is Ready.' };
  return {
    observedGeneration: deployment.metadata.generation ?? 0,
    ...(nodes.length > 0 && {
      replicas: nodes.length,
      readyReplicas: nodes.length,
      availableReplicas: nodes.length,
    }),
    ...(updated > 0 && { updatedReplicas: updated }),
    conditions: withCondition(kept, { type: 'Available', ...available }, nowMs),
  };
}

/**
 * Whether an edit changes something other than the replica count, the volumes and the time of the restart.
 */
export function hasIgnoredEdit(before: Cached<Deployment>, after: Cached<Deployment>): boolean {
  const rest = ({ spec }: Cached<Deployment>) => ({
    ...spec,
    replicas: 0,
    template: {
      ...spec.template.spec,
      labels: spec.template.metadata?.labels,
      volumes: [],
      containers: spec.template.spec?.containers.map((container) => ({ ...container, volumeMounts: [] })),
    },
  });
  return !semanticEqual(rest(before), rest(after));
}
