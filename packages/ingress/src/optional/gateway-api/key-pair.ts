import { createPrivateKey, X509Certificate } from 'node:crypto';
import { createSecureContext } from 'node:tls';
import type { Secret } from '@kubelab/api';
import type { DeepReadonly } from '@kubelab/client';
import { attempt } from '@kubelab/component-base';
import type { Certificate } from '../../core/routes.ts';

/**
 * Parsing a certificate takes milliseconds, and the listeners are validated again after every change of an
 * endpoint.
 */
const parsed = new WeakMap<object, Certificate | undefined>();

/** Returns the Secret's certificate and key, or undefined if a server could not use them. */
export function certificateIn(secret: DeepReadonly<Secret> | undefined): Certificate | undefined {
  if (secret === undefined) return undefined;
  if (!parsed.has(secret)) {
    const part = (name: string) => Buffer.from(String(secret.data?.[name] ?? ''), 'base64').toString();
    const pair = { cert: part('tls.crt'), key: part('tls.key') };
    const isUsable = attempt(() => {
      createSecureContext(pair);
      return new X509Certificate(pair.cert).checkPrivateKey(createPrivateKey(pair.key));
    });
    parsed.set(secret, isUsable === true ? pair : undefined);
  }
  return parsed.get(secret);
}
