/**
 * Bootstrap signer — signs the kubeconfig in kube-public/cluster-info with every bootstrap token that allows
 * signing, so that a node with the token can verify the cluster's CA. Reads: bootstrap token secrets in
 * kube-system, cluster-info (cache). Writes: cluster-info.
 */
import { ConfigMap, Secret, semanticEqual } from '@kubelab/api';
import { type ControllerDeps, type ControllerSpec, done } from '@kubelab/client';
import { detachedSignature, SIGNATURE_PREFIX } from '@kubelab/pki/cluster-info';
import { onAny } from '../shared/watching.ts';
import { TOKEN_SECRETS, tokenEndMs, tokenField } from './token.ts';

const KEY = 'kube-public/cluster-info';

export function bootstrapSigner({ client, informers, clock }: ControllerDeps): ControllerSpec {
  const tokens = informers.filtered(Secret, TOKEN_SECRETS);
  const infos = informers.filtered(ConfigMap, {
    namespace: 'kube-public',
    fieldSelector: 'metadata.name=cluster-info',
  });
  return {
    name: 'bootstrap-signer-controller',
    workers: 1,
    watch(enqueue) {
      onAny(tokens, () => enqueue(KEY));
      onAny(infos, () => enqueue(KEY));
    },
    async reconcile() {
      const info = infos.get(KEY);
      const kubeconfig = info?.data?.['kubeconfig'];
      if (info === undefined || kubeconfig === undefined) return done;
      const data = Object.fromEntries(
        Object.entries(info.data ?? {}).filter(([key]) => !key.startsWith(SIGNATURE_PREFIX)),
      );
      for (const token of tokens.list()) {
        const [id, secret] = [tokenField(token, 'token-id'), tokenField(token, 'token-secret')];
        const isOver = (tokenEndMs(token) ?? Number.POSITIVE_INFINITY) <= clock.now();
        if (tokenField(token, 'usage-bootstrap-signing') !== 'true' || id === '' || secret === '' || isOver)
          continue;
        data[SIGNATURE_PREFIX + id] = detachedSignature(kubeconfig, id, secret);
      }
      if (!semanticEqual(info.data, data)) await client.update(ConfigMap, { ...info, data });
      return done;
    },
  };
}
