/**
 * The Gateway API: serves Gateways and their routes beside the Ingresses. `watcher.ts` follows the objects and writes their status, `core/`
 * decides on listeners and routes, and `ports.ts` listens, with `tls-port.ts` and `stream-forward.ts` for what is not HTTP.
 * Its other part, `optional/gateway-api/` in `controller-manager`, installs the kinds. Each joins by a line in its `../parts.ts`.
 */
import type { OptionalPart } from '../part.ts';
import { chooseSecret } from './core/match.ts';
import { GatewayPorts } from './ports.ts';
import { GatewayWatcher } from './watcher.ts';

export const gatewayApi: OptionalPart = (deps, server) => {
  const watcher = new GatewayWatcher(deps, () => ports.follow());
  const ports = new GatewayPorts(server, () => watcher.listeners);
  server.add(ports);
  deps.certificates.addChoice((host, ofIngresses) => chooseSecret(watcher.listeners, host, ofIngresses));
  watcher.start();
};
