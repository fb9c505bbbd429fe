import type { NetnsProbe } from '@kubelab/lab/netns';
import type { DriverName, Engine, Host, LabPlan, Obstacle, ProxyFiles } from '@kubelab/lab/plan';

/** Information that `doctor` collects about a machine. A field is absent if it could not be determined. */
export interface Facts {
  readonly host: Host;
  readonly engine: Engine;
  /** Whether the user wants to try an unsupported container engine. */
  readonly triesAnyEngine?: boolean | undefined;
  /** The netns driver's probe. `missing` lists the tools that `up` would install. */
  readonly netns: NetnsProbe;
  /** Set if the engine is running in a threaded cgroup, in which nodes cannot run. */
  readonly threaded?: Obstacle | undefined;
  /** The requested driver, or the lab's driver. If absent, the first driver that works is used. */
  readonly driver?: DriverName | undefined;
  /** Whether the lab has hollow nodes only because no other driver worked when it was created. */
  readonly isFallback?: boolean | undefined;
  /** The `--name` flag for suggested commands, or an empty string. */
  readonly nameFlag?: string | undefined;
  /** The folder with the labs. */
  readonly home: string;
  readonly compose?: string | undefined;
  readonly buildx?: string | undefined;
  readonly kubectl?: string | undefined;
  /** The kernel that nodes run on, which is this machine's or that of the engine's virtual machine. */
  readonly kernel: KernelFacts;
  /** The Compose lab's ports that are in use by programs other than kubelab. */
  readonly takenPorts: readonly number[];
  readonly firewall: FirewallFacts;
  /**
   * The user's subordinate IDs. Only set if the engine is rootless, or if a non-root user has no running
   * engine.
   */
  readonly subordinateIds?: SubordinateIds | undefined;
  readonly selinux?: 'enforcing' | 'permissive' | undefined;
  /** The proxy environment variables, unmodified. */
  readonly proxies: Readonly<Record<string, string>>;
  /**
   * The proxy settings in the lab's configuration file, in `daemon.json` and in the Docker client's
   * `config.json`.
   */
  readonly proxyFiles?: ProxyFiles | undefined;
  /** The time until the first of the lab's certificates expires. Negative if one has already expired. */
  readonly certificatesLeft?: { readonly leavesMs: number; readonly authoritiesMs: number } | undefined;
  /** Names a certificate or key of the lab that cannot be used. */
  readonly certificateDamage?: string | undefined;
  /** How far the engine's clock is ahead of this machine's. */
  readonly clockSkewMs?: number | undefined;
  readonly uplink?: { readonly device: string; readonly mtu: number } | undefined;
  /** The MTU of the engine's default network and of the lab's network. */
  readonly engineMtu?: number | undefined;
  readonly labMtu?: number | undefined;
  /** Set if Compose manages the lab. */
  readonly composeLab?: LabPlan['compose'];
  readonly lookups?: Lookups | undefined;
  /** The lab's pod and Service ranges that another of this machine's routes covers. */
  readonly coveredRanges?: readonly CoveredRange[] | undefined;
}

export const OUTSIDE_NAME = 'registry-1.docker.io';

/**
 * Whether `OUTSIDE_NAME` resolves on this machine and on each running node. Undefined if the lookup could not
 * be run.
 */
export interface Lookups {
  readonly host: boolean | undefined;
  readonly nodes: readonly { readonly name: string; readonly resolves: boolean | undefined }[];
}

export interface CoveredRange {
  readonly cidr: string;
  /** The other route, as `ip route` shows it. */
  readonly route: string;
  /** True if a lab's route to the range exists too, and takes precedence. */
  readonly isTakenOver: boolean;
}

export interface KernelFacts {
  readonly cgroupVersion?: string | undefined;
  readonly controllers?: readonly string[] | undefined;
  readonly memoryBytes?: number | undefined;
  readonly availableBytes?: number | undefined;
  readonly diskFreeBytes?: number | undefined;
  readonly inotifyInstances?: number | undefined;
  readonly inotifyWatches?: number | undefined;
  /** Whether bridged traffic passes through netfilter (the br_netfilter module). */
  readonly filtersBridges?: boolean | undefined;
  /** The entries of `MODULES` that are neither built into the kernel nor installed. */
  readonly missingModules?: readonly string[] | undefined;
  /**
   * True if the user cannot load kernel modules or set kernel arguments: in a container, in a user namespace,
   * or if no modules are installed.
   */
  readonly isFixed?: boolean | undefined;
}

export interface SubordinateIds {
  /** The number of subordinate user IDs or subordinate group IDs that the user has, whichever is smaller. */
  readonly count: number;
  /** The first ID that is higher than every user's subordinate ID range. */
  readonly firstFree: number;
  /** Whether newuidmap and newgidmap are installed. */
  readonly hasTools: boolean;
}

export interface FirewallFacts {
  /** The names of the active firewalls, such as `ufw` or `firewalld`. */
  readonly active: readonly string[];
  /** The output of `iptables -S FORWARD`. Only available when running as root. */
  readonly forward?: string | undefined;
  /** True if `net.ipv4.ip_forward` is on. */
  readonly isForwarding?: boolean | undefined;
}

/** The kernel modules that nodes use. The kernel loads them on demand. */
export const MODULES = [
  'overlay',
  'bridge',
  'veth',
  'nf_conntrack',
  'nf_tables',
  'nft_nat',
  'nft_masq',
  'nft_numgen',
  'nft_fib_ipv4',
];

/**
 * The severity of a check's result. `wrong`: a lab cannot work. `warning`: part of a lab is affected. `note`:
 * for information only.
 */
export type Level = 'ok' | 'note' | 'warning' | 'wrong';

export interface Row {
  readonly name: string;
  readonly level: Level;
  readonly found: string;
  readonly problem?: string;
  readonly mend?: string;
}

/** A row without its name. */
export type Verdict = Omit<Row, 'name'>;

export function fine(found: string): Verdict {
  return { level: 'ok', found };
}

/**
 * Reports whether the user explicitly chose hollow nodes. Returns false if they are only the fallback because
 * no other driver works.
 */
export function wantsHollowNodes({ driver }: Facts): boolean {
  return driver === 'hollow';
}
