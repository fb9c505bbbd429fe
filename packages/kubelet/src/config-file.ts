import type { Taint } from '@kubelab/api';
import { configReader } from '@kubelab/client';
import { kubeletFlags } from './flags.ts';

type Amounts = Readonly<Record<string, string>>;

const joined = (amounts: Amounts, sign: string): string[] =>
  Object.entries(amounts).map(([name, amount]) => `${name}${sign}${amount}`);

/** Reads a KubeletConfiguration. */
export const readKubeletConfig = configReader({
  kind: 'KubeletConfiguration',
  flags: kubeletFlags,
  renamed: {
    'authentication.x509.clientCAFile': 'client-ca-file',
    imageGCHighThresholdPercent: 'image-gc-high-threshold',
    imageGCLowThresholdPercent: 'image-gc-low-threshold',
    imageMaximumGCAge: 'image-maximum-gc-age',
    imageMinimumGCAge: 'minimum-image-ttl-duration',
    reservedSystemCPUs: 'reserved-cpus',
    staticPodPath: 'pod-manifest-path',
    staticPodURL: 'manifest-url',
    staticPodURLHeader: 'manifest-url-header',
  },
  converted: {
    'eviction-hard': (amounts: Amounts) => joined(amounts, '<'),
    'eviction-soft': (amounts: Amounts) => joined(amounts, '<'),
    'manifest-url-header': (headers: Readonly<Record<string, readonly string[]>>) =>
      Object.entries(headers).flatMap(([name, values]) => values.map((value) => `${name}:${value}`)),
    'register-with-taints': (taints: readonly Taint[]) =>
      taints.map(({ key, value = '', effect }) => `${key}=${value}:${effect}`),
    'reserved-memory': (nodes: readonly { readonly numaNode: number; readonly limits: Amounts }[]) =>
      nodes.map(({ numaNode, limits }) => `${numaNode}:${joined(limits, '=').join()}`).join(';'),
    // For these two, the zero value is not the default.
    'resolv-conf': String,
    'image-gc-low-threshold': String,
  },
  check({ authentication }) {
    if ((authentication as { webhook?: { enabled?: boolean } } | undefined)?.webhook?.enabled === false)
      throw new Error('authentication.webhook.enabled cannot be false: this kubelet always accepts tokens');
  },
});
