/** Translates a KubeProxyConfiguration. Pure. */
import { parseDuration } from '@kubelab/component-base/duration';
import { IPVS_SCHEDULERS } from '@kubelab/kube-proxy/mode-names';
import { type Comparison, NO_EFFECT, type Rule, type Rules, translate } from './settings.ts';

export const KIND_PROXY_MODES = ['iptables', 'ipvs', 'nftables'] as const;

export interface ProxySettings {
  mode?: string;
  ipvsScheduler?: string;
  /** Flags of kube-proxy. */
  readonly args: Record<string, string>;
}

export function proxySettings(comparison: Comparison): ProxySettings {
  return proxySettingsBy((rules) => translate('KubeProxyConfiguration', comparison, rules));
}

/** `apply` gets the rule for each field, and calls those of the fields that are set. */
export function proxySettingsBy(apply: (rules: Rules) => void): ProxySettings {
  const settings: ProxySettings = { args: {} };
  const oneOf =
    (field: 'mode' | 'ipvsScheduler', values: readonly string[]): Rule =>
    (setting) => {
      if (values.includes(setting.text)) settings[field] = setting.text;
      else if (setting.text !== '') setting.fail(`expected one of ${values.join(', ')}`);
    };
  const address =
    (flag: string, port: number): Rule =>
    (setting) => {
      const { text } = setting;
      if (/^([\d.]+|\[[\da-f:]+\]):\d+$/i.test(text)) settings.args[flag] = text;
      else if (/^[\d.]+$/.test(text)) settings.args[flag] = `${text}:${port}`;
      else if (/^[\da-f]*:[\da-f]*:[\da-f:]*$/i.test(text)) settings.args[flag] = `[${text}]:${port}`;
      else if (text !== '') setting.fail('expected an IP address with an optional port');
    };
  const duration =
    (flag: string): Rule =>
    (setting) => {
      if (parseDuration(setting.text) === undefined) setting.fail('expected a duration such as 1h');
      settings.args[flag] = setting.text;
    };
  apply({
    mode: oneOf('mode', KIND_PROXY_MODES),
    'ipvs.scheduler': oneOf('ipvsScheduler', IPVS_SCHEDULERS),
    metricsBindAddress: address('metrics-bind-address', 10_249),
    healthzBindAddress: address('healthz-bind-address', 10_256),
    'conntrack.tcpEstablishedTimeout': duration('conntrack-tcp-timeout-established'),
    'conntrack.tcpCloseWaitTimeout': duration('conntrack-tcp-timeout-close-wait'),
    logging: NO_EFFECT,
  });
  // If the kind configuration serves plain HTTP metrics on port 10249 of the node's address, turn off
  // kube-proxy's HTTPS server, which would use the same port.
  if (/^(?!127\.|\[::1\]).*:10249$/.test(settings.args['metrics-bind-address'] ?? ''))
    settings.args['secure-port'] = '0';
  return settings;
}
