import type {
  CertificateSigningRequest,
  ClusterTrustBundle,
  PodCertificateRequest,
} from '../../generated/types.ts';
import type { FieldRules } from '../../kind-rules.ts';

/** All kinds in this API group support the field selector `spec.signerName`. */
export const signerFields: FieldRules<
  CertificateSigningRequest | ClusterTrustBundle | PodCertificateRequest
> = {
  'spec.signerName': ({ spec }) => spec.signerName,
};

export const podCertificateRequestFields: FieldRules<PodCertificateRequest> = {
  'spec.nodeName': ({ spec }) => spec.nodeName,
  'spec.podName': ({ spec }) => spec.podName,
  ...signerFields,
};
