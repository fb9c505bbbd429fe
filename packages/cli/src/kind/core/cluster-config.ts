/** Turns kind's configuration, flags and environment into the configuration of a lab. Pure. */
import { CONTROL_PLANE_ROLE } from '@kubelab/api/node-roles';
import { quantityValue } from '@kubelab/api/quantity';
import {
  DRIVER_NAMES,
  type DriverName,
  workTogether,
  KIND_EXTRAS,
  KIND_WORKLOADS,
  type KindWorkload,
  type LabConfig,
  type NodeSettings,
  SETTINGS,
} from '@kubelab/lab/plan';
import { Fields } from '../../core/fields.ts';
import { collectNotices, type Tell } from '../../core/notices.ts';
import { ONLY_KIND_SKIPS } from './config.ts';
import { ACCOUNT_KEY } from './kubeadm/cluster.ts';
import { DEFAULT_CLUSTER, labNameOf, nodeNamesOf, requireClusterName } from './names.ts';
import { OUTSIDE_NODES, versionOfImage } from './nodes.ts';

export const DRIVER_VARIABLE = 'KUBELAB_KIND_DRIVER';
const EXTRAS_VARIABLE = 'KUBELAB_KIND_EXTRAS';
const INIT_VARIABLE = 'KUBELAB_KIND_INIT';
const PODS_VARIABLE = 'KUBELAB_KIND_CONTROL_PLANE';
const API_VERSION = 'kind.x-k8s.io/v1alpha4';
/** The configuration that kind uses without `--config`. */
export const DEFAULT_CONFIG = `{kind: Cluster, apiVersion: ${API_VERSION}}`;

/**
 * Throws unless the configuration is in kind's format. `up` also accepts other formats, but kind rejects
 * them.
 */
export function requireKindFormat(value: unknown, file: string): void {
  const fields = new Fields(value, file);
  const [apiVersion = '', kind = ''] = [fields.text('apiVersion'), fields.text('kind')];
  if (apiVersion !== API_VERSION) throw new Error(`unknown apiVersion: ${apiVersion}`);
  if (kind !== 'Cluster') throw new Error(`unknown kind ${kind} for apiVersion: ${apiVersion}`);
}

/**
 * Returns the cluster name. The `--name` flag takes precedence over KIND_CLUSTER_NAME, even if the flag is
 * empty.
 */
export function clusterNameOf(flag: string | undefined, env: NodeJS.ProcessEnv, configured?: string): string {
  return (flag ?? env.KIND_CLUSTER_NAME) || configured || DEFAULT_CLUSTER;
}

/**
 * Returns the cluster's name and the lab's configuration. `config.notices` contains the warnings to print.
 */
export function clusterConfig(
  file: LabConfig,
  flags: { readonly name?: string | undefined; readonly image?: string | undefined },
  env: NodeJS.ProcessEnv,
) {
  const cluster = clusterNameOf(flags.name, env, file.name);
  requireClusterName(cluster);
  const nodes = file.nodes ?? [];
  const roles = nodes.map(({ labels = {} }) => (CONTROL_PLANE_ROLE in labels ? 'control-plane' : 'worker'));
  if (!roles.includes('control-plane')) throw new Error('must have at least one control-plane node');
  const names = nodeNamesOf(cluster, roles);
  const { tell, found } = collectNotices(file);
  if (names[0] !== `${cluster}-${roles[0]}`)
    tell(
      `the cluster name is too long or not valid for host names, so the first node is named "${names[0]}"`,
    );
  if (flags.image) tell.version(`the image ${flags.image}`, versionOfImage(flags.image));
  const driver = driverOf(env, tell);
  const hasPods = hasControlPlanePods(env, file, driver);
  // The file's reader cannot know that this cluster skips phases, or where its control plane runs.
  const isWrong = (problem: string) =>
    problem.endsWith(ONLY_KIND_SKIPS) || (hasPods && problem.endsWith(OUTSIDE_NODES));
  const config: LabConfig = {
    ...file,
    // As with kind, each control-plane node has one etcd member.
    ...(hasPods && { controlPlane: 'pods', etcd: file.apiservers, componentMounts: undefined }),
    name: labNameOf(cluster),
    driver,
    init: initOf(env, driver),
    light: driver === 'hollow',
    // Use Kubernetes' default timings, because tests written for kind do not expect pods to be evicted from a
    // busy node within seconds.
    timings: 'kubernetes',
    conventions: 'kubeadm',
    kindAddons: workloadsOf(file),
    addons: extrasOf(env),
    nodes: nodes.map((node, index) => ({
      ...node,
      ...capacityOf(node),
      name: node.name ?? names[index],
      ...(hasPods && roles[index] === 'control-plane' && { role: 'control-plane' }),
    })),
    ...found(),
    unsupported: file.unsupported?.filter((problem) => !isWrong(problem)),
  };
  return { cluster, config };
}

