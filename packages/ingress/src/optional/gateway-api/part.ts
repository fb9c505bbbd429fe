import type { OptionalPart } from '../part.ts';
import { chooseSecret } from './core/match.ts';
import { GatewayPorts } from './ports.ts';
import { GatewayWatcher } from './watcher.ts';

/** Serves Gateways and their routes beside the Ingresses, and writes their status. */
export const gatewayApi: OptionalPart = (deps, server) => {
  const watcher = new GatewayWatcher(deps, () => ports.follow());
  const ports = new GatewayPorts(server, () => watcher.listeners);
  server.add(ports);
  deps.certificates.addChoice((host, ofIngresses) => chooseSecret(watcher.listeners, host, ofIngresses));
  watcher.start();
};
