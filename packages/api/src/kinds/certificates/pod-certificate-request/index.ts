import type { PodCertificateRequest } from '../../../generated/types.ts';
import { columns, labelsText, type TablePrinter } from '../../shared/table.ts';

export const podCertificateRequestPrinter: TablePrinter<PodCertificateRequest> = {
  columns: columns(
    ...['Name', 'PodName', 'ServiceAccountName', 'NodeName', 'SignerName', 'State'],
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
};
