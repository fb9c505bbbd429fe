import type { ResourceSlice } from '../../../generated/types.ts';
import { ageOf } from '../../shared/age.ts';
import { columns, type TablePrinter } from '../../shared/table.ts';

export function* driverWarnings({ spec }: ResourceSlice): Iterable<string> {
  const { driver } = spec;
  if (driver !== driver.toLowerCase())
    yield `spec.driver: driver names should be lowercase; ${JSON.stringify(driver)} contains uppercase characters`;
}

export const resourceSlicePrinter: TablePrinter<ResourceSlice> = {
  columns: columns('Name', 'Node', 'Driver', 'Pool', 'Age'),
  cells: ({ metadata, spec }, nowMs) => [
    metadata.name,
    spec.nodeName ?? '',
    spec.driver,
    spec.pool.name,
    ageOf(metadata.creationTimestamp, nowMs),
  ],
};
