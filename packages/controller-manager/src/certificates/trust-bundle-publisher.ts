/**
 * Trust bundle publisher — maintains one ClusterTrustBundle with the CA of the API server's certificate.
 * Reads: the clustertrustbundles of that signer (cache). Writes: clustertrustbundles.
 */
import { hash } from 'node:crypto';
import { ClusterTrustBundle, ignoring } from '@kubelab/api';
import { type ControllerDeps, type ControllerSpec, done } from '@kubelab/client';
import { onAny, UNTIL_CACHED } from '../shared/watching.ts';
import { deleteSeen } from '../shared/writes.ts';

const SIGNER = 'kubernetes.io/kube-apiserver-serving';

export function trustBundlePublisher(
  { client, informers }: ControllerDeps,
  { rootCa }: { readonly rootCa: string },
): ControllerSpec {
  const bundles = informers.filtered(ClusterTrustBundle, { fieldSelector: `spec.signerName=${SIGNER}` });
  const name = `${SIGNER.replace('/', ':')}:${hash('sha256', rootCa).slice(0, 24)}`;
  const spec = { signerName: SIGNER, trustBundle: rootCa };

  return {
    name: 'kube-apiserver-serving-clustertrustbundle-publisher-controller',
    workers: 1,
    watch(enqueue) {
      enqueue(name);
      onAny(bundles, () => enqueue(name));
    },
    async reconcile() {
      const found = bundles.get(name);
      if (found === undefined) {
        await client
          .create(ClusterTrustBundle, { metadata: { name }, spec })
          .catch(ignoring('AlreadyExists'));
        return UNTIL_CACHED;
      }
      if (found.spec.trustBundle !== rootCa) await client.update(ClusterTrustBundle, { ...found, spec });

      // The bundles of earlier CAs are deleted last, so that pods always find a bundle.
      for (const bundle of bundles.list())
        if (bundle.metadata.name !== name) await deleteSeen(client, ClusterTrustBundle, bundle);
      return done;
    },
  };
}
