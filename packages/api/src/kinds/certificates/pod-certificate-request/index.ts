import type { PodCertificateRequest } from '../../../generated/types.ts';
import { CLIENT_METADATA, type KindRules } from '../../../kind-rules.ts';
import { columns, labelsText } from '../../shared/table.ts';
import { podCertificateRequestFields } from '../fields.ts';
import { requestInV1beta1 } from './v1beta1.ts';
import { validatePodCertificateRequest } from './validation.ts';

export const podCertificateRequestRules: KindRules<PodCertificateRequest> = {
  allowsUnconditionalUpdate: false,
  conversions: { 'certificates.k8s.io/v1beta1': requestInV1beta1 },
  applyDefaults: ({ spec }) => {
    spec.maxExpirationSeconds ??= 24 * 3600;
  },
  desiredState: ({ spec }) => spec,
  statusIgnores: CLIENT_METADATA,
  validate: validatePodCertificateRequest,
  validateStatus: validatePodCertificateRequest,
  fields: podCertificateRequestFields,
  printer: {
    columns: columns(
      'Name',
      'PodName',
      'ServiceAccountName',
      'NodeName',
      'SignerName',
      'State',
      'UnverifiedUserAnnotations',
    ),
    cells: ({ metadata, spec, status }) => [
      metadata.name,
      spec.podName,
      spec.serviceAccountName,
      spec.nodeName,
      spec.signerName,
      status?.conditions?.findLast(({ type }) => ['Issued', 'Denied', 'Failed'].includes(type))?.type ??
        'Pending',
      labelsText(spec.unverifiedUserAnnotations),
    ],
  },
};
