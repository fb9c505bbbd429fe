/**
 * Checks that each API field is either a known gap or listed in `api-fields.yaml`, so that no field is
 * accepted and silently ignored.
 */
import assert from 'node:assert/strict';
import { globSync } from 'node:fs';
import { test } from 'node:test';
import { definitionNames, definitionOf, everyResource, type Field, kindFor } from '@kubelab/api/server';
import { must } from '@kubelab/component-base';
import { type Gap, GAPS } from '../packages/apiserver/src/unimplemented/gaps.ts';
import { storedVersionOf } from '../packages/apiserver/src/versions/built-in.ts';
import { read, ROOT } from './excerpts.ts';
import { listedFields } from './generated-tables.ts';

const COMPONENTS = ['controller-manager', 'scheduler', 'kubelet', 'kube-proxy', 'dns', 'ingress'];
const NO_WARNING = 'missing-without-warning';
const NOT_PLACES = new Set([NO_WARNING, 'stored-for-others', 'unused-upstream']);
/** The fields that all kinds have. */
const COMMON_FIELDS = new Set(['apiVersion', 'kind', 'metadata']);
/** The types of metadata, options, discovery and errors. */
const SHARED_TYPES = definitionNames().filter((type) =>
  definitionOf(type).id.startsWith('io.k8s.apimachinery.'),
);

/**
 * Enum fields that are exempt from the check that each value appears in some component's code. Each entry
 * gives the reason.
 */
const UNNAMED_VALUES: Readonly<Record<string, string>> = {
  'PersistentVolumeClaimStatus.accessModes': 'they are copied from the volume',
  'PersistentVolumeClaimStatus.allocatedResourceStatuses': "the CSI driver's resizer sets the other values",
  'ServiceSpec.type':
    'the API server allocates node ports by the type, and kube-proxy serves the ports that it finds',
};

const ENUMS = JSON.parse(read('packages/api/src/generated/enums.json')) as Record<
  string,
  Record<string, string[]>
>;

const listed = Object.entries(listedFields()).flatMap(([place, types]) =>
  Object.entries(types).flatMap(([type, names]) =>
    names.split(' ').map((name) => ({ place, type, name, id: `${type}.${name}` })),
  ),
);
const places = new Map(listed.map(({ id, place }) => [id, place]));

const gapsOf = (type: string, name: string): Gap[] =>
  GAPS.filter(({ types, fields }) => types.includes(type) && fields.includes(name));
const isTotal = ({ when, isEventOnly }: Gap): boolean => !when && !isEventOnly;
const valuesOf = (type: string, name: string): string[] => ENUMS[definitionOf(type).id]?.[name] ?? [];

/** Returns the fields of a type. Tests replace it to simulate a newer API. */
type FieldsOf = (type: string) => ReadonlyMap<string, Field>;
const todaysFields: FieldsOf = (type) => definitionOf(type).fields;

/**
 * Returns the fields of some types and of the types below them. It does not descend into a field for which
 * `stopsAt` is true.
 */
function fieldsBelow(
  roots: readonly string[],
  fieldsOf: FieldsOf,
  stopsAt = (_type: string, _name: string) => false,
) {
  const found: { type: string; name: string; id: string; isSection: boolean }[] = [];
  const types = new Set(roots);
  for (const type of types) {
    const isKind = definitionOf(type).gvk !== undefined;
    for (const [name, field] of fieldsOf(type)) {
      if (isKind && COMMON_FIELDS.has(name)) continue;
      const { ref } = field.items ?? field;
      const isSection = isKind && ref !== undefined && (name === 'spec' || name === 'status');
      found.push({ type, name, id: `${type}.${name}`, isSection });
      if (ref !== undefined && !stopsAt(type, name)) types.add(ref);
    }
  }
  return found;
}

const STORED_TYPES = everyResource.flatMap((resource) => {
  const { schema, subresources } = storedVersionOf(resource);
  return [schema, ...subresources.flatMap((subresource) => subresource.schema ?? [])];
});

/**
 * Returns the fields that must be listed: those of each kind's storage version, except the subfields of a
 * field that has no effect.
 */
function fieldsToList(fieldsOf: FieldsOf) {
  const isOpaque = (type: string, name: string) =>
    gapsOf(type, name).some(isTotal) || NOT_PLACES.has(places.get(`${type}.${name}`) ?? '');
  return fieldsBelow([...STORED_TYPES, ...SHARED_TYPES], fieldsOf, isOpaque);
}
const toList = fieldsToList(todaysFields);

const words = new Map<string, ReadonlySet<string>>();

/**
 * Returns the words that occur in a package's or folder's code, excluding tests, comments and generated
 * files.
 */
