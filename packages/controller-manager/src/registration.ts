import type { ControllerDeps, ControllerSpec, KubeClient } from '@kubelab/client';
import type { ControllerManagerFlags } from './flags.ts';

/** Settings that are read from the files specified by command-line flags. */
export interface ControllerManagerOptions {
  readonly flags: ControllerManagerFlags;
  /** Contents of --root-ca-file. */
  readonly rootCa?: string | undefined;
  /** Contents of --service-account-private-key-file. */
  readonly serviceAccountKey?: string | undefined;
  /** Contents of --cluster-signing-cert-file and --cluster-signing-key-file. */
  readonly clusterSigning?: { readonly cert: string; readonly key: string } | undefined;
  /** The controller manager's own client. It fills the shared caches and is allowed to list all resources. */
  readonly cacheClient?: KubeClient | undefined;
  /** The wall-clock time at which the process started. */
  readonly processStartMs?: number | undefined;
  /** A controller adds a function here to publish an annotation on the controller manager's Lease. */
  readonly leaseAnnotations?: Map<string, () => string | undefined> | undefined;
  /** Aborted when the leadership ends. */
  readonly signal: AbortSignal;
}

/** Everything that the process knows about one controller. */
export interface Registration {
  /** Upstream's name, as used in `--controllers`. */
  readonly name: string;
  /** The `source.component` of the controller's events, if it differs from `name`. */
  readonly component?: string;
  /**
   * The controller's service account, if it differs from `name`. As in Kubernetes, the API server creates the
   * account's role: see `apiserver/src/authz/policy/controllers.ts`.
   */
  readonly account?: string;
  /** A ClusterRole that the controller needs, but that upstream's API server does not create. */
  readonly ownRole?: string;
  /** Creates the controller, or returns undefined if it is not configured. */
  readonly make: (deps: ControllerDeps, options: ControllerManagerOptions) => ControllerSpec | undefined;
}
