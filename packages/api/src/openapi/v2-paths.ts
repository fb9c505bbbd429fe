/**
 * Converts the paths of an OpenAPI v3 document to v2. In v2, the request body is a parameter, and media types
 * are listed in `consumes` and `produces`.
 */
import type { Json } from './schemas.ts';

export interface OperationV2 extends Json {
  readonly operationId?: string;
  readonly tags?: readonly string[];
  readonly schemes?: readonly string[];
  readonly consumes: readonly string[];
  readonly produces: readonly string[];
  readonly parameters: readonly ParameterV2[];
  readonly responses: Readonly<Record<string, { readonly description: string; readonly schema?: Json }>>;
}

export interface ParameterV2 extends Json {
  readonly name: string;
  readonly in: 'path' | 'query' | 'body';
  readonly required?: boolean;
  readonly type?: string;
  readonly schema?: Json;
}

export interface PathItemV2 {
  readonly parameters?: readonly ParameterV2[];
  readonly get?: OperationV2;
  readonly put?: OperationV2;
  readonly post?: OperationV2;
  readonly delete?: OperationV2;
  readonly patch?: OperationV2;
}

type Content = Readonly<Record<string, { readonly schema: Json }>>;
interface OperationV3 {
  readonly parameters?: readonly ParameterV3[];
  readonly requestBody?: { readonly content: Content; readonly required?: boolean };
  readonly responses: Readonly<Record<string, { readonly description: string; readonly content?: Content }>>;
}
interface ParameterV3 {
  readonly name: string;
  readonly in: 'path' | 'query';
  readonly required?: boolean;
  readonly schema: Json;
}

/** Converts a v3 `paths` section to v2. `inV2` converts a single schema, including its references. */
export function convertPathsToV2(paths: Json, inV2: (schema: Json) => Json): Record<string, PathItemV2> {
  const turned = Object.entries(paths).map(([path, item]): [string, PathItemV2] => {
    const { parameters, ...operations } = item as Json & { parameters?: readonly ParameterV3[] };
    const entries = Object.entries(operations).map(([method, operation]) => [
      method,
      operationInV2(operation as OperationV3, inV2),
    ]);
    return [
      path,
      {
        ...(Object.fromEntries(entries) as PathItemV2),
        ...(parameters === undefined ? {} : { parameters: parameters.map(parameterInV2) }),
      },
    ];
  });
  return Object.fromEntries(turned);
}

function operationInV2(operation: OperationV3, inV2: (schema: Json) => Json): OperationV2 {
  const { parameters = [], requestBody, responses, ...rest } = operation;
  const sent = schemaOf(requestBody?.content);
  const required = requestBody?.required === true ? { required: true } : {};
  const body: ParameterV2[] =
    sent === undefined ? [] : [{ name: 'body', in: 'body', ...required, schema: inV2(sent) }];
  const answers = Object.entries(responses).map(([code, { description, content }]) => {
    const schema = schemaOf(content);
    return [code, { description, ...(schema === undefined ? {} : { schema: inV2(schema) }) }];
  });
  return {
    ...rest,
    schemes: ['https'],
    consumes: Object.keys(requestBody?.content ?? { '*/*': {} }),
    produces: Object.keys(responses['200']?.content ?? {}),
    parameters: [...body, ...parameters.map(parameterInV2)],
    responses: Object.fromEntries(answers) as OperationV2['responses'],
  };
}

/** Returns the schema of the first media type, because all media types have the same schema. */
function schemaOf(content: Content | undefined): Json | undefined {
  return Object.values(content ?? {})[0]?.schema;
}

function parameterInV2({ schema, ...parameter }: ParameterV3): ParameterV2 {
  return { ...parameter, ...schema };
}
