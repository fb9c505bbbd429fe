/**
 * PodCertificateRequest cleaner — deletes old requests, whether or not a signer has answered them. Reads:
 * podcertificaterequests (cache). Writes: podcertificaterequests (delete).
 */
import { PodCertificateRequest } from '@kubelab/api';
import { type ControllerDeps, type ControllerSpec, done } from '@kubelab/client';
import { timeMs } from '../shared/objects.ts';
import { enqueueSelf } from '../shared/watching.ts';
import { deleteSeen } from '../shared/writes.ts';

/** A kubelet has its certificate long before this. If it is still waiting, it creates a new request. */
const KEPT_MS = 15 * 60_000;

export function podRequestCleaner({ client, informers, clock }: ControllerDeps): ControllerSpec {
  const requests = informers.of(PodCertificateRequest);

  return {
    name: 'podcertificaterequest-cleaner-controller',
    workers: 1,
    watch: (enqueue) => enqueueSelf(requests, enqueue),
    async reconcile(key) {
      const request = requests.get(key);
      if (request === undefined) return done;
      const leftMs = timeMs(request.metadata.creationTimestamp) + KEPT_MS - clock.now();
      if (leftMs > 0) return { requeueAfterMs: leftMs };
      await deleteSeen(client, PodCertificateRequest, request);
      return done;
    },
  };
}
