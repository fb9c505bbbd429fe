/**
 * The interface that gives an operator's local process the volumes, credentials and network routes that it
 * would have in a pod.
 */
import type { ApiRequest } from './core/wire.ts';
import type { Observer } from './observer.ts';
import type { Proxy } from './proxy.ts';

export interface Launch {
  readonly words: readonly string[];
  readonly env: NodeJS.ProcessEnv;
}

export interface OperatorPod {
  /**
   * Installs the operator in an empty cluster, and calls `setup` as part of that. Returns the token of the
   * operator's service account.
   */
  install(observer: Observer, setup: () => Promise<void>): Promise<string>;
  /** Whether the pod mounts an empty Secret that the operator is expected to fill with a certificate. */
  readonly lacksCertificate: boolean;
  /** Starts a new run, in which the pod's volumes are initially empty. */
  begin(proxy: Proxy): Promise<void>;
  /** Prepares the operator's launch, as a kubelet does before it starts a container. */
  launch(local: Launch): Promise<Launch>;
  /** Updates volumes, routes and readiness. Called many times a second. */
  sync(): Promise<void>;
  /** Why the pod is not ready. Undefined once the operator serves its webhooks. */
  readonly whyNotReady: string | undefined;
  onForbidden(request: ApiRequest): void;
}
