/** Checks that each API field is either a known gap or listed in `api-fields.yaml`, so that no field is accepted and silently ignored. */
import assert from 'node:assert/strict';
import { globSync } from 'node:fs';
import { test } from 'node:test';
import { definitionOf, everyResource } from '@kubelab/api/server';
import { type Gap, GAPS } from '../packages/apiserver/src/unimplemented/gaps.ts';
import { storedVersionOf } from '../packages/apiserver/src/versions/built-in.ts';
import { read, ROOT } from './excerpts.ts';
import { listedFields } from './generated-tables.ts';

const COMPONENTS = ['controller-manager', 'scheduler', 'kubelet', 'kube-proxy', 'dns', 'ingress'];
const NOT_PLACES = new Set(['stored-for-others', 'unused-upstream']);
/** Top-level fields that are not settings, because they are common to all kinds or are written by components rather than users. */
const NOT_SETTINGS = new Set(['apiVersion', 'kind', 'metadata', 'status']);
const SHARED_TYPES = ['ObjectMeta', 'DeleteOptions'];

/** Enum fields that are exempt from the check that each value appears in some component's code. Each entry gives the reason. */
const UNNAMED_VALUES: Readonly<Record<string, string>> = {
  'ContainerPort.protocol': 'it is passed on to the packet filter or the runtime',
  'HTTPIngressPath.pathType': 'ImplementationSpecific means Prefix',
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
const isTotal = ({ when, needsGate, isEventOnly }: Gap): boolean => !when && !needsGate && !isEventOnly;
const valuesOf = (type: string, name: string): string[] => ENUMS[definitionOf(type).id]?.[name] ?? [];

/** Returns the fields that users can set, in the storage version of each kind. Subfields of a field that has no effect are skipped. */
function settableFields() {
  const found: { type: string; name: string; id: string; isSpec: boolean }[] = [];
  const types = new Set(
    everyResource.flatMap((resource) => {
      const { schema, subresources } = storedVersionOf(resource);
      return [schema, ...subresources.flatMap((subresource) => subresource.schema ?? [])];
    }),
  );
  for (const type of types) {
    const { fields, gvk } = definitionOf(type);
    for (const [name, field] of fields) {
      if (gvk !== undefined && NOT_SETTINGS.has(name)) continue;
      const id = `${type}.${name}`;
      found.push({ type, name, id, isSpec: gvk !== undefined && name === 'spec' });
      const { ref } = field.items ?? field;
      const isOpaque = gapsOf(type, name).some(isTotal) || NOT_PLACES.has(places.get(id) ?? '');
      if (ref !== undefined && !isOpaque && !SHARED_TYPES.includes(ref)) types.add(ref);
    }
  }
  return found;
}
const settable = settableFields();

const words = new Map<string, ReadonlySet<string>>();

/** Returns the words that occur in a package's or folder's code, excluding tests, comments and generated files. */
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

test('every API field is listed either as unimplemented (GAPS) or under the component that implements it', () => {
  const missing = settable.filter(({ type, name, id, isSpec }) => {
    if (isSpec || places.has(id)) return false;
    // Skip a field that has only two possible values if one of them is listed in GAPS. The other value is then the default, which needs no
    // implementation.
    const hasTwoValues =
      definitionOf(type).fields.get(name)?.type === 'boolean' || valuesOf(type, name).length === 2;
    return !gapsOf(type, name).some((gap) => isTotal(gap) || hasTwoValues);
  });
  assert.deepEqual(
    missing.map(({ id }) => id),
    [],
  );
});

test('the lists of implemented and unimplemented API fields contain no unknown fields and no duplicates', () => {
  const ids = new Set(settable.map(({ id }) => id));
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
  const fieldCount = (name: string) => settable.filter((field) => field.name === name).length;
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
  const components = COMPONENTS.map(wordsOf);
  const unknown = GAPS.filter(({ event, isEventOnly }) =>
    event === undefined ? isEventOnly : !components.some((code) => code.has(event)),
  );
  assert.deepEqual(unknown, []);
});
