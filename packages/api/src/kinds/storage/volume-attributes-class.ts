import { required } from '../../field-errors.ts';
import type { VolumeAttributesClass } from '../../generated/types.ts';
import type { KindRules } from '../../kind-rules.ts';
import type { Errors } from '../shared/checks.ts';
import { withNameAndAge } from '../shared/table.ts';
import { validateDriver, validateFixed, validateParameters } from './storage-class.ts';

export const volumeAttributesClassRules: KindRules<VolumeAttributesClass> = {
  validate: validateVolumeAttributesClass,
  deletion: { answersWithObject: true },
  printer: withNameAndAge(['Name', 'DriverName', 'Age'], ({ driverName }) => [driverName]),
};

function* validateVolumeAttributesClass(
  attributes: VolumeAttributesClass,
  old?: VolumeAttributesClass,
): Errors {
  if (old !== undefined) yield* validateFixed(attributes, old, ['driverName', 'parameters']);
  yield* validateDriver('driverName', attributes.driverName);
  yield* validateParameters(attributes.parameters);
  if (Object.keys(attributes.parameters ?? {}).length === 0)
    yield required('parameters', 'must contain at least one key/value pair');
}
