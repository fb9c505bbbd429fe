import type { CertificateSigningRequest } from '../../../generated/types.ts';
import type { KindRules } from '../../../kind-rules.ts';
import { pathSegmentErrors } from '../../../names.ts';
import { humanDuration } from '../../shared/age.ts';
import { replaceAll } from '../../shared/subresources.ts';
import { NONE, withNameAndAge } from '../../shared/table.ts';
import { signerFields } from '../fields.ts';
import { validateCertificateSigningRequest } from './validation.ts';

export const certificateSigningRequestRules: KindRules<CertificateSigningRequest> = {
  needsSpec: true,
  nameErrors: pathSegmentErrors,
  // Ignore changes to the spec on update, because the request may already have been approved.
  prepareForUpdate: (csr, old) => {
    csr.spec = old.spec;
  },
  resetFields: {
    '': ['spec', 'status'],
    status: ['spec', 'status.conditions'],
    approval: ['spec', 'status.certificate'],
  },
  subresources: {
    approval: keepToApproval,
    status: (csr, old) => {
      const conditions = keepDecisions(csr.status?.conditions ?? [], old.status?.conditions ?? []);
      csr.status = { ...csr.status, conditions };
    },
  },
  validate: validateCertificateSigningRequest,
  validateStatus: validateCertificateSigningRequest,
  fields: signerFields,
  printer: withNameAndAge(
    ['Name', 'Age', 'SignerName', 'Requestor', 'RequestedDuration', 'Condition'],
    (csr) => [
      csr.spec.signerName || NONE,
      csr.spec.username ?? '',
      csr.spec.expirationSeconds === undefined ? NONE : humanDuration(csr.spec.expirationSeconds * 1000),
      csrCondition(csr),
    ],
  ),
};

/**
 * If a signer has modified an Approved or Denied condition, restores the stored version. If the signer has
 * added or removed such a condition, the change is kept so that validation reports it.
 */
function keepDecisions<T extends { type: string }>(conditions: readonly T[], before: readonly T[]): T[] {
  const kept = [...conditions];
  for (const type of ['Approved', 'Denied']) {
    const decisions = before.filter((condition) => condition.type === type);
    const places = conditions.flatMap((condition, index) => (condition.type === type ? [index] : []));
    if (places.length !== decisions.length) continue;
    for (const [nth, place] of places.entries()) kept[place] = decisions[nth] ?? kept[place]!;
  }
  return kept;
}

/**
 * Limits a write to the `approval` subresource to `metadata` and `status.conditions`, whatever the
 * conditions' types. All other fields, including the certificate, keep their stored values. An attempt to
 * reverse an approval or denial is rejected by validation.
 */
function keepToApproval(csr: CertificateSigningRequest, old: CertificateSigningRequest): void {
  const conditions = csr.status?.conditions;
  replaceAll(csr, { ...old, metadata: csr.metadata, status: { ...old.status, conditions } });
}

function csrCondition({ status }: CertificateSigningRequest): string {
  const has = (type: string) => status?.conditions?.some((condition) => condition.type === type) ?? false;
  const words = [has('Denied') ? 'Denied' : has('Approved') ? 'Approved' : 'Pending'];
  if (has('Failed')) words.push('Failed');
  if (status?.certificate) words.push('Issued');
  return words.join(',');
}
