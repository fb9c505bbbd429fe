import type { AddonSwitches } from './built-in-addons.ts';
import type { KindAddons } from './kind-addons.ts';
import type { NodeMount } from './mounts.ts';
import type { PlanSettings, SettingValues } from './up-settings.ts';
import type { Part, PartChoices } from './upstream.ts';

export type { NodeMount };

export type DriverName = NonNullable<SettingValues['driver']>;
export type Timings = NonNullable<SettingValues['timings']>;
export type NodeRuntime = NonNullable<SettingValues['runtime']>;
export type LabIpFamily = NonNullable<SettingValues['ipFamily']>;

/** The settings of one node. They are stored in the plan. */
export interface NodeSettings {
  /** Replaces the name `node-N`. See `node-names.ts`. */
  readonly name?: string | undefined;
  /**
   * A control-plane node gets the role's label. If the control plane runs as pods, they run on such nodes.
   */
  readonly role?: 'control-plane' | 'worker' | undefined;
  /** Overrides the lab's `--node-cpu` and `--node-memory`. */
  readonly cpu?: string | undefined;
  readonly memory?: string | undefined;
  readonly labels?: Readonly<Record<string, string>> | undefined;
  /** Taints such as `key=value:NoSchedule`, in the format of `kubectl taint`. */
  readonly taints?: readonly string[] | undefined;
  readonly mounts?: readonly NodeMount[] | undefined;
  readonly ports?: readonly NodePort[] | undefined;
  /** The node's kubelet flags. The field is named as in kubeadm's configuration. */
  readonly kubeletExtraArgs?: KubeletArgs | undefined;
  /** Flags for the node's kube-proxy. They can only come from a kind configuration file. */
  readonly kubeProxyArgs?: Readonly<Record<string, string>> | undefined;
}

/** Kubelet flags that the user sets for a node, such as `max-pods: "20"`. */
export type KubeletArgs = Readonly<Record<string, string>>;

/** A port of the machine that is forwarded to the node. */
export interface NodePort {
  readonly containerPort: number;
  /** 0 means any free port. */
  readonly hostPort: number;
  readonly listenAddress: string;
  readonly protocol: 'TCP' | 'UDP';
}

export interface LabNetwork {
  readonly podSubnet?: string | undefined;
  readonly serviceSubnet?: string | undefined;
  readonly dnsDomain?: string | undefined;
}

/** The proxies through which a machine reaches the internet. */
export interface Proxies {
  readonly httpProxy?: string | undefined;
  readonly httpsProxy?: string | undefined;
  /** Names and networks that are reached without a proxy. */
  readonly noProxy?: readonly string[] | undefined;
}

export interface RegistrySettings extends Proxies {
  /** URLs of mirrors of Docker Hub. */
  readonly mirrors?: readonly string[] | undefined;
  /**
   * Mirror URLs for other registries, keyed by registry host. `_default` matches any unlisted registry. Only
   * for containerd.
   */
  readonly hostMirrors?: Readonly<Record<string, readonly string[]>> | undefined;
  /** A folder on the nodes with a `HOST/hosts.toml` for each registry. Only for containerd. */
  readonly hostsDir?: string | undefined;
  /** The `host:port` of registries that have no TLS, or whose certificate is signed by an unknown CA. */
  readonly insecure?: readonly string[] | undefined;
  /**
   * The `host:port` of registries and mirrors that are accessed over TLS without certificate verification.
   * Only for containerd.
   */
  readonly unverified?: readonly string[] | undefined;
  /** PEM files of private certificate authorities. */
  readonly certificates?: readonly string[] | undefined;
}

/** The settings that have the same form in a configuration file, a request and the plan. */
export interface KeptSettings extends PlanSettings {
  readonly addons?: AddonSwitches | undefined;
  /** More DNS names and IP addresses for the API servers' certificates. */
  readonly certSans?: readonly string[] | undefined;
  readonly registries?: RegistrySettings | undefined;
  /** Feature gates for all members, in the form `Name=true`. */
  readonly featureGates?: readonly string[] | undefined;
  /** The API servers' `--runtime-config` entries, such as `resource.k8s.io/v1beta2=true`. */
  readonly runtimeConfig?: readonly string[] | undefined;
}

/** The settings that have the same form in a configuration file and a request. */
export interface RequestSettings extends Omit<SettingValues, 'nodes'> {
  /** Extra kubelet flags for every node that is added. A node's own flags take precedence. */
  readonly kubeletExtraArgs?: KubeletArgs | undefined;
  readonly network?: LabNetwork | undefined;
}

/** The settings of a configuration file. Flags take precedence. */
export interface LabConfig extends KeptSettings, RequestSettings, KindAddons, Omit<PartChoices, 'upstream'> {
  readonly name?: string | undefined;
  readonly nodes?: readonly NodeSettings[] | undefined;
  /** The components that run upstream's programs, and the folder that contains those programs. */
  readonly upstream?: readonly Part[] | undefined;
  readonly upstreamDir?: string | undefined;
  /** An address of this machine at which other machines can reach the API. */
  readonly apiAddress?: string | undefined;
  /**
   * The phases of kubeadm that a kind configuration skips: `addon`, `addon/coredns` or `addon/kube-proxy`.
   */
  readonly skippedPhases?: readonly string[] | undefined;
  /** The tool that the file was written for, if it is not kubelab. */
  readonly writtenFor?: 'kind' | 'k3d' | undefined;
  /** The base folder for relative paths, if it is not the folder of the configuration file. */
  readonly pathsFrom?: string | undefined;
  /** The ports that kind would publish on all interfaces, but kubelab publishes only on loopback. */
  readonly loopbackPorts?: readonly NodePort[] | undefined;
  /**
   * The URLs in a kind configuration file that probably point to a container on the Docker network `kind`.
   */
  readonly containerUrls?: readonly string[] | undefined;
  /** Messages that do not stop the command, such as about a setting that cannot matter in a lab. */
  readonly notices: readonly string[];
  /** A message for each setting that could matter, and that kubelab cannot apply. */
  readonly unsupported?: readonly string[] | undefined;
  /** The settings that ask for another Kubernetes than kubelab's, such as `image kindest/node:v1.30.0`. */
  readonly otherVersions?: readonly string[] | undefined;
}
