import { CONNECTING } from '@kubelab/component-base/watch-health';
import { createInformerFactory } from './informer/factory.ts';
import { createClient } from './kube-client.ts';
import { loadKubeconfig } from './kubeconfig.ts';
import type { RuntimeDeps } from './types.ts';

interface Context extends RuntimeDeps {
  readonly flags: { readonly kubeconfig: string; readonly master: readonly string[] | undefined };
  readonly onStop: (stop: () => void) => void;
}

/**
 * Creates the API client for a component that runs on every node. The client picks an API server at random to
 * spread the load, and is closed when the component stops.
 */
export async function connectFromNode(
  { flags, onStop, clock, log, random, metrics }: Context,
  userAgent: string,
) {
  log.info(CONNECTING);
  const config = await loadKubeconfig(flags.kubeconfig, { servers: flags.master, userAgent });
  const client = createClient(
    { ...config, spreads: true, awaitsServer: true },
    { clock, log, random, metrics },
  );
  onStop(() => client.close({ isFinal: true }));
  return { client, createInformers: () => createInformerFactory(client, { clock, log, random }) };
}
