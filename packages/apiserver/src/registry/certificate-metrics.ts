import { X509Certificate } from 'node:crypto';
import type { CertificateSigningRequest, KubeObject } from '@kubelab/api';
import type { ServedResource } from '@kubelab/api/server';
import { attempt, counter, type Metrics } from '@kubelab/component-base';

const REQUESTED = counter(
  'apiserver_certificates_registry_csr_requested_duration_total',
  'Issued CSRs that requested a lifetime.',
  ['signerName'],
);
const HONORED = counter(
  'apiserver_certificates_registry_csr_honored_duration_total',
  'Issued CSRs that got the requested lifetime.',
  ['signerName'],
);
/** Signers backdate certificates by this much, to allow for clock skew. */
const BACKDATE_SECONDS = 300;
const TOLERANCE = 0.05;

/**
 * Counts the certificates that were issued for a request with `expirationSeconds`, and those that got the
 * requested lifetime.
 */
export class CertificateMetrics {
  readonly #metrics: Metrics;

  constructor(metrics: Metrics) {
    this.#metrics = metrics;
    metrics.declare(REQUESTED);
    metrics.declare(HONORED);
  }

  /** Records a stored update to any resource. */
  observe({ group, resource }: ServedResource, object: KubeObject, old: KubeObject): void {
    if (resource !== 'certificatesigningrequests' || group !== 'certificates.k8s.io') return;
    const { spec, status } = object as CertificateSigningRequest;
    const { certificate = '' } = status ?? {};
    const wanted = spec.expirationSeconds;
    if (wanted === undefined || certificate === '' || (old as CertificateSigningRequest).status?.certificate)
      return;
    const labels = { signerName: spec.signerName.startsWith('kubernetes.io/') ? spec.signerName : 'other' };
    this.#metrics.add(REQUESTED, labels);
    const issued = attempt(() => new X509Certificate(Buffer.from(certificate, 'base64')));
    if (issued === undefined) return;
    const seconds = (issued.validToDate.getTime() - issued.validFromDate.getTime()) / 1000;
    if (Math.abs(seconds - wanted) < BACKDATE_SECONDS + wanted * TOLERANCE)
      this.#metrics.add(HONORED, labels);
  }
}
