/** The settings of `up` that sequences change, with how to ask for a value and how to recognize it. */
export interface Setting {
  /** The values that a sequence can ask for. */
  readonly values: readonly string[];
  readonly initial: string;
  readonly flag: (value: string) => string;
  /** The same as part of a configuration file. */
  readonly file?: (value: string) => object;
  /** The kinds of members that restart for a change. */
  readonly restarts: readonly string[];
  /**
   * The word in the command line of a running member that shows the value. Without it, the value is
   * `initial`.
   */
  readonly shownBy?: { readonly kind: string; readonly word: RegExp; readonly means?: string };
  /** The name in `minikube addons`. */
  readonly addon?: string;
}

export const NONE = 'none';
export const GATE = 'MaxUnavailableStatefulSet';
export const API_VERSION = 'resource.k8s.io/v1beta2';

function addon(name: string, inMinikube: string, restarts: [string, ...string[]], off: RegExp): Setting {
  return {
    values: ['false', 'true'],
    initial: 'true',
    flag: (value) => `--addons=${name}=${value}`,
    file: (value) => ({ addons: { [name]: value === 'true' } }),
    restarts,
    shownBy: { kind: restarts[0], word: off, means: 'false' },
    addon: inMinikube,
  };
}

function componentFlag(kind: string, key: string, name: string, values: readonly string[]): Setting {
  return {
    values: [...values, NONE],
    initial: NONE,
    flag: (value) => `--${kind}-arg=${value === NONE ? NONE : `${name}=${value}`}`,
    file: (value) => ({ [key]: value === NONE ? {} : { [name]: value } }),
    restarts: [kind],
    shownBy: { kind, word: new RegExp(`^--${name}=(${values.join('|')})$`) },
  };
}

const MANAGER = 'controller-manager';

const TABLE = {
  metrics: addon('metrics', 'metrics-server', ['apiserver'], /^--built-in-metrics-api=false$/),
  storage: addon('storage', 'storage-provisioner', [MANAGER], /^--built-in-provisioner=false$/),
  balancer: addon('load-balancer', 'metallb', [MANAGER], /^--load-balancer-range=none$/),
  ingress: addon('ingress', 'ingress', ['node', MANAGER], /^--ingress=false$/),
  etcdArg: componentFlag('etcd', 'etcdExtraArgs', 'snapshot-count', ['5000', '6000']),
  apiserverArg: componentFlag('apiserver', 'apiserverExtraArgs', 'default-not-ready-toleration-seconds', [
    '400',
    '500',
  ]),
  schedulerArg: componentFlag('scheduler', 'schedulerExtraArgs', 'leader-elect-lease-duration', [
    '16s',
    '17s',
  ]),
  managerArg: componentFlag(MANAGER, 'controllerManagerExtraArgs', 'terminated-pod-gc-threshold', [
    '100',
    '200',
  ]),
  proxyMode: {
    values: ['iptables', 'nftables'],
    initial: NONE,
    flag: (value) => `--proxy-mode=${value}`,
    restarts: ['node', MANAGER],
    shownBy: { kind: 'node', word: /^--proxy-mode=(.*)/ },
  },
  // The values are names of ports, which `commands.ts` replaces with numbers.
  insecurePort: {
    values: ['plain-a', 'plain-b'],
    initial: NONE,
    flag: (value) => `--insecure-port=${value}`,
    file: (value) => ({ insecurePort: Number(value) }),
    restarts: [],
  },
  featureGate: {
    values: ['true', 'false'],
    initial: NONE,
    flag: (value) => `--feature-gates=${GATE}=${value}`,
    file: (value) => ({ featureGates: { [GATE]: value === 'true' } }),
    restarts: ['apiserver', 'scheduler', MANAGER, 'node'],
    shownBy: { kind: 'apiserver', word: new RegExp(`^--feature-gates=.*${GATE}=(\\w+)`) },
  },
  runtimeConfig: {
    values: ['true', 'false'],
    initial: 'false',
    flag: (value) => `--runtime-config=${API_VERSION}=${value}`,
    file: (value) => ({ runtimeConfig: { [API_VERSION]: value === 'true' } }),
    restarts: ['apiserver'],
  },
} satisfies Record<string, Setting>;

export type SettingName = keyof typeof TABLE;
export type Settings = { [Name in SettingName]?: string };

export const SETTINGS: Readonly<Record<SettingName, Setting>> = TABLE;
export const SETTING_NAMES = Object.keys(TABLE) as SettingName[];

export const entriesOf = (settings: Settings = {}) => Object.entries(settings) as [SettingName, string][];
