/**
 * Converts the OpenAPI v2 document of an aggregated API server that has no v3 document, because kubectl reads
 * v3.
 */
import { type RemoteDocument, withRefs } from './remote.ts';
import type { Json } from './schemas.ts';
import type { OperationV2, ParameterV2, PathItemV2 } from './v2-paths.ts';

/** Properties of a v2 parameter that do not move into its v3 schema. */
const OUTSIDE_SCHEMA = new Set(['name', 'in', 'required', 'description', 'allowEmptyValue']);

/** Builds the OpenAPI v3 document for one group version. */
export function openapiV3From({ paths, definitions }: RemoteDocument): Json {
  const items = Object.entries(paths).map(([path, item]) => [path, pathItemInV3(item)]);
  return {
    openapi: '3.0.0',
    info: { title: 'Kubernetes', version: 'unversioned' },
    paths: Object.fromEntries(items),
    components: { schemas: withRefsInV3(definitions) },
  };
}

function pathItemInV3({ parameters = [], ...operations }: PathItemV2): Json {
  const entries = Object.entries(operations).map(([method, operation]) => [method, operationInV3(operation)]);
  return { ...Object.fromEntries(entries), parameters: parameters.map(parameterInV3) };
}

function operationInV3(operation: OperationV2): Json {
  const { consumes, produces, parameters, responses, schemes: _, ...rest } = operation;
  const body = parameters.find((one) => one.in === 'body');
  const sent = consumes.length === 0 ? ['application/json'] : consumes;
  const answers = Object.entries(responses).map(([code, { schema, ...answer }]) => [
    code,
    schema === undefined ? answer : { ...answer, content: contentOf(produces, schema) },
  ]);
  return {
    ...rest,
    parameters: parameters.filter((one) => one !== body).map(parameterInV3),
    ...(body?.schema === undefined ? {} : { requestBody: { content: contentOf(sent, body.schema) } }),
    responses: Object.fromEntries(answers),
  };
}

function contentOf(mediaTypes: readonly string[], schema: Json): Json {
  return Object.fromEntries(mediaTypes.map((type) => [type, { schema: withRefsInV3(schema) }]));
}

function parameterInV3(parameter: ParameterV2): Json {
  const entries = Object.entries(parameter);
  return {
    ...Object.fromEntries(entries.filter(([name]) => OUTSIDE_SCHEMA.has(name))),
    schema: Object.fromEntries(entries.filter(([name]) => !OUTSIDE_SCHEMA.has(name))),
  };
}

function withRefsInV3<T>(part: T): T {
  return withRefs(part, (ref) => ref.replace('#/definitions/', '#/components/schemas/'));
}
