/** The configurations that `up --like` names: the clusters that courses are most often written for. Pure. */
import { CONTROL_PLANE_ROLE } from '@kubelab/api/node-roles';
import { UsageError } from '@kubelab/component-base';
import { isNodeName, type LabConfig, type LabPlan, LESSON_NODES } from '@kubelab/lab/plan';
import { oneOf } from '../../core/flag-values.ts';
import { LIKE_NAMES, type LikeName } from './like-names.ts';
import { orderNodes } from './node-order.ts';

/** These are in the format of the configuration file. */
const CONFIGS = {
  minikube: (profile) => ({
    etcd: 1,
    apiservers: 1,
    timings: 'kubernetes',
    context: profile,
    storageProvisioner: 'k8s.io/minikube-hostpath',
    nodePrefix: `${profile}-m`,
    nodes: [
      {
        name: profile,
        role: 'control-plane',
        labels: { 'minikube.k8s.io/name': profile, 'minikube.k8s.io/primary': 'true' },
      },
    ],
  }),
  'docker-desktop': () => ({
    etcd: 1,
    apiservers: 1,
    timings: 'kubernetes',
    context: 'docker-desktop',
    storageProvisioner: 'docker.io/hostpath',
    publishServices: 'all',
    loadBalancerHostname: 'localhost',
    nodes: [{ name: 'docker-desktop', role: 'control-plane' }],
  }),
  kubeadm: () => ({
    etcd: 1,
    apiservers: 1,
    init: 'systemd',
    controlPlane: 'pods',
    context: 'kubernetes-admin@kubernetes',
    nodePrefix: 'node',
    nodes: [
      { name: LESSON_NODES[0], role: 'control-plane', taints: [`${CONTROL_PLANE_ROLE}:NoSchedule`] },
      { name: LESSON_NODES[1] },
    ],
  }),
} satisfies Record<LikeName, (profile: string) => Partial<LabConfig>>;

/** `profile` names minikube's context and nodes, as `minikube --profile` does. */
export function likeConfig(like: string, profile = 'minikube'): LabConfig {
  if (!isNodeName(profile) || !isNodeName(`${profile}-m02`))
    throw new UsageError(`invalid profile name "${profile}"`, 'use a name that is valid for a node');
  // minikube and Docker Desktop create their clusters with kubeadm too.
  return { ...CONFIGS[oneOf('like', like, LIKE_NAMES)](profile), conventions: 'kubeadm', notices: [] };
}

/**
 * Adds the settings of `--like` that the file does not give. An existing lab keeps its own, because flags may
 * have overridden them when it was created.
 */
export function withLike(
  file: LabConfig,
  { like, profile }: { readonly like: string; readonly profile?: string | undefined },
  current: LabPlan | undefined,
): LabConfig {
  const base = likeConfig(like, profile);
  if (current !== undefined && current.context !== (file.context ?? base.context))
    throw new UsageError(
      `lab "${current.name}" already exists, and was not created with "--like ${like}"`,
      `use another --name, or run "kubelab down --name ${current.name}" to delete the lab and all its data`,
    );

  const config = { ...(current === undefined && base), ...defined(file), notices: file.notices };
  if (file.nodes === undefined) return config;

  const { nodes: own = [] } = base;
  const hosts = base.controlPlane === 'pods' ? 1 : 0;
  const given = orderNodes(
    file.nodes,
    own.map(({ name }) => name),
    hosts,
  );
  const nodes = Array.from({ length: Math.max(own.length, given.length) }, (_, at) => {
    const [first, second] = [own[at], given[at]];
    const labels = second?.labels && { ...first?.labels, ...second.labels };
    return { ...first, ...defined({ ...second, labels }) };
  });
  return { ...config, nodes };
}

function defined<T extends object>(value: T): Partial<T> {
  return Object.fromEntries(Object.entries(value).filter(([, each]) => each !== undefined)) as Partial<T>;
}
