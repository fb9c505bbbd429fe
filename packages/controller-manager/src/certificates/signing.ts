/**
 * CertificateSigningRequest signer — signs approved requests that comply with the rules of their signer.
 * Reads: certificatesigningrequests (cache). Writes: certificatesigningrequests/status.
 */
import { CertificateSigningRequest } from '@kubelab/api';
import { certificateRequestOfPem } from '@kubelab/api/x509';
import { type ControllerDeps, type ControllerSpec, done } from '@kubelab/client';
import { errorMessage, rfc3339 } from '@kubelab/component-base';
import type { ControllerManagerFlags } from '../flags.ts';
import { enqueueSelf } from '../shared/watching.ts';
import { signers } from './signers.ts';
import { hasCondition, withCondition } from './state.ts';

const SECONDS_MIN = 600;
/**
 * Certificates are backdated. For lifetimes of at least this length, the backdated time counts as part of the
 * lifetime.
 */
const LONG_LIVED_MS = 8 * 3_600_000;

export function signingController(
  { client, informers, clock }: ControllerDeps,
  flags: Pick<ControllerManagerFlags, 'cluster-signing-duration'>,
  /** The cluster's CA in PEM. */
  authority: { readonly cert: string; readonly key: string },
): ControllerSpec {
  const requests = informers.of(CertificateSigningRequest);
  return {
    name: 'certificatesigningrequest-signing-controller',
    workers: 2,
    watch: (enqueue) => enqueueSelf(requests, enqueue),
    async reconcile(name) {
      const request = requests.get(name);
      const signer = signers.find((one) => one.name === request?.spec.signerName);
      if (request === undefined || signer === undefined || request.status?.certificate) return done;
      if (
        !hasCondition(request, 'Approved') ||
        hasCondition(request, 'Denied') ||
        hasCondition(request, 'Failed')
      )
        return done;
      let signed = request;
      const { spec } = request;
      const pem = Buffer.from(spec.request, 'base64').toString('latin1');
      let refusal: string | undefined;
      try {
        const parsed = certificateRequestOfPem(pem);
        refusal = parsed.signatureProblem() ?? signer.refusal(parsed, spec.usages ?? []);
      } catch (error) {
        refusal = `unable to parse csr: ${errorMessage(error)}`;
      }
      if (refusal === undefined) {
        // Import the library lazily, because it is slow to load.
        const { CLOCK_SKEW_MS, signCertificateRequest } = await import('@kubelab/pki/certificate-request');
        const askedMs = Math.max(spec.expirationSeconds ?? Number.POSITIVE_INFINITY, SECONDS_MIN) * 1000;
        const lifeMs = Math.min(askedMs, flags['cluster-signing-duration']);
        const validMs = lifeMs < LONG_LIVED_MS ? lifeMs : lifeMs - CLOCK_SKEW_MS;
        const wanted = { usages: spec.usages ?? [], validMs, nowMs: clock.now() };
        // An error here is a problem with the CA. It is logged and retried, and does not fail the request.
        const certificate = await signCertificateRequest(authority, pem, wanted);
        const status = { ...request.status, certificate: Buffer.from(certificate).toString('base64') };
        signed = { ...request, status };
      } else {
        const failed = { type: 'Failed', reason: 'SignerValidationFailure', message: refusal };
        signed = withCondition(request, failed, rfc3339(clock.now()));
      }
      await client.updateStatus(CertificateSigningRequest, signed);
      return done;
    },
  };
}
