import type {
  CertificateSigningRequest,
  ClusterTrustBundle,
  PodCertificateRequest,
} from '../../generated/types.ts';
import type { FieldRules } from '../../kind-rules.ts';

/** Every kind of this group can be selected by its signer. */
export const signerFields: FieldRules<
  CertificateSigningRequest | ClusterTrustBundle | PodCertificateRequest
> = {
  'spec.signerName': ({ spec }) => spec.signerName,
};

export const podCertificateRequestFields: FieldRules<PodCertificateRequest> = {
  'spec.nodeName': ({ spec }) => spec.nodeName,
  ...signerFields,
};
