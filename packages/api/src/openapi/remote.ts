/** Merges the OpenAPI v2 documents of aggregated API servers into the main API server's document. */
import { isDeepStrictEqual } from 'node:util';
import type { Json } from './schemas.ts';
import type { OperationV2, ParameterV2, PathItemV2 } from './v2-paths.ts';

/** The part of an aggregated API server's OpenAPI document that describes one API group version. */
export interface RemoteDocument {
  readonly paths: Readonly<Record<string, PathItemV2>>;
  readonly definitions: Json;
}

const REF = '#/definitions/';
const METHODS = ['get', 'put', 'post', 'delete', 'patch'] as const;
const KIND = 'x-kubernetes-group-version-kind';

/**
 * Extracts the paths below `prefix`, and the definitions that they use. Returns undefined if `value` is not
 * an OpenAPI v2 document.
 */
export function remoteDocumentOf(value: unknown, prefix: string): RemoteDocument | undefined {
  const { swagger = '2.0', paths, definitions = {}, parameters = {} } = (value ?? {}) as Record<string, Json>;
  if (swagger !== ('2.0' as unknown) || paths === undefined) return undefined;
  const own = Object.entries(paths).filter(([path]) => path.startsWith(prefix));
  const selected = Object.fromEntries(
    own.map(([path, item]) => [path, pathItemOf(item as Json, parameters)]),
  );
  const used = new Map<string, unknown>();
  const follow = (part: unknown): void => {
    for (const id of refsIn(part)) {
      if (used.has(id) || definitions[id] === undefined) continue;
      used.set(id, definitions[id]);
      follow(definitions[id]);
    }
  };
  follow(selected);
  return { paths: selected, definitions: Object.fromEntries(used) };
}

/** Inlines references to shared parameters. */
function pathItemOf(item: Json, shared: Json): PathItemV2 {
  const parametersOf = (list: unknown): ParameterV2[] =>
    ((list ?? []) as (ParameterV2 & { readonly $ref?: string })[])
      .map((one) => (one.$ref === undefined ? one : shared[one.$ref.replace('#/parameters/', '')]))
      .filter((one): one is ParameterV2 =>
        ['body', 'path', 'query'].includes((one as ParameterV2 | undefined)?.in ?? ''),
      );
  const operations = METHODS.flatMap((method) => {
    const operation = item[method] as Partial<OperationV2> | undefined;
    if (operation === undefined) return [];
    const { consumes = [], produces = [], parameters, responses = {} } = operation;
    return [[method, { ...operation, consumes, produces, responses, parameters: parametersOf(parameters) }]];
  });
  return { ...Object.fromEntries(operations), parameters: parametersOf(item['parameters']) } as PathItemV2;
}

/**
 * Resolves name conflicts between an aggregated server's definitions and existing ones. `known` looks up an
 * existing definition by name. If a name is taken, the new definition is omitted when it is identical to the
 * existing one, and renamed otherwise.
 */
export function withoutConflicts(
  { paths, definitions }: RemoteDocument,
  known: (id: string) => Json | undefined,
): RemoteDocument {
  const names = new Map<string, string>();
  const added: [string, unknown][] = [];
  for (const [id, schema] of Object.entries(definitions)) {
    let name = id;
    let other = known(name);
    for (let version = 2; other !== undefined && !isSame(other, schema as Json); version++) {
      name = `${id}_v${version}`;
      other = known(name);
    }
    names.set(id, name);
    if (other === undefined) added.push([name, schema]);
  }
  const renamed = <T>(part: T): T =>
    withRefs(part, (ref) => `${REF}${names.get(ref.slice(REF.length)) ?? ref.slice(REF.length)}`);
  return { paths: renamed(paths), definitions: renamed(Object.fromEntries(added)) };
}

/**
 * Compares two definitions, ignoring `x-kubernetes-group-version-kind`. That field differs even for shared
 * types such as DeleteOptions, because each server registers those types under its own API groups.
 */
function isSame(a: Json, b: Json): boolean {
  return isDeepStrictEqual({ ...a, [KIND]: undefined }, { ...b, [KIND]: undefined });
}

function* refsIn(part: unknown): Generator<string> {
  if (typeof part !== 'object' || part === null) return;
  for (const [key, value] of Object.entries(part)) {
    if (key === '$ref' && typeof value === 'string') yield value.slice(REF.length);
    else yield* refsIn(value);
  }
}

/** Returns a copy of `part` with `change` applied to every `$ref`. */
export function withRefs<T>(part: T, change: (ref: string) => string): T {
  if (Array.isArray(part)) return part.map((item: unknown) => withRefs(item, change)) as T;
  if (typeof part !== 'object' || part === null) return part;
  const entries = Object.entries(part).map(([key, value]) => [
    key,
    key === '$ref' && typeof value === 'string' ? change(value) : withRefs(value, change),
  ]);
  return Object.fromEntries(entries) as T;
}
