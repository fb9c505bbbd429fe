import { forbidden, required } from '../../field-errors.ts';
import type { VolumeAttributesClass } from '../../generated/types.ts';
import { semanticEqual } from '../../helpers/semantic-equal.ts';
import type { KindRules } from '../../kind-rules.ts';
import type { Errors } from '../shared/checks.ts';
import { withNameAndAge } from '../shared/table.ts';
import { validateDriver, validateParameters } from './storage-class.ts';

export const volumeAttributesClassRules: KindRules<VolumeAttributesClass> = {
  validate: validateVolumeAttributesClass,
  deletion: { answersWithObject: true },
  printer: withNameAndAge(['Name', 'DriverName', 'Age'], ({ driverName }) => [driverName]),
};

function* validateVolumeAttributesClass(
  attributes: VolumeAttributesClass,
  old?: VolumeAttributesClass,
): Errors {
  for (const field of ['driverName', 'parameters'] as const)
    if (old !== undefined && !semanticEqual(attributes[field], old[field]))
      yield forbidden(field, `updates to ${field} are forbidden.`);
  yield* validateDriver('driverName', attributes.driverName);
  yield* validateParameters(attributes.parameters);
  if (Object.keys(attributes.parameters ?? {}).length === 0)
    yield required('parameters', 'must contain at least one key/value pair');
}
