import type { PodCertificateRequest } from '../../../generated/types.ts';
import type { KindRules } from '../../../kind-rules.ts';
import { keepMetadata } from '../../shared/subresources.ts';
import { columns, labelsText } from '../../shared/table.ts';
import { podCertificateRequestFields } from '../fields.ts';
import { validatePodCertificateRequest } from './validation.ts';

export const podCertificateRequestRules: KindRules<PodCertificateRequest> = {
  allowsUnconditionalUpdate: false,
  applyDefaults: ({ spec }) => {
    spec.maxExpirationSeconds ??= 24 * 3600;
  },
  subresources: { status: keepMetadata },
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
