/**
 * Token cleaner — deletes expired bootstrap tokens. Reads: bootstrap token secrets in kube-system (cache).
 * Writes: secrets (delete).
 */
import { Secret } from '@kubelab/api';
import { type ControllerDeps, type ControllerSpec, done } from '@kubelab/client';
import { enqueueSelf } from '../shared/watching.ts';
import { deleteSeen } from '../shared/writes.ts';
import { TOKEN_SECRETS, tokenEndMs } from './token.ts';

export function tokenCleaner({ client, informers, clock }: ControllerDeps): ControllerSpec {
  const tokens = informers.filtered(Secret, TOKEN_SECRETS);
  return {
    name: 'token-cleaner-controller',
    workers: 1,
    watch: (enqueue) => enqueueSelf(tokens, enqueue),
    async reconcile(key) {
      const secret = tokens.get(key);
      const endMs = secret && tokenEndMs(secret);
      if (secret === undefined || endMs === undefined) return done;
      const restMs = endMs - clock.now();
      if (restMs > 0) return { requeueAfterMs: restMs };
      await deleteSeen(client, Secret, secret);
      return done;
    },
  };
}
