/**
 * Provides the `clusterTrustBundle` and `podCertificate` sources of projected volumes. The code for each is
 * loaded when the first pod needs it.
 */
import { must } from '@kubelab/component-base';
import { FeatureGates } from '@kubelab/component-base/feature-gates';
import type { OptionalPart, PartContext } from '../part.ts';
import type { PodCertificates } from './pod-certificates.ts';
import type { TrustBundles } from './trust-bundles.ts';

export function createPart(context: PartContext): OptionalPart {
  let running: AbortSignal | undefined;
  let bundles: Promise<TrustBundles> | undefined;
  let certificates: Promise<PodCertificates> | undefined;

  return {
    async start(signal) {
      running = signal;
    },
    certificates: {
      async trustAnchors(pod, source) {
        if (!new FeatureGates(context.flags['feature-gates']).enabled('ClusterTrustBundleProjection'))
          throw new Error('the feature gate ClusterTrustBundleProjection is disabled on this node');
        bundles ??= import('./trust-bundles.ts').then(
          ({ TrustBundles }) => new TrustBundles(context, must(running, "the kubelet's signal")),
        );
        return (await bundles).anchors(pod, source);
      },
      async credentials(pod, id, source) {
        certificates ??= import('./pod-certificates.ts').then(
          ({ PodCertificates }) => new PodCertificates(context),
        );
        return (await certificates).credentials(pod, id, source);
      },
    },
    async release(podUid) {
      (await bundles)?.release(podUid);
      (await certificates)?.release(podUid);
    },
  };
}
