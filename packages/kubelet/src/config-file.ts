/**
 * Converts between the kubelet's command-line flags and a `KubeletConfiguration`
 * (`kubelet.config.k8s.io/v1beta1`).
 */
import type { Taint } from '@kubelab/api';
import { configReader } from '@kubelab/client';
import type { FlagValue } from '@kubelab/component-base';
import { goDuration } from './core/backoff.ts';
import { type KubeletFlagSpec, type KubeletFlags, kubeletFlags } from './flags.ts';

type Amounts = Readonly<Record<string, string>>;

const joined = (amounts: Amounts, sign: string): string[] =>
  Object.entries(amounts).map(([name, amount]) => `${name}${sign}${amount}`);

/** The flags that have a corresponding `KubeletConfiguration` field. */
const FIELDS = Object.entries<KubeletFlagSpec>(kubeletFlags).flatMap(([flag, { field, type }]) =>
  field === undefined ? [] : [{ flag: flag as keyof KubeletFlags, field, type }],
);

/** Reads the file of `--config`. */
export const readKubeletConfig = configReader({
  kind: 'KubeletConfiguration',
  flags: kubeletFlags,
  renamed: {
    'authentication.x509.clientCAFile': 'client-ca-file',
    ...Object.fromEntries(FIELDS.map(({ field, flag }) => [field, flag])),
    staticPodURLHeader: 'manifest-url-header',
  },
  converted: {
    'eviction-hard': (amounts: Amounts) => joined(amounts, '<'),
    'eviction-soft': (amounts: Amounts) => joined(amounts, '<'),
    'manifest-url-header': (headers: Readonly<Record<string, readonly string[]>>) =>
      Object.entries(headers).flatMap(([name, values]) => values.map((value) => `${name}:${value}`)),
    'register-with-taints': (taints: readonly Taint[]) =>
      taints.map(({ key, value = '', effect }) => `${key}=${value}:${effect}`),
    'shutdown-grace-period-by-pod-priority': (
      groups: readonly { readonly priority?: number; readonly shutdownGracePeriodSeconds?: number }[],
    ) => groups.map(({ priority = 0, shutdownGracePeriodSeconds: seconds = 0 }) => `${priority}=${seconds}`),
    'reserved-memory': (nodes: readonly { readonly numaNode: number; readonly limits: Amounts }[]) =>
      nodes.map(({ numaNode, limits }) => `${numaNode}:${joined(limits, '=').join()}`).join(';'),
    // For these flags, an empty or zero value is passed on, because it differs from the default.
    'resolv-conf': String,
    'healthz-port': String,
    'image-gc-low-threshold': String,
    'image-gc-high-threshold': String,
    'container-log-max-files': String,
  },
  fixed: {
    'authentication.anonymous.enabled': false,
    'authentication.webhook.enabled': true,
    'authorization.mode': 'Webhook',
  },
  check({ authentication }) {
    if ((authentication as { webhook?: { enabled?: boolean } } | undefined)?.webhook?.enabled === false)
      throw new Error('authentication.webhook.enabled cannot be false: this kubelet always accepts tokens');
  },
});

/**
 * Returns the settings in the form that `/configz` serves. Upstream fields that do not apply to this kubelet
 * are omitted.
 */
export function kubeletConfiguration(
  flags: KubeletFlags,
  capacity: Amounts,
): Readonly<Record<string, unknown>> {
  const gates = Object.entries(pairs(flags['feature-gates'], '='));
  return {
    ...Object.fromEntries(
      FIELDS.map(({ field, flag, type }) => {
        const [outer, inner] = field.split('.');
        const value = shown(field, type, flags[flag]);
        return [outer, inner === undefined ? value : { [inner]: value }];
      }),
    ),
    enableServer: true,
    serverTLSBootstrap: flags['tls-cert-file'] === undefined,
    authentication: {
      x509: { clientCAFile: flags['client-ca-file'] },
      webhook: { enabled: true },
      anonymous: { enabled: false },
    },
    authorization: { mode: 'Webhook' },
    cgroupsPerQOS: flags['cgroup-root'] !== undefined,
    cgroupDriver: 'cgroupfs',
    maxPods: Number(capacity['pods']),
    cpuCFSQuota: true,
    featureGates: Object.fromEntries(
      gates.map(([name, value]) => [name, value.toLowerCase().startsWith('t')]),
    ),
    failSwapOn: false,
    enforceNodeAllocatable: ['pods'],
    kind: 'KubeletConfiguration',
    apiVersion: 'kubelet.config.k8s.io/v1beta1',
  };
}

const LISTS = new Set(['clusterDNS', 'allowedUnsafeSysctls', 'preloadedImagesVerificationAllowlist']);

/**
 * Converts a flag value to its KubeletConfiguration form, in which durations are strings and most lists are
 * maps.
 */
function shown(field: string, type: string, value: FlagValue | undefined): unknown {
  if (type === 'duration') return goDuration(Number(value));
  if (typeof value !== 'object' || LISTS.has(field)) return value;
  return pairs(value, field === 'evictionHard' || field === 'evictionSoft' ? '<' : '=');
}

function pairs(texts: readonly string[], sign: string): Amounts {
  const split = texts.filter((text) => text.includes(sign)).map((text) => text.split(sign, 2));
  return Object.fromEntries(split) as Amounts;
}
