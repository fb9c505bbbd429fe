/**
 * The table of `kubelab up` options that are passed on to every kube-proxy. A new option only needs an entry here. The table determines the
 * fields in the plan, the settings sent to nodes that join, and the flags of `kubelab up` and `kubelab node`. Pure.
 */
import { IPVS_SCHEDULERS, PROXY_MODES } from '@kubelab/kube-proxy/mode-names';

interface KubeProxyOption {
  /** The name of the flag, which is the same for `up`, `node` and kube-proxy. */
  readonly flag: string;
  /** The valid values, if there is a fixed set. */
  readonly values?: readonly string[];
  readonly description: string;
}

const OPTIONS = {
  proxyMode: {
    flag: 'proxy-mode',
    values: PROXY_MODES,
    description:
      "kube-proxy's mode: nftables (default), iptables, ipvs or userspace; changing it restarts the nodes",
  },
  ipvsScheduler: {
    flag: 'ipvs-scheduler',
    values: IPVS_SCHEDULERS,
    description: 'the IPVS scheduling algorithm: rr (round robin, the default), lc, sh and others',
  },
} as const satisfies Record<string, KubeProxyOption>;

type Field = keyof typeof OPTIONS;
type Flag = (typeof OPTIONS)[Field]['flag'];

/** The plan has a field for each kube-proxy option. If a field is absent, kube-proxy uses that option's default. */
export type KubeProxyOptions = { readonly [F in Field]?: string | undefined };

export const KUBE_PROXY_OPTIONS = Object.entries(OPTIONS).map(
  ([field, option]) => ({ field, ...option }) as KubeProxyOption & { field: Field; flag: Flag },
);

/** The flag declarations for a command that accepts these options. */
export const kubeProxyFlags = Object.fromEntries(
  KUBE_PROXY_OPTIONS.map(({ flag, values = [], description }) => [
    flag,
    { type: 'string', suggest: values, description },
  ]),
) as Record<Flag, { type: 'string'; suggest: readonly string[]; description: string }>;

export function kubeProxyOptionsOf(source: KubeProxyOptions): KubeProxyOptions {
  return Object.fromEntries(
    KUBE_PROXY_OPTIONS.flatMap(({ field }) => (source[field] === undefined ? [] : [[field, source[field]]])),
  );
}
