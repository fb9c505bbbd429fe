import { ConfigMap, semanticEqual } from '@kubelab/api';
import { attempt } from '@kubelab/component-base';
import type { Context } from '../context.ts';
import { certificatesIn } from '../core/certificates.ts';
import { type Wanted, wanted } from './ensure.ts';

export interface Authorities {
  readonly clientCa: string;
  readonly frontProxyCa: string | undefined;
}

/**
 * Returns the ConfigMap that tells aggregated API servers which CAs and headers to trust. Each API server
 * adds its own settings to those of the others, so an old CA stays trusted during a rotation, until it
 * expires.
 */
export function wantedAuthentication(
  { clientCa, frontProxyCa }: Authorities,
  { flags, clock }: Context<object>,
): Wanted {
  const merged = (stored: Readonly<Record<string, string>> = {}) => {
    const data = { ...stored };
    const addCa = (key: string, own: string) => {
      const earlier = attempt(() => certificatesIn(stored[key] ?? '')) ?? [];
      const valid = earlier.filter(({ validToDate }) => validToDate.getTime() > clock.now());
      data[key] = [...new Set([...valid, ...certificatesIn(own)].map(String))].join('');
    };
    addCa('client-ca-file', clientCa);
    if (frontProxyCa === undefined) return data;
    addCa('requestheader-client-ca-file', frontProxyCa);
    for (const [name, own] of Object.entries(flags)) {
      if (!name.startsWith('requestheader-') || !Array.isArray(own)) continue;
      const earlier = attempt(() => JSON.parse(stored[name] ?? '[]') as unknown) ?? [];
      const all = [...new Set([earlier, own].flat())];
      if (all.length > 0 || name !== 'requestheader-uid-headers') data[name] = JSON.stringify(all);
    }
    return data;
  };
  // The server sets the rest of the metadata.
  const metadata = {
    name: 'extension-apiserver-authentication',
    namespace: 'kube-system',
  } as ConfigMap['metadata'];
  const object: ConfigMap = { kind: 'ConfigMap', apiVersion: 'v1', metadata, data: merged() };
  return wanted(ConfigMap, object, (stored) => {
    const data = merged(stored.data);
    return semanticEqual(stored.data, data) ? undefined : { ...stored, data };
  });
}
