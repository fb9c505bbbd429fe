/**
 * Implements the Gateway API, which serves Gateways and their routes alongside Ingresses.
 *
 * `watcher.ts` watches the objects and writes their status, `core/` compiles listeners and routes, and
 * `ports.ts` opens the ports. `tls-port.ts` and `udp-forward.ts` handle non-HTTP traffic.
 *
 * The CRDs are installed by a second optional part, `optional/gateway-api/` in `controller-manager`. Each of
 * the two parts is registered in its package's `optional/parts.ts`.
 */
import type { OptionalPart } from '../part.ts';
import { GatewayPorts } from './ports.ts';
import { GatewayWatcher } from './watcher.ts';

export const gatewayApi: OptionalPart = (deps, server) => {
  const watcher = new GatewayWatcher(deps, () => ports.follow());
  const ports = new GatewayPorts(server, () => watcher.ports);
  server.add(ports);
  watcher.start();
};

gatewayApi.predict = async (...question) => (await import('./predict.ts')).predictGateways(...question);
