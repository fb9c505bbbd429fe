import type { ControllerDeps, ControllerSpec, KubeClient } from '@kubelab/client';
import type { ControllerManagerFlags } from './flags.ts';

/** Settings from the files to which flags refer. */
export interface ControllerManagerOptions {
  readonly flags: ControllerManagerFlags;
  /** Contents of --root-ca-file. */
  readonly rootCa?: string | undefined;
  /** Contents of --service-account-private-key-file. */
  readonly serviceAccountKey?: string | undefined;
  /** Contents of --cluster-signing-cert-file and --cluster-signing-key-file. */
  readonly clusterSigning?: { readonly cert: string; readonly key: string } | undefined;
  /** The client of the process, which fills the shared caches and may list everything. */
  readonly cacheClient?: KubeClient | undefined;
  /** The wall-clock time at which the process started. */
  readonly processStartMs?: number | undefined;
  /** Aborted when the leadership ends. */
  readonly signal: AbortSignal;
}

/** Everything that the process knows about one controller. */
export interface Registration {
  /** Upstream's name, as used in `--controllers`. */
  readonly name: string;
  /** The `source.component` of its events, if different from its name. */
  readonly component?: string;
  /**
   * Its service account, if different from its name. As in Kubernetes, the API server creates the role of that account: see
   * `apiserver/src/authz/policy/controllers.ts`.
   */
  readonly account?: string;
  /** A ClusterRole that the controller needs, but that upstream's API server does not create. */
  readonly ownRole?: string;
  /** Returns undefined if the controller is not configured. */
  readonly make: (deps: ControllerDeps, options: ControllerManagerOptions) => ControllerSpec | undefined;
}
