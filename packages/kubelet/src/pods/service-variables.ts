import { Service } from '@kubelab/api';
import type { KubeletContext } from '../context.ts';
import { refersToServices, serviceEnv } from '../core/service-env.ts';
import { isStaticPod } from '../core/static-pod.ts';
import type { ContainerSpec, PodObject } from '../core/types.ts';

/**
 * Provides the environment variables that describe Services. No process on a hollow node reads them, so such
 * a node only starts watching Services when a container refers to one as `$(NAME)`. Otherwise each of a
 * thousand nodes would cache every Service.
 */
export class ServiceVariables {
  readonly #informers: KubeletContext['informers'];
  readonly #isOnDemand: boolean;
  #signal: AbortSignal | undefined;

  constructor({ informers, runtime, flags }: Pick<KubeletContext, 'informers' | 'runtime' | 'flags'>) {
    this.#informers = informers;
    this.#isOnDemand = runtime.isHollow && !flags['hollow-pod-files'];
    if (!this.#isOnDemand) informers.of(Service);
  }

  /** A watch that starts on demand runs until the signal is aborted. */
  start(signal: AbortSignal): void {
    this.#signal = signal;
  }

  async of(pod: PodObject, container: ContainerSpec): Promise<Map<string, string>> {
    if (this.#isOnDemand && !refersToServices(container)) return new Map();
    const services = this.#informers.of(Service);
    // A static pod must not wait for the API server.
    if (this.#isOnDemand && this.#signal !== undefined && !services.hasSynced() && !isStaticPod(pod)) {
      this.#informers.start(this.#signal);
      await this.#informers.waitForSync(this.#signal);
    }
    return serviceEnv(services.list(), pod.metadata.namespace ?? '', pod.spec.enableServiceLinks ?? true);
  }
}