/**
 * A real kind node has the host's capacity, so a kind configuration may reserve more than a lab's node has.
 * The reservations are then added to the node's capacity, because otherwise no pod with requests would fit.
 */
function capacityOf({ kubeletExtraArgs: args = {} }: NodeSettings): Pick<NodeSettings, 'cpu' | 'memory'> {
  const reservations = [args['system-reserved'], args['kube-reserved']].join(',').split(',');
  const sizes = Object.entries({ cpu: SETTINGS.nodeCpu, memory: SETTINGS.nodeMemory }).flatMap(
    ([name, setting]) => {
      const usual = quantityValue(setting.default) ?? 0;
      const reserved = reservations
        .map((pair) => pair.split('=').map((word) => word.trim()))
        .reduce((sum, [key, value = '']) => sum + (key === name ? (quantityValue(value) ?? 0) : 0), 0);
      return reserved < usual ? [] : [[name, String(Math.ceil(usual + reserved))] as const];
    },
  );
  return Object.fromEntries(sizes);
}

function extrasOf(env: NodeJS.ProcessEnv): LabConfig['addons'] {
  const extras = (env[EXTRAS_VARIABLE]?.match(/[^\s,]+/g) ?? []).map((name) => {
    const extra = KIND_EXTRAS.find((each) => each === name);
    if (extra === undefined)
      throw new Error(`invalid ${EXTRAS_VARIABLE} "${name}": use any of ${KIND_EXTRAS.join(', ')}`);
    return [extra, true] as const;
  });
  return Object.fromEntries(extras);
}

function workloadsOf({ skippedPhases = [], cni }: LabConfig): KindWorkload[] {
  const isSkipped = (name: string) =>
    skippedPhases.includes('addon') || skippedPhases.includes(`addon/${name}`);
  return KIND_WORKLOADS.filter((name) => (name === 'kindnet' ? cni !== 'none' : !isSkipped(name)));
}

function initOf(env: NodeJS.ProcessEnv, driver: DriverName | undefined): LabConfig['init'] {
  const wanted = env[INIT_VARIABLE] || 'kubelab';
  if (wanted === 'kubelab') return undefined;
  if (wanted !== 'systemd') throw new Error(`invalid ${INIT_VARIABLE} "${wanted}": use kubelab or systemd`);
  if (!workTogether({ driver, init: wanted }))
    throw new Error(`${INIT_VARIABLE}=systemd needs the docker driver, but ${DRIVER_VARIABLE} is ${driver}`);
  return wanted;
}

function hasControlPlanePods(
  env: NodeJS.ProcessEnv,
  file: LabConfig,
  driver: DriverName | undefined,
): boolean {
  const wanted = env[PODS_VARIABLE] || 'processes';
  if (wanted === 'processes') return false;

  if (wanted !== 'pods') throw new Error(`invalid ${PODS_VARIABLE} "${wanted}": use processes or pods`);
  if (!workTogether({ driver, controlPlane: wanted }))
    throw new Error(
      `${PODS_VARIABLE}=pods needs nodes that run containers, but ${DRIVER_VARIABLE} is ${driver}`,
    );
  // Static pods read a mounted service account key from their node.
  const paths = Object.values(file.extraArgs ?? {}).flatMap((args) => Object.values(args));
  if (
    file.componentMounts !== undefined &&
    paths.some((path) => path.startsWith('/') && path !== ACCOUNT_KEY)
  )
    throw new Error(`${PODS_VARIABLE}=pods does not support extraArgs that refer to files`);
  return true;
}

function driverOf(env: NodeJS.ProcessEnv, tell: Tell): DriverName | undefined {
  const { [DRIVER_VARIABLE]: wanted, KIND_EXPERIMENTAL_PROVIDER: provider } = env;
  if (provider === 'podman')
    tell(
      'KIND_EXPERIMENTAL_PROVIDER=podman: if Docker is running too, set DOCKER_HOST to the socket of podman',
    );
  else if (provider && provider !== 'docker')
    tell(
      `KIND_EXPERIMENTAL_PROVIDER=${provider} is ignored: kubelab uses the engine that the docker command connects to`,
    );
  if (!wanted) return provider === 'docker' || provider === 'podman' ? 'docker' : undefined;
  const driver = DRIVER_NAMES.find((each) => each === wanted);
  if (driver === undefined)
    throw new Error(`invalid ${DRIVER_VARIABLE} "${wanted}": use docker, netns or hollow`);
  if (driver === 'hollow')
    tell(`${DRIVER_VARIABLE}=hollow: the nodes only simulate pods and run no containers`);
  return driver;
}
