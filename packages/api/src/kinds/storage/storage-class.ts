import { duplicate, invalid, ratcheted, required, tooLong } from '../../field-errors.ts';
import type { StorageClass } from '../../generated/types.ts';
import { semanticEqual } from '../../helpers/semantic-equal.ts';
import { defaultClassName } from '../../helpers/default-class.ts';
import type { KindRules } from '../../kind-rules.ts';
import { labelKeyErrors } from '../../names.ts';
import { ageOf } from '../shared/age.ts';
import { because, type Errors, oneOf, optionalOneOf, qualifiedName, unchanged } from '../shared/checks.ts';
import { oldLabel } from '../shared/node-labels.ts';
import { columns } from '../shared/table.ts';

export const storageClassRules: KindRules<StorageClass> = {
  applyDefaults: defaultStorageClass,
  validate: validateStorageClass,
  warnings: storageClassWarnings,
  deletion: { answersWithObject: true },
  printer: {
    columns: columns(
      'Name',
      'Provisioner',
      'ReclaimPolicy',
      'VolumeBindingMode',
      'AllowVolumeExpansion',
      'Age',
    ),
    // As upstream does, mark only the class that takes effect, and only in a list.
    defaultOf: defaultClassName,
    cells: (storageClass, nowMs) => {
      const { name, creationTimestamp } = storageClass.metadata;
      return [
        name,
        storageClass.provisioner,
        storageClass.reclaimPolicy ?? 'Delete',
        storageClass.volumeBindingMode ?? 'Immediate',
        storageClass.allowVolumeExpansion ?? false,
        ageOf(creationTimestamp, nowMs),
      ];
    },
  },
};

function defaultStorageClass(storageClass: StorageClass): void {
  storageClass.reclaimPolicy ??= 'Delete';
  storageClass.volumeBindingMode ??= 'Immediate';
}

const PARAMETERS_MAX = 512;
const PARAMETER_BYTES_MAX = 256 * 1024;

function* validateStorageClass(storageClass: StorageClass, old?: StorageClass): Errors {
  yield* validateDriver('provisioner', storageClass.provisioner);
  yield* validateParameters(storageClass.parameters);
  if (storageClass.reclaimPolicy)
    yield* optionalOneOf('reclaimPolicy', storageClass.reclaimPolicy, ['Delete', 'Retain']);
  yield* oneOf('volumeBindingMode', storageClass.volumeBindingMode, ['Immediate', 'WaitForFirstConsumer']);
  yield* ratcheted(validateTopologies(storageClass.allowedTopologies ?? []));
  if (old === undefined) return;
  yield* unchanged('parameters', storageClass.parameters ?? {}, old.parameters ?? {});
  for (const field of ['provisioner', 'reclaimPolicy', 'volumeBindingMode'] as const)
    yield* unchanged(field, storageClass[field], old[field]);
}

export function* validateDriver(field: string, name: string | undefined): Errors {
  if (!name) yield required(field);
  else yield* qualifiedName(field, name.toLowerCase());
}

export function* validateParameters(parameters: Readonly<Record<string, string>> = {}): Errors {
  const entries = Object.entries(parameters);
  if (entries.length > PARAMETERS_MAX) {
    yield tooLong('parameters', PARAMETERS_MAX);
    return;
  }
  if (Object.hasOwn(parameters, '')) yield invalid('parameters', '', 'field can not be empty.');
  const bytes = entries.reduce((sum, pair) => sum + Buffer.byteLength(pair.join('')), 0);
  if (bytes > PARAMETER_BYTES_MAX) yield tooLong('parameters', PARAMETER_BYTES_MAX);
}

/** Validates `allowedTopologies`. The terms must be unique, and a key may appear only once in each term. */
function* validateTopologies(terms: NonNullable<StorageClass['allowedTopologies']>): Errors {
  // As in upstream, a term without expressions is reported as a duplicate.
  const places: Record<string, string[]>[] = [{}];
  for (const [index, { matchLabelExpressions = [] }] of terms.entries()) {
    const at = `allowedTopologies[${index}].matchLabelExpressions`;
    const place: Record<string, string[]> = {};
    for (const [i, { key, values = [] }] of matchLabelExpressions.entries()) {
      if (values.length === 0) yield required(`${at}[${i}].values`);
      for (const [j, value] of values.entries())
        if (values.indexOf(value) < j) yield duplicate(`${at}[${i}].values[${j}]`, value);
      yield* because(`${at}[${i}].key`, key, labelKeyErrors(key));
      if (Object.hasOwn(place, key)) yield duplicate(`${at}[${i}].key`, key);
      place[key] = [...new Set(values)].toSorted();
    }
    if (places.some((other) => semanticEqual(place, other))) yield duplicate(at, '');
    places.push(place);
  }
}

function* storageClassWarnings({ allowedTopologies }: StorageClass): Iterable<string> {
  for (const [index, { matchLabelExpressions }] of (allowedTopologies ?? []).entries())
    for (const [i, { key }] of (matchLabelExpressions ?? []).entries()) {
      const why = oldLabel(key);
      if (why !== undefined) yield `allowedTopologies[${index}].matchLabelExpressions[${i}].key: ${why}`;
    }
}
