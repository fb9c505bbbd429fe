/**
 * The settings of `kubelab up`. The table `SETTINGS` determines the flags of `up`, the keys of the
 * configuration file, the fields of the plan, and the flags that carry a setting to its component. A single
 * value only needs an entry. The package's README lists what a compound setting needs. Pure.
 */
import { IPVS_SCHEDULERS, PROXY_MODES } from '@kubelab/kube-proxy/mode-names';

export interface Setting {
  readonly flag?: string;
  /** The key in kubelab's configuration file. A dot separates a section from a key in it. */
  readonly key?: string;
  /** The default is `string`. */
  readonly type?: 'number' | 'boolean' | 'duration' | 'list';
  /**
   * The valid values: one of `values`, an integer or milliseconds in `range`, or a Kubernetes quantity of at
   * least `minimum`.
   */
  readonly values?: readonly string[];
  readonly range?: readonly [number, number];
  readonly minimum?: string;
  /** Replaces the standard hint for an invalid value. */
  readonly hint?: string;
  /**
   * If there is none, the driver or the component chooses. A plan stores no default, so changing one also
   * affects existing labs.
   */
  readonly default?: string | number | boolean;
  /**
   * What `up` does with a new value for an existing lab. It is `rejected`, used for members that `up` `adds`,
   * `stored` and applied without a restart, or stored and applied by `restarts` of the affected members.
   */
  readonly onChange: 'rejected' | 'adds' | 'stored' | 'restarts';
  /** Replaces the standard error for a rejected change. `value` is the lab's current value. */
  readonly rejection?: (lab: string, value: string) => readonly [message: string, hint?: string];
  readonly description?: string;
  /**
   * The component that gets the value, and its flag. A node passes it on to the kubelet or kube-proxy, under
   * the same name.
   */
  readonly passTo?: { readonly component: Component; readonly flag: string; readonly description?: string };
  /** True if nodes that join the lab do not get the setting. */
  readonly skipsJoinedNodes?: true;
  /** True if the plan has no field for the setting, because its members show the value. */
  readonly hasNoField?: true;
  /**
   * True if the setting is not a single value, so that `cli/src/up` has its own code to read it and to merge
   * the flag with the file.
   */
  readonly isCompound?: true;
}

export type Component = 'etcd' | 'apiserver' | 'scheduler' | 'controller-manager' | 'kubelet' | 'kube-proxy';

/**
 * The maximum number of hollow nodes. It is higher than `NODES_MAX`, because hollow nodes share processes and
 * need no addresses.
 */
export const HOLLOW_NODES_MAX = 5000;
export const CONTROL_PLANE_MAX = 9;
export const DRIVER_NAMES = ['docker', 'netns', 'hollow'] as const;
export const IP_FAMILIES = ['ipv4', 'ipv6', 'dual'] as const;

/**
 * Declares a setting that chooses the programs of the control plane. `choose-parts.ts` in `cli` rejects the
 * changes that cannot work.
 */
const partSetting = <const F extends string>(flag: F, key: string, description: string) =>
  ({ flag, key, onChange: 'restarts', isCompound: true, description }) as const;

/** Declares a setting that passes any flags on to a component. */
const argsSetting = <const F extends string>(flag: F, key: string, whose: string, example: string) =>
  ({
    ...partSetting(flag, key, `a flag for the ${whose}, such as ${example}; may be repeated`),
    type: 'list',
  }) as const;

