/**
 * The CRI message fields that the kubelet uses. A 64-bit integer is decoded as a number unless that would
 * lose precision, and an absent nested message is null.
 */
export type Int64 = number | bigint;

export interface PodSandboxStatus {
  readonly id: string;
  readonly metadata: { readonly attempt: number } | null;
  /** The sandbox state, where 0 is `SANDBOX_READY`. */
  readonly state: number;
  readonly createdAt: Int64;
  readonly network: {
    readonly ip: string;
    readonly additionalIps?: readonly { readonly ip: string }[] | undefined;
  } | null;
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
}

export interface ContainerStatus {
  readonly id: string;
  readonly metadata: { readonly name: string; readonly attempt: number } | null;
  readonly state: number;
  readonly createdAt: Int64;
  readonly startedAt: Int64;
  readonly finishedAt: Int64;
  readonly exitCode: number;
  readonly image: { readonly image: string } | null;
  /** The image's name with a digest, or its ID if it has none. */
  readonly imageRef: string;
  readonly reason: string;
  readonly message: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
  readonly logPath: string;
  /** An index into `CRI_SIGNALS`. It is 0 if the runtime does not support stop signals. */
  readonly stopSignal?: number;
  readonly user?: { readonly linux: LinuxUser | null } | null;
}

interface LinuxUser {
  readonly uid: Int64;
  readonly gid: Int64;
  readonly supplementalGroups: readonly Int64[];
}

export interface StatusResponse {
  readonly status: { readonly conditions: readonly RuntimeCondition[] };
  readonly runtimeHandlers: readonly {
    /** Empty for the default handler. */
    readonly name: string;
    readonly features: { readonly recursiveReadOnlyMounts: boolean; readonly userNamespaces: boolean } | null;
  }[];
  readonly features: { readonly supplementalGroupsPolicy: boolean } | null;
}

interface RuntimeCondition {
  readonly type: string;
  readonly status: boolean;
  readonly reason: string;
  readonly message: string;
}

export interface ListedContainer {
  readonly id: string;
  readonly podSandboxId: string;
  readonly state: number;
  readonly labels: Readonly<Record<string, string>>;
}

export interface Image {
  readonly id: string;
  readonly repoTags: readonly string[];
  readonly repoDigests: readonly string[];
  readonly size: Int64;
  readonly uid: { readonly value: Int64 } | null;
  readonly username: string;
  readonly pinned: boolean;
}

/** The runtime name that containerd reports in its Version response. */
export const CONTAINERD = 'containerd';
export const SANDBOX_READY = 0;
export const CONTAINER_STATE = { created: 0, running: 1, exited: 2 } as const;
export const NAMESPACE_MODE = { pod: 0, container: 1, node: 2, target: 3 } as const;
export const PROFILE_TYPE = { 'runtime-default': 0, unconfined: 1, localhost: 2 } as const;
export const GROUPS_POLICY = { merge: 0, strict: 1 } as const;
export const PROTOCOL = { tcp: 0, udp: 1, sctp: 2 } as const;
export const PROPAGATION = { private: 0, rslave: 1, rshared: 2 } as const;
