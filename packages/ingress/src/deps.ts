import type { InformerFactory, KubeClient } from '@kubelab/client';
import type { Clock, Logger, Random } from '@kubelab/component-base';
import type { Addresses } from './addresses.ts';
import type { Backends } from './backends.ts';
import type { Certificates } from './certificates.ts';
import type { Place } from './core/services.ts';
import type { IngressFlags } from './flags.ts';

/** The dependencies that the Ingress and Gateway watchers share. */
export interface IngressDeps {
  readonly flags: Pick<IngressFlags, 'publish-status-address' | 'ingress-class' | 'load-balancer'>;
  readonly client: KubeClient;
  readonly createInformers: () => InformerFactory;
  readonly backends: Backends;
  readonly addresses: Addresses;
  readonly certificates: Certificates;
  readonly place: Place;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  /** Aborted when the component stops. */
  readonly signal: AbortSignal;
}
