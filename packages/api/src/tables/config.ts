/** Tables for namespaces, configuration, accounts, access and limits. */
import type {
  CertificateSigningRequest,
  Lease,
  LeaseCandidate,
  PriorityClass,
  RuntimeClass,
} from '../generated/types.ts';
import { ageOf, humanDuration } from '../kinds/shared/age.ts';
import { columns, NONE, type TablePrinter } from '../kinds/shared/table.ts';

export const leaseCandidatePrinter: TablePrinter<LeaseCandidate> = {
  columns: columns('Name', 'LeaseName', 'BinaryVersion', 'EmulationVersion', 'Age'),
  cells: ({ metadata, spec }, nowMs) => [
    metadata.name,
    spec?.leaseName ?? '',
    spec?.binaryVersion ?? '',
    spec?.emulationVersion ?? '',
    ageOf(metadata.creationTimestamp, nowMs),
  ],
};

export const leasePrinter: TablePrinter<Lease> = {
  columns: columns('Name', 'Holder', 'Age'),
  cells: ({ metadata, spec }, nowMs) => [
    metadata.name,
    spec?.holderIdentity ?? '',
    ageOf(metadata.creationTimestamp, nowMs),
  ],
};

export const priorityClassPrinter: TablePrinter<PriorityClass> = {
  columns: columns('Name', 'Value:integer', 'Global-Default:boolean', 'Age', 'PreemptionPolicy'),
  cells: (priorityClass, nowMs) => [
    priorityClass.metadata.name,
    priorityClass.value ?? 0,
    priorityClass.globalDefault ?? false,
    ageOf(priorityClass.metadata.creationTimestamp, nowMs),
    priorityClass.preemptionPolicy ?? 'PreemptLowerPriority',
  ],
};

export const runtimeClassPrinter: TablePrinter<RuntimeClass> = {
  columns: columns('Name', 'Handler', 'Age'),
  cells: ({ metadata, handler }, nowMs) => [metadata.name, handler, ageOf(metadata.creationTimestamp, nowMs)],
};

export const csrPrinter: TablePrinter<CertificateSigningRequest> = {
  columns: columns('Name', 'Age', 'SignerName', 'Requestor', 'RequestedDuration', 'Condition'),
  cells: (csr, nowMs) => [
    csr.metadata.name,
    ageOf(csr.metadata.creationTimestamp, nowMs),
    csr.spec.signerName || NONE,
    csr.spec.username ?? '',
    csr.spec.expirationSeconds === undefined ? NONE : humanDuration(csr.spec.expirationSeconds * 1000),
    csrCondition(csr),
  ],
};

function csrCondition({ status }: CertificateSigningRequest): string {
  const has = (type: string) => status?.conditions?.some((condition) => condition.type === type) ?? false;
  const words = [has('Denied') ? 'Denied' : has('Approved') ? 'Approved' : 'Pending'];
  if (has('Failed')) words.push('Failed');
  if (status?.certificate) words.push('Issued');
  return words.join(',');
}
