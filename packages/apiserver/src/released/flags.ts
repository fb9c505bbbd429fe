/** Translates the configuration object of earlier releases into flags. */
import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseFlags } from '@kubelab/component-base';
import { removeTreeSync } from '@kubelab/component-base/remove-tree';
import { type ApiServerFlags, FLAGS } from '../flags.ts';
import type { Remote } from '../outbound/json-client.ts';
import type { Pem, ReleasedConfig } from './config.ts';

/**
 * Converts the configuration object to flags. Flags take file paths, so keys and certificates are written to a private folder. Call
 * `removeFiles` once the server has read the files.
 */
export function flagsOf(config: ReleasedConfig): {
  readonly flags: ApiServerFlags;
  readonly removeFiles: () => void;
} {
  const { security, kubelet, frontProxy, admissionPlugins } = config;
  const header = security?.requestHeader;
  const webhook = security?.tokenWebhook;
  const folder = mkdtempSync(join(tmpdir(), 'kubelab-apiserver-'));
  let count = 0;
  const file = (content: Pem): string | undefined => {
    if (content === undefined) return undefined;
    const path = join(folder, String(count++));
    writeFileSync(path, content, { mode: 0o600 });
    return path;
  };
  const given = {
    'advertise-address': config.advertiseAddress,
    'secure-port': config.securePort,
    'service-cluster-ip-range': config.serviceClusterIpRange,
    'service-node-port-range': config.serviceNodePortRange,
    'service-account-issuer': [config.issuer],
    'api-audiences': config.audiences,
    'service-account-signing-key-file': file(config.signingKey),
    'service-account-key-file': config.publicKeys.map(file),
    'service-account-max-token-expiration': config.tokenSecondsMax * 1000,
    'service-account-extend-token-expiration': config.extendsTokens ?? false,
    'token-auth-file': file(config.tokenFile),
    'client-ca-file': file(config.clientCa ?? ''),
    'kubelet-certificate-authority': file(kubelet.ca),
    'kubelet-client-certificate': file(kubelet.cert),
    'kubelet-client-key': file(kubelet.key),
    'member-logs-endpoint': kubelet.members && `https://${kubelet.members.host}:${kubelet.members.port}`,
    'proxy-client-cert-file': file(frontProxy?.cert),
    'proxy-client-key-file': file(frontProxy?.key),
    'default-not-ready-toleration-seconds': config.notReadyTolerationSeconds,
    'default-unreachable-toleration-seconds': config.unreachableTolerationSeconds,
    'event-ttl': config.eventTtlMs,
    'etcd-compaction-interval': config.compactionIntervalMs,
    'runtime-config': config.runtimeConfig,
    'feature-gates': config.featureGates,
    'enable-admission-plugins': admissionPlugins?.enabled,
    'disable-admission-plugins': admissionPlugins?.disabled,
    'enable-bootstrap-token-auth': security?.bootstrapTokens ?? false,
    'authentication-token-webhook-config-file': webhook && file(kubeconfigOf(webhook.remote)),
    'authentication-token-webhook-cache-ttl': webhook?.ttlMs,
    'authentication-token-webhook-version': webhook?.version,
    'authorization-policy-file': file(security?.abacPolicy),
    'max-requests-inflight': security?.requestsMax,
    'max-mutating-requests-inflight': security && 0,
    'requestheader-client-ca-file': header && file(config.frontProxyCa ?? ''),
    'requestheader-allowed-names': header?.allowedNames,
    'requestheader-username-headers': header?.usernameHeaders,
    'requestheader-uid-headers': header?.uidHeaders,
    'requestheader-group-headers': header?.groupHeaders,
    'requestheader-extra-headers-prefix': header?.extraHeaderPrefixes,
  };
  const required = Object.entries(FLAGS).flatMap(([name, spec]) =>
    'required' in spec ? `--${name}=unused` : [],
  );
  const set = Object.fromEntries(Object.entries(given).filter(([, value]) => value !== undefined));
  return {
    flags: { ...parseFlags(FLAGS, { argv: required }), ...set },
    removeFiles: () => removeTreeSync(folder),
  };
}

function kubeconfigOf(remote: Remote): string {
  const data = (pem: Pem) => pem && Buffer.from(pem).toString('base64');
  const [username, password] = remote.auth?.split(/:(.*)/s) ?? [];
  const cluster = {
    server: remote.url,
    'certificate-authority-data': data(remote.ca),
    'tls-server-name': remote.serverName,
    'insecure-skip-tls-verify': remote.skipsVerification,
  };
  const user = {
    'client-certificate-data': data(remote.cert),
    'client-key-data': data(remote.key),
    token: remote.token,
    username,
    password,
  };
  const name = 'webhook';
  return JSON.stringify({
    clusters: [{ name, cluster }],
    users: [{ name, user }],
    contexts: [{ name, context: { cluster: name, user: name } }],
    'current-context': name,
  });
}
