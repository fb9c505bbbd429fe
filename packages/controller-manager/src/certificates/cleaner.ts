/**
 * CertificateSigningRequest cleaner — deletes requests that are no longer needed. Reads:
 * certificatesigningrequests (cache). Writes: certificatesigningrequests (delete).
 */
import { CertificateSigningRequest } from '@kubelab/api';
import { certificateOfDer, pemBlocks } from '@kubelab/api/x509';
import { type ControllerDeps, type ControllerSpec, done } from '@kubelab/client';
import { attempt } from '@kubelab/component-base';
import { type Cached, timeMs } from '../shared/objects.ts';
import { enqueueSelf } from '../shared/watching.ts';
import { deleteSeen } from '../shared/writes.ts';
import { hasCondition } from './state.ts';

const HOUR_MS = 3_600_000;
/** How long a request is kept after it was issued, denied or failed. */
const ANSWERED_MS = HOUR_MS;
/** How long a request is kept if it is undecided, or approved but not signed. */
const PENDING_MS = 24 * HOUR_MS;

export function certificateCleaner({ client, informers, clock }: ControllerDeps): ControllerSpec {
  const requests = informers.of(CertificateSigningRequest);
  return {
    name: 'certificatesigningrequest-cleaner-controller',
    workers: 1,
    watch: (enqueue) => enqueueSelf(requests, enqueue),
    async reconcile(name) {
      const request = requests.get(name);
      if (request === undefined) return done;
      const restMs = endOf(request) - clock.now();
      if (restMs > 0) return { requeueAfterMs: restMs };
      await deleteSeen(client, CertificateSigningRequest, request);
      return done;
    },
  };
}

function endOf(request: Cached<CertificateSigningRequest>): number {
  const { metadata, status } = request;
  const lastMs = Math.max(
    timeMs(metadata.creationTimestamp),
    ...(status?.conditions ?? []).map((one) => timeMs(one.lastUpdateTime)),
  );
  const isAnswered =
    Boolean(status?.certificate) || hasCondition(request, 'Denied') || hasCondition(request, 'Failed');
  const endMs = lastMs + (isAnswered ? ANSWERED_MS : PENDING_MS);
  return status?.certificate ? Math.min(endMs, certificateEnd(status.certificate)) : endMs;
}

function certificateEnd(base64: string): number {
  const [first] = pemBlocks(Buffer.from(base64, 'base64').toString('latin1'));
  // A third-party signer may have stored invalid data here.
  const certificate = first && attempt(() => certificateOfDer(first.bytes));
  return certificate?.validToDate.getTime() ?? Number.POSITIVE_INFINITY;
}
