/**
 * Defines common parameters once for the whole OpenAPI v2 document. If each operation repeated them, they
 * would make up a third of the `paths` section.
 */
import { QUERY_TYPES } from './paths.ts';
import type { ParameterV2, PathItemV2 } from './v2-paths.ts';

/**
 * These two parameters are repeated in each operation, because older versions of kubectl only look for them
 * there.
 */
const NOT_SHARED = new Set(['dryRun', 'fieldValidation']);
const REF = '#/parameters/';

const namespace: ParameterV2 = {
  name: 'namespace',
  in: 'path',
  required: true,
  type: 'string',
  uniqueItems: true,
};

/** The `parameters` section of the document. */
export const SHARED_PARAMETERS: Readonly<Record<string, ParameterV2>> = {
  namespace,
  ...Object.fromEntries(
    Object.entries(QUERY_TYPES)
      .filter(([name]) => !NOT_SHARED.has(name))
      .map(([name, type]) => [name, { name, in: 'query', type, uniqueItems: true }]),
  ),
};

const references = new Map(
  Object.keys(SHARED_PARAMETERS).map((name) => [name, { $ref: `${REF}${name}` } as unknown as ParameterV2]),
);

/** Replaces shared parameters by references. */
export function withSharedParameters(
  paths: Readonly<Record<string, PathItemV2>>,
): Record<string, PathItemV2> {
  const share = (list: readonly ParameterV2[]): ParameterV2[] =>
    list.map((one) => (one.in === 'body' ? one : (references.get(one.name) ?? one)));
  const items = Object.entries(paths).map(([path, { parameters, ...operations }]) => {
    const shared = Object.entries(operations).map(([method, operation]) => [
      method,
      { ...operation, parameters: share(operation.parameters) },
    ]);
    const item = { ...Object.fromEntries(shared) } as PathItemV2;
    return [path, parameters === undefined ? item : { ...item, parameters: share(parameters) }];
  });
  return Object.fromEntries(items) as Record<string, PathItemV2>;
}
