/**
 * Helpers that build objects of the Gateway API. By default, they all have the name `x` and refer to each
 * other.
 */
import type { KeyPair } from '@kubelab/pki';
import { object } from './objects.ts';

const VERSION = 'gateway.networking.k8s.io/v1';

export const httpListener = { name: 'http', protocol: 'HTTP', port: 80 };
export const httpsListener = {
  name: 'https',
  protocol: 'HTTPS',
  port: 443,
  tls: { certificateRefs: [{ name: 'x' }] },
};

export const gateway = (listeners: object[] = [httpListener], name = 'x', gatewayClassName = 'kubelab') =>
  object(VERSION, 'Gateway', name, { spec: { gatewayClassName, listeners } });
export const route = (spec: object = {}, name = 'x') =>
  object(VERSION, 'HTTPRoute', name, {
    spec: { parentRefs: [{ name: 'x' }], rules: [{ backendRefs: [{ name: 'x', port: 80 }] }], ...spec },
  });
export const tlsSecret = ({ cert, key }: KeyPair) =>
  object('v1', 'Secret', 'x', { type: 'kubernetes.io/tls', stringData: { 'tls.crt': cert, 'tls.key': key } });
