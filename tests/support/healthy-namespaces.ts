/** Decides from the status of objects, without the rules of `why`, which applications are healthy. */

export const HEALTH_RESOURCES =
  'nodes,pods,deployments,statefulsets,daemonsets,jobs,pvc,services,endpointslices';

interface Item {
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly namespace?: string;
    readonly deletionTimestamp?: string;
    readonly labels?: Readonly<Record<string, string>>;
  };
  readonly spec?: { readonly replicas?: number; readonly type?: string };
  readonly status?: {
    readonly phase?: string;
    readonly conditions?: readonly { readonly type: string; readonly status: string }[];
    readonly containerStatuses?: readonly { readonly restartCount: number }[];
    readonly readyReplicas?: number;
    readonly numberUnavailable?: number;
    readonly loadBalancer?: { readonly ingress?: readonly object[] };
  };
  readonly endpoints?: readonly object[] | null;
}

/**
 * Returns the namespaces that have pods and only healthy objects. There are none unless every node is Ready.
 */
export function healthyNamespaces(items: readonly Item[]): Set<string> {
  const failing = new Set(
    items.filter((item) => !isHealthy(item, items)).map(({ metadata }) => metadata.namespace),
  );
  if (failing.has(undefined)) return new Set();

  const used = items.flatMap(({ kind, metadata }) => (kind === 'Pod' ? (metadata.namespace ?? []) : []));
  // The pods of the control plane are ready while it fails in many ways, and they are no application.
  return new Set(used.filter((name) => !failing.has(name) && name !== 'kube-system'));
}

function isHealthy({ kind, metadata, spec = {}, status = {} }: Item, all: readonly Item[]): boolean {
  const is = (type: string) =>
    status.conditions?.some((each) => each.type === type && each.status === 'True') === true;
  if (metadata.deletionTimestamp !== undefined) return false;

  switch (kind) {
    case 'Node':
      return is('Ready');
    case 'Pod':
      return (
        (is('Ready') || status.phase === 'Succeeded') &&
        (status.containerStatuses ?? []).every(({ restartCount }) => restartCount === 0)
      );
    case 'Deployment':
    case 'StatefulSet':
      return (status.readyReplicas ?? 0) === spec.replicas && !is('ReplicaFailure');
    case 'DaemonSet':
      return (status.numberUnavailable ?? 0) === 0;
    case 'Job':
      return is('Complete');
    case 'PersistentVolumeClaim':
      return status.phase === 'Bound';
    case 'Service': {
      const isOwn = ({ metadata: { namespace, labels } }: Item) =>
        namespace === metadata.namespace && labels?.['kubernetes.io/service-name'] === metadata.name;
      const hasEndpoints = all.some((item) => isOwn(item) && (item.endpoints?.length ?? 0) > 0);
      const hasAddress = spec.type !== 'LoadBalancer' || status.loadBalancer?.ingress !== undefined;
      return hasAddress && (hasEndpoints || spec.type === 'ExternalName');
    }
    default:
      return true;
  }
}
