import { ConfigMap } from '@kubelab/api';
import type { DeepReadonly, EventRecorder, InformerFactory } from '@kubelab/client';
import type { Logger } from '@kubelab/component-base';
import { NO_COREFILE, parseCorefile } from '@kubelab/api/corefile';
import type { Upstream } from './upstream.ts';

/**
 * Watches the `coredns` ConfigMap and applies changes immediately. It uses its own informers, so that the DNS server does not have to wait
 * for them to sync before it answers queries.
 */
export function followCorefile(
  informers: InformerFactory,
  upstream: Upstream,
  {
    log,
    events,
    signal,
    domain,
  }: { log: Logger; events: EventRecorder; signal: AbortSignal; domain: string },
): void {
  const maps = informers.filtered(ConfigMap, {
    namespace: 'kube-system',
    fieldSelector: 'metadata.name=coredns',
  });
  const follow = (map: DeepReadonly<ConfigMap>) => {
    const config = parseCorefile(map.data?.['Corefile'] ?? '', domain);
    for (const notice of config.notices) {
      log.warn('ignoring an unsupported part of the Corefile', { notice });
      events.event(map, 'Warning', 'EditHasNoEffect', `A part of the Corefile has no effect: ${notice}.`);
    }
    upstream.follow(config);
  };
  maps.addHandler({
    onAdd: follow,
    onUpdate: (_old, map) => follow(map),
    onDelete: () => upstream.follow(NO_COREFILE),
  });
  informers.start(signal);
}
