import type { ClusterTrustBundle, PodCertificateRequest } from '../generated/types.ts';
import { columns, labelsText, NONE, type TablePrinter } from '../kinds/shared/table.ts';

export const clusterTrustBundlePrinter: TablePrinter<ClusterTrustBundle> = {
  columns: columns('Name', 'SignerName'),
  cells: ({ metadata, spec }) => [metadata.name, spec.signerName || NONE],
};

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
