/** Tables for namespaces, configuration, accounts, access and limits. */
import type { Lease, LeaseCandidate, PriorityClass, RuntimeClass } from '../generated/types.ts';
import { ageOf } from '../kinds/shared/age.ts';
import { columns, type TablePrinter } from '../kinds/shared/table.ts';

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