export const SETTINGS = {
  driver: {
    flag: 'driver',
    key: 'driver',
    values: DRIVER_NAMES,
    hint: 'use docker, netns or hollow',
    onChange: 'rejected',
    rejection: (lab, value) => [
      `lab "${lab}" runs on the ${value} driver`,
      `use another --name, or run "kubelab down --name ${lab}" to delete the lab and all its data`,
    ],
    description: 'how the lab runs: docker, netns or hollow; default: docker, or else netns',
  },
  light: {
    flag: 'light',
    key: 'light',
    type: 'boolean',
    default: false,
    onChange: 'rejected',
    rejection: (lab, value) => [`lab "${lab}" is ${value === 'true' ? '' : 'not '}a light lab`],
    description:
      'run all components of a new lab in one process; by default one of each, and one hollow node (docs/library.md)',
  },
  timings: {
    flag: 'timings',
    key: 'timings',
    values: ['lab', 'light', 'repair', 'kubernetes'],
    hint: 'use lab, light, repair or kubernetes',
    default: 'lab',
    onChange: 'rejected',
    description:
      'how fast failures are handled: lab (within seconds, the default), light (five times slower), ' +
      "repair (pods stay on a failed node for five minutes; the default with --init systemd) or kubernetes (upstream's timeouts)",
  },
  runtime: {
    flag: 'runtime',
    key: 'runtime',
    values: ['docker', 'containerd', 'crio'],
    hint: 'use docker, containerd or crio',
    onChange: 'rejected',
    rejection: (lab, value) => [`the nodes of lab "${lab}" run ${value}`],
    description:
      'the container runtime of a new lab: containerd (netns driver default), docker (docker driver default), or an installed crio',
  },
  cni: {
    flag: 'cni',
    key: 'cni',
    values: ['kubelab', 'none'],
    hint: 'use kubelab, or none to install a plugin such as Flannel or Calico yourself',
    default: 'kubelab',
    onChange: 'rejected',
    description:
      'the CNI plugin of a new lab: kubelab (default), or none to install one yourself (docs/networking.md)',
  },
  init: {
    flag: 'init',
    key: 'init',
    values: ['kubelab', 'systemd'],
    hint: 'use kubelab or systemd',
    default: 'kubelab',
    onChange: 'rejected',
    description:
      "the first process of a new lab's nodes: kubelab (default), or systemd with journald, SSH and cron (docs/node-administration.md)",
  },
  controlPlane: {
    flag: 'control-plane',
    key: 'controlPlane',
    values: ['processes', 'pods'],
    hint: 'use processes or pods',
    default: 'processes',
    onChange: 'rejected',
    rejection: (lab, value) => [`the control plane of lab "${lab}" runs as ${value}`],
    hasNoField: true,
    description:
      'how the control plane runs: processes (default), or pods for static pods on dedicated nodes, as with kubeadm',
  },
  etcd: {
    flag: 'etcd',
    key: 'etcd',
    type: 'number',
    range: [1, CONTROL_PLANE_MAX],
    default: 3,
    onChange: 'rejected',
    rejection: (lab, value) => [
      `lab "${lab}" has ${value} etcd members`,
      '"up" cannot change the number of etcd members',
    ],
    hasNoField: true,
    description: 'the number of etcd members (default 3); only for a new lab',
  },
  apiservers: {
    flag: 'apiservers',
    key: 'apiservers',
    type: 'number',
    range: [1, CONTROL_PLANE_MAX],
    default: 2,
    onChange: 'adds',
    hasNoField: true,
    description: 'the number of API servers (default 2)',
  },
  nodes: {
    flag: 'nodes',
    key: 'nodes',
    type: 'number',
    range: [1, HOLLOW_NODES_MAX],
    default: 3,
    onChange: 'adds',
    hasNoField: true,
    description:
      'the number of nodes (default 3, at most 100, or 5000 hollow ones); a higher number adds nodes to a running lab',
  },
  nodePrefix: { key: 'nodePrefix', onChange: 'stored' },
  nodeCpu: {
    flag: 'node-cpu',
    minimum: '100m',
    default: '4',
    onChange: 'rejected',
    description: 'the CPU capacity of each node (default 4)',
  },
  nodeMemory: {
    flag: 'node-memory',
    minimum: '128Mi',
    default: '4Gi',
    onChange: 'rejected',
    description: 'the memory capacity of each node (default 4Gi)',
  },
  historyMs: {
    flag: 'history',
    type: 'duration',
    range: [60_000, 24 * 3_600_000],
    hint: 'use a duration from 1m to 24h',
    default: 30 * 60_000,
    onChange: 'restarts',
    passTo: { component: 'apiserver', flag: 'etcd-compaction-interval' },
    description:
      "how far back the dashboard's time bar can go (default 30m); a longer history uses more memory",
  },
  keptLogs: {
    flag: 'kept-logs',
    minimum: '0',
    hint: 'use a quantity such as 500Mi, or 0 to keep no logs',
    onChange: 'restarts',
    passTo: {
      component: 'kubelet',
      flag: 'removed-pod-logs-max',
      description: 'how much log data of deleted pods is kept',
    },
    skipsJoinedNodes: true,
    description: 'how much log data of deleted pods each node keeps (default 100Mi)',
  },
  // #region example-setting
  proxyMode: {
    flag: 'proxy-mode',
    values: PROXY_MODES,
    onChange: 'restarts',
    passTo: { component: 'kube-proxy', flag: 'proxy-mode' },
    description:
      "kube-proxy's mode: nftables (default), iptables, ipvs or userspace; changing it restarts the nodes",
  },
  // #endregion
  ipvsScheduler: {
    flag: 'ipvs-scheduler',
    values: IPVS_SCHEDULERS,
    onChange: 'restarts',
    passTo: { component: 'kube-proxy', flag: 'ipvs-scheduler' },
    description: 'the IPVS scheduling algorithm: rr (round robin, the default), lc, sh and others',
  },
  addons: {
    ...partSetting(
      'addons',
      'addons',
      'turn built-in add-ons on or off, as in ingress=false: load-balancer, ingress, gateway-api, metrics, storage (docs/addons.md)',
    ),
    type: 'list',
  },
  kubeletExtraArgs: {
    ...argsSetting('kubelet-arg', 'kubeletExtraArgs', 'kubelets of new nodes', 'max-pods=20'),
    onChange: 'adds',
  },
  upstream: {
    ...partSetting(
      'upstream',
      'upstream',
      'the components to run from upstream binaries: any of etcd,apiserver,scheduler,controller-manager, or all or none (docs/upstream.md)',
    ),
    type: 'list',
  },
  upstreamDir: partSetting(
    'upstream-dir',
    'upstreamDir',
    'the folder with the binaries for --upstream; default: PATH',
  ),
  store: {
    ...partSetting('store', 'store.urls', 'the URLs of an existing etcd cluster for a new lab to use'),
    type: 'list',
  },
  storeCa: partSetting('store-ca-file', 'store.caFile', 'the CA that signed the certificates of --store'),
  storeCert: partSetting('store-cert-file', 'store.certFile', 'the client certificate for --store'),
  storeKey: partSetting('store-key-file', 'store.keyFile', 'the key of the client certificate for --store'),
  'etcd-args': argsSetting('etcd-arg', 'etcdExtraArgs', 'etcd members', 'snapshot-count=1000'),
  'apiserver-args': argsSetting('apiserver-arg', 'apiserverExtraArgs', 'API servers', 'event-ttl=10m'),
  'scheduler-args': argsSetting(
    'scheduler-arg',
    'schedulerExtraArgs',
    'schedulers',
    'config=/path/to/profiles.yaml',
  ),
  'controller-manager-args': argsSetting(
    'controller-manager-arg',
    'controllerManagerExtraArgs',
    'controller managers',
    'terminated-pod-gc-threshold=100',
  ),
  insecurePort: {
    flag: 'insecure-port',
    key: 'insecurePort',
    type: 'number',
    range: [1, 65_535],
    onChange: 'stored',
    description: 'also serve the API on this loopback port without credentials, as the administrator',
  },
  context: { key: 'context', onChange: 'rejected' },
  storageProvisioner: {
    key: 'storageProvisioner',
    values: ['k8s.io/minikube-hostpath', 'docker.io/hostpath'],
    onChange: 'rejected',
  },
  conventions: { key: 'conventions', values: ['kubeadm'], onChange: 'rejected' },
  loadBalancerHostname: { key: 'loadBalancerHostname', values: ['localhost'], onChange: 'rejected' },
  publishServices: {
    flag: 'publish-services',
    key: 'publishServices',
    values: ['node-ports', 'all', 'none'],
    hint: 'use node-ports, all or none',
    onChange: 'stored',
    description:
      'the ports of Services that respond on localhost: node-ports (the default for a new lab), all to add load balancer ports, or none',
  },
  apiPort: { key: 'apiPort', type: 'number', range: [1, 65_535], onChange: 'rejected', hasNoField: true },
  listen: {
    flag: 'listen',
    key: 'apiAddress',
    onChange: 'restarts',
    isCompound: true,
    description: 'also serve the API to other machines on this address; 0.0.0.0 means all addresses',
  },
  // Only kind and k3d files set this.
  certSans: { onChange: 'restarts', isCompound: true },
  ipFamily: {
    flag: 'ip-family',
    key: 'network.ipFamily',
    values: IP_FAMILIES,
    default: 'ipv4',
    onChange: 'rejected',
    rejection: (lab, value) => [`lab "${lab}" has the IP family ${value}`],
    description: 'the IP family of the pods, Services and nodes of a new lab: ipv4 (default), ipv6 or dual',
  },
  network: { key: 'network', onChange: 'rejected', isCompound: true, hasNoField: true },
  registries: { key: 'registries', onChange: 'restarts', isCompound: true },
  featureGates: {
    flag: 'feature-gates',
    key: 'featureGates',
    type: 'list',
    onChange: 'restarts',
    isCompound: true,
  },
  runtimeConfig: {
    flag: 'runtime-config',
    key: 'runtimeConfig',
    type: 'list',
    onChange: 'restarts',
    isCompound: true,
    description: 'API versions to enable or disable, such as api/beta=true or group/version=true',
  },
} as const satisfies Record<string, Setting>;

