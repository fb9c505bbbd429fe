import type { Duplex } from 'node:stream';
import { dial, pipeBothWays } from '@kubelab/component-base';
import type { Target } from './core/routes.ts';
import { CONNECT_TIMEOUT_MS } from './limits.ts';

/** Pipes a client's connection to the first target that accepts a connection. */
export async function forwardStream(client: Duplex, targets: readonly Target[]): Promise<void> {
  for (const target of targets) {
    if (client.destroyed) return;
    const backend = await dial({ ...target, timeout: CONNECT_TIMEOUT_MS });
    if (backend !== undefined) return pipeBothWays(client, backend);
  }
  client.destroy();
}
