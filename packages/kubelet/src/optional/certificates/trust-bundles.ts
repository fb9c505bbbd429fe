/**
 * Finds the CA certificates for `clusterTrustBundle` sources. It watches ClusterTrustBundles only while a pod
 * on the node uses one, and syncs those pods when their bundles change.
 *
 * In Kubernetes: pkg/kubelet/clustertrustbundle.
 */
import { ClusterTrustBundle, type DeepReadonly, labelSelectorMatcher } from '@kubelab/api';
import { pemBlocks } from '@kubelab/api/x509';
import { createInformerFactory, type Informer } from '@kubelab/client';
import { harmless, oncePer } from '@kubelab/component-base';
import { pemText } from '@kubelab/pki/keys';
import type { KubeletContext } from '../../context.ts';
import type { PodObject } from '../../core/types.ts';
import type { TrustBundleSource } from '../../volumes/payloads.ts';

type Bundle = DeepReadonly<ClusterTrustBundle>;
type Deps = Pick<KubeletContext, 'client' | 'clock' | 'log' | 'random' | 'workers'>;

interface Watch {
  readonly bundles: Informer<ClusterTrustBundle>;
  /** Resolves when the cache has synced, or when that takes too long. It never rejects. */
  readonly started: Promise<unknown>;
  readonly stopper: AbortController;
}

const SYNC_WAIT_MS = 5_000;
const BY_SIGNER = 'signer';

/** Returns a bundle's certificates, without the comments that may be between them. */
const certificatesOf = oncePer(({ spec }: Bundle) =>
  Array.from(pemBlocks(spec.trustBundle), ({ bytes }) => pemText('CERTIFICATE', bytes)),
);

export class TrustBundles {
  readonly #deps: Deps;
  readonly #signal: AbortSignal;
  /** For each pod's UID, the names of the bundles and signers that it uses. */
  readonly #used = new Map<string, Set<string | undefined>>();
  #watch: Watch | undefined;

  constructor(deps: Deps, signal: AbortSignal) {
    this.#deps = deps;
    this.#signal = signal;
  }

  /** Returns the certificates of the selected bundles in PEM, without duplicates and in a stable order. */
  async anchors({ metadata }: PodObject, source: TrustBundleSource): Promise<string> {
    const { name, signerName = '', labelSelector, optional } = source;
    this.#used.getOrInsertComputed(metadata.uid, () => new Set()).add(name ?? signerName);
    const { bundles, started } = (this.#watch ??= this.#startWatch());
    await started;
    if (!bundles.hasSynced()) throw new Error('ClusterTrustBundle informer has not yet synced');

    // A missing selector matches nothing, and an empty one matches all of the signer's bundles.
    const selector = labelSelectorMatcher(labelSelector);
    const selected =
      name === undefined
        ? bundles.byIndex(BY_SIGNER, signerName).filter((one) => selector.matches(one.metadata.labels))
        : [bundles.get(name)].filter((one) => one !== undefined);
    if (selected.length === 0 && optional !== true)
      throw new Error(
        name === undefined
          ? 'combination of signerName and labelSelector matched zero ClusterTrustBundles'
          : `while getting ClusterTrustBundle: clustertrustbundle.certificates.k8s.io "${name}" not found`,
      );

    return [...new Set(selected.flatMap((one) => certificatesOf(one)))].sort().join('');
  }

  release(podUid: string): void {
    this.#used.delete(podUid);
    if (this.#used.size > 0) return;
    this.#watch?.stopper.abort();
    this.#watch = undefined;
  }

  #startWatch(): Watch {
    const { client, clock, log, random } = this.#deps;
    const informers = createInformerFactory(client, { clock, log, random });
    const bundles = informers.of(ClusterTrustBundle);
    bundles.addIndex(BY_SIGNER, ({ spec }) => (spec.signerName ? [spec.signerName] : []));
    bundles.addHandler({
      onAdd: (bundle) => this.#syncUsers(bundle),
      onUpdate: (_old, bundle) => this.#syncUsers(bundle),
      onDelete: (bundle) => this.#syncUsers(bundle),
    });

    const stopper = new AbortController();
    const signal = AbortSignal.any([this.#signal, stopper.signal]);
    informers.start(signal);
    const started = Promise.race([informers.waitForSync(signal), clock.sleep(SYNC_WAIT_MS, signal)]);
    return {
      bundles,
      stopper,
      started: started.catch(harmless('the callers check whether the cache has synced')),
    };
  }

  #syncUsers({ metadata, spec }: Bundle): void {
    for (const [uid, names] of this.#used)
      if (names.has(metadata.name) || names.has(spec.signerName)) this.#deps.workers.byUid.get(uid)?.kick();
  }
}