type Table = typeof SETTINGS;
export type SettingName = keyof Table;
type NamesOf<Condition> = { [N in SettingName]: Table[N] extends Condition ? N : never }[SettingName];
type ValueOf<S> = S extends { values: readonly (infer Value)[] }
  ? Value
  : S extends { type: 'number' | 'duration' }
    ? number
    : S extends { type: 'boolean' }
      ? boolean
      : string;

/** The settings that have a single value. Durations are in milliseconds. */
export type SettingValues = {
  readonly [N in Exclude<SettingName, NamesOf<{ isCompound: true }>>]?: ValueOf<Table[N]> | undefined;
};
export type PlanSettings = Omit<SettingValues, NamesOf<{ hasNoField: true }>>;
export type PassedSettings = Pick<SettingValues, NamesOf<{ passTo: object }>>;
/**
 * Like `Partial`, but a field that is present is not undefined, so that spreading the object erases nothing.
 */
export type Defined<T> = { [K in keyof T]?: NonNullable<T[K]> };

export const SETTING_LIST = Object.entries(SETTINGS).map(
  ([name, setting]) => ({ name, ...setting }) as Setting & { name: SettingName },
);

/** Reports whether `up` writes a new value of the setting into the plan of an existing lab. */
export const isChangeable = ({ onChange }: Setting) => onChange === 'stored' || onChange === 'restarts';

/**
 * Copies the selected settings from a plan, a request or a configuration, and leaves out those that are
 * undefined.
 */
export function pickSettings<T extends object>(
  source: T,
  select: (setting: Setting, value: unknown) => boolean,
): Defined<T> {
  const values = new Map<string, unknown>(Object.entries(source));
  const picked = SETTING_LIST.filter(
    (each) => values.get(each.name) !== undefined && select(each, values.get(each.name)),
  );
  return Object.fromEntries(picked.map(({ name }) => [name, values.get(name)])) as Defined<T>;
}

export const kubeProxyOptionsOf = (source: PassedSettings): PassedSettings =>
  pickSettings(source, ({ passTo }) => passTo?.component === 'kube-proxy');

/** Returns the settings that are passed to a component, each with that component's flag. */
export function settingsFor(component: Component) {
  return SETTING_LIST.flatMap(({ passTo, ...setting }) =>
    passTo?.component === component ? [{ ...setting, ...passTo }] : [],
  );
}