function wordsOf(place: string): ReadonlySet<string> {
  const [pkg = '', ...folders] = place.split('/');
  const found =
    words.get(place) ??
    new Set(
      globSync(['packages', pkg, 'src', ...folders, '**/*.ts'].join('/'), { cwd: ROOT })
        .filter((path) => !/\.test\.ts$|\/(testing|generated|unimplemented)\//.test(path))
        .map((path) => read(path).replaceAll(/^\s*(\/\*|\*|\/\/).*| \/\/ .*/gm, ''))
        .flatMap((code) => code.match(/x-kubernetes[\w-]+|[\w$]+/g) ?? []),
    );
  words.set(place, found);
  return found;
}

function unlistedFields(fieldsOf: FieldsOf): string[] {
  const missing = fieldsToList(fieldsOf).filter(({ type, name, id, isSection }) => {
    if (isSection || places.has(id)) return false;
    // Skip a field that has only two possible values if one of them is listed in GAPS. The other value is
    // then the default, which needs no implementation.
    const hasTwoValues = fieldsOf(type).get(name)?.type === 'boolean' || valuesOf(type, name).length === 2;
    return !gapsOf(type, name).some((gap) => isTotal(gap) || hasTwoValues);
  });
  return missing.map(({ id }) => id);
}

/**
 * Returns the fields of the other API versions that the storage version lacks, and that no conversion
 * mentions.
 */
function unconvertedFields(fieldsOf: FieldsOf): string[] {
  const lost = everyResource.flatMap((resource) => {
    const stored = storedVersionOf(resource);
    if (stored === resource) return [];
    const kept = new Set(fieldsBelow([stored.schema], fieldsOf).map(({ name }) => name));
    const hasConversion = resource.rules.conversions?.[resource.apiVersion] !== undefined;
    return fieldsBelow([resource.schema], fieldsOf).filter(
      ({ name }) => !kept.has(name) && !(hasConversion && wordsOf('api/kinds').has(name)),
    );
  });
  return [...new Set(lost.map(({ id }) => id))];
}

test('every API field is listed either as unimplemented or under the component that implements it', () => {
  assert.deepEqual(unlistedFields(todaysFields), []);
});

test('every field of another API version exists in the storage version, or is converted', () => {
  assert.deepEqual(unconvertedFields(todaysFields), []);
});

test('a new field fails these tests, unless the field that contains it is already listed as unimplemented', () => {
  const failuresWithNewField = (changed: string): string[] => {
    const field = must(definitionOf('PodSpec').fields.get('hostname'), 'a string field');
    const fieldsOf: FieldsOf = (type) =>
      type === changed ? new Map([...todaysFields(type), ['fromTheFuture', field]]) : todaysFields(type);
    return [...unlistedFields(fieldsOf), ...unconvertedFields(fieldsOf)];
  };
  const otherVersion = must(kindFor('autoscaling/v1', 'HorizontalPodAutoscaler'), 'an older version').schema;
  const types = [
    'Secret',
    'KeyToPath',
    'ScaleSpec',
    'ContainerStatus',
    'ObjectMeta',
    'DeleteOptions',
    otherVersion,
  ];
  for (const type of types) assert.deepEqual(failuresWithNewField(type), [`${type}.fromTheFuture`]);
  assert.deepEqual(failuresWithNewField('ISCSIVolumeSource'), []);
});

test('an unimplemented field of a manifest is listed in GAPS, so that users get a warning', () => {
  const inManifests = fieldsBelow(
    STORED_TYPES,
    todaysFields,
    (type, name) => name === 'status' || type === 'Eviction',
  );
  const silent = inManifests.filter(({ id, name }) => name !== 'status' && places.get(id) === NO_WARNING);
  assert.deepEqual(
    silent.map(({ id }) => id),
    [],
  );
});

test('the lists of implemented and unimplemented API fields contain no unknown fields and no duplicates', () => {
  const ids = new Set(toList.map(({ id }) => id));
  const gaps = GAPS.flatMap(({ types, fields }) =>
    types.flatMap((type) => fields.map((name) => `${type}.${name}`)),
  );
  assert.deepEqual(
    [...gaps, ...places.keys(), ...Object.keys(UNNAMED_VALUES)].filter((id) => !ids.has(id)),
    [],
  );
  const twice = listed.filter(
    ({ type, name, id }, index) =>
      gapsOf(type, name).some(isTotal) || listed.findIndex((other) => other.id === id) < index,
  );
  assert.deepEqual(
    twice.map(({ id }) => id),
    [],
  );
});

test("every API field that is listed as implemented by a component appears in that component's code", () => {
  const unused = listed.filter(({ place, name }) => !NOT_PLACES.has(place) && !wordsOf(place).has(name));
  assert.deepEqual(
    unused.map(({ place, id }) => `${place}: ${id}`),
    [],
  );
});

test('the code that implements an API enum mentions all of its values, or all but one', () => {
  const unnamed = listed.flatMap(({ place, type, name, id }) => {
    if (NOT_PLACES.has(place)) return [];
    const [pkg = ''] = place.split('/');
    // A field that is listed under the API package may be implemented in any component, so search them all.
    const sources = [...(pkg === 'api' ? [place, ...COMPONENTS] : [pkg]), 'api/helpers', 'api/selectors'].map(
      wordsOf,
    );
    const values = valuesOf(type, name).filter(
      (value) =>
        /^\w+$/.test(value) &&
        !sources.some((code) => code.has(value)) &&
        !gapsOf(type, name).some(({ when }) => when?.matches(value, {})),
    );
    return values.length > 1 === id in UNNAMED_VALUES
      ? []
      : [`${id}: ${values.join(', ') || 'all are named'}`];
  });
  assert.deepEqual(unnamed, []);
});

test("no field is listed as unimplemented in GAPS if a component's code already reads it", () => {
  const components = COMPONENTS.map(wordsOf);
  const fieldCount = (name: string) => toList.filter((field) => field.name === name).length;
  const stale = GAPS.filter((gap) => isTotal(gap) && gap.event === undefined).flatMap(({ types, fields }) =>
    // To avoid false matches in the word search, only check camelCase field names that no other type uses.
    fields.filter(
      (name) =>
        /[A-Z]/.test(name) && fieldCount(name) === types.length && components.some((code) => code.has(name)),
    ),
  );
  assert.deepEqual(stale, []);
});

test('every event listed for an unimplemented field is emitted by some component', () => {
  const components = [...COMPONENTS, 'api/network'].map(wordsOf);
  const unknown = GAPS.filter(({ event, isEventOnly }) =>
    event === undefined ? isEventOnly : !components.some((code) => code.has(event)),
  );
  assert.deepEqual(unknown, []);
});
