/** kube-proxy's entries of `SETTINGS`, in the shape that earlier releases exported. Pure. */
import { SETTINGS } from './up-settings.ts';

export type KubeProxyOptions = { readonly [F in 'proxyMode' | 'ipvsScheduler']?: string | undefined };

export const KUBE_PROXY_OPTIONS = (['proxyMode', 'ipvsScheduler'] as const).map((field) => {
  const { flag, description } = SETTINGS[field];
  const values: readonly string[] = SETTINGS[field].values;
  return { field, flag, values, description };
});

/** The flag declarations for a command that accepts these options. */
export const kubeProxyFlags = Object.fromEntries(
  KUBE_PROXY_OPTIONS.map(({ flag, values, description }) => [
    flag,
    { type: 'string', suggest: values, description },
  ]),
) as Record<
  (typeof KUBE_PROXY_OPTIONS)[number]['flag'],
  { type: 'string'; suggest: readonly string[]; description: string }
>;
