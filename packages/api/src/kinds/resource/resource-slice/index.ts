import type { ResourceSlice } from '../../../generated/types.ts';
import type { KindRules } from '../../../kind-rules.ts';
import { withNameAndAge } from '../../shared/table.ts';
import { resourceSliceFields } from './fields.ts';
import { validateResourceSlice } from './validation.ts';

export const resourceSliceRules: KindRules<ResourceSlice> = {
  desiredState: ({ spec }) => spec,
  stampTimes: ({ spec }, now) => {
    for (const { taints } of spec?.devices ?? []) for (const taint of taints ?? []) taint.timeAdded ??= now;
  },
  timesAreDefaults: true,
  countsDroppedFields: true,
  validate: validateResourceSlice,
  warnings: driverWarnings,
  deletion: { answersWithObject: true },
  fields: resourceSliceFields,
  printer: withNameAndAge(['Name', 'Node', 'Driver', 'Pool', 'Age'], ({ spec }) => [
    spec.nodeName ?? '',
    spec.driver,
    spec.pool.name,
  ]),
};

function* driverWarnings({ spec }: ResourceSlice): Iterable<string> {
  const { driver } = spec;
  if (driver !== driver.toLowerCase())
    yield `spec.driver: driver names should be lowercase; ${JSON.stringify(driver)} contains uppercase characters`;
}
