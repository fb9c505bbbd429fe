/**
 * Encodes `Paths` of gnostic's `openapi.v2.Document`. kubectl 1.26 and earlier use it to check whether the
 * server supports `dryRun`.
 */
import type { Json } from './schemas.ts';
import type { OperationV2, ParameterV2, PathItemV2 } from './v2-paths.ts';
import { type Fields, extensions, flag, message, named, text } from './wire.ts';

const PATH = 2;
const METHODS = { get: 2, put: 3, post: 4, delete: 5, patch: 8 } as const;
const ITEM_PARAMETERS = 9;
const OPERATION = {
  tags: 1,
  operationId: 5,
  produces: 6,
  consumes: 7,
  parameters: 8,
  responses: 9,
  schemes: 10,
  extension: 13,
};
const PARAMETER = { body: 1, other: 2 };
const BODY = { name: 2, in: 3, required: 4, schema: 5 };
const OTHER = {
  query: { kind: 3, required: 1, in: 2, name: 4, type: 6, uniqueItems: 20 },
  path: { kind: 4, required: 1, in: 2, name: 4, type: 5, uniqueItems: 19 },
};

/** Encodes the `paths` message; `schemaOf` encodes a schema. */
export function encodePaths(
  paths: Readonly<Record<string, PathItemV2>>,
  schemaOf: (schema: Json) => Fields,
): Fields[] {
  const operationOf = (operation: OperationV2): Fields[] => [
    ...(operation.tags ?? []).map((tag) => text(OPERATION.tags, tag)),
    ...(operation.operationId === undefined ? [] : [text(OPERATION.operationId, operation.operationId)]),
    ...operation.produces.map((type) => text(OPERATION.produces, type)),
    ...operation.consumes.map((type) => text(OPERATION.consumes, type)),
    ...operation.parameters.map((parameter) =>
      message(OPERATION.parameters, parameterOf(parameter, schemaOf)),
    ),
    message(OPERATION.responses, ...Object.entries(operation.responses).map(responseOf)),
    ...(operation.schemes ?? []).map((scheme) => text(OPERATION.schemes, scheme)),
    ...extensions(OPERATION.extension, operation),
  ];
  const responseOf = ([code, { description, schema }]: [string, OperationV2['responses'][string]]): Fields =>
    named(
      1,
      code,
      message(1, text(1, description), schema === undefined ? [] : message(2, message(1, schemaOf(schema)))),
    );
  return Object.entries(paths).map(([path, item]) => {
    const operations = Object.entries(METHODS).flatMap(([method, field]) => {
      const operation = item[method as keyof typeof METHODS];
      return operation === undefined ? [] : [message(field, ...operationOf(operation))];
    });
    const shared = (item.parameters ?? []).map((one) => message(ITEM_PARAMETERS, parameterOf(one, schemaOf)));
    return named(PATH, path, ...operations, ...shared);
  });
}

/** Encodes `ParameterDefinitions`. */
export function encodeParameters(
  parameters: Readonly<Record<string, ParameterV2>>,
  schemaOf: (schema: Json) => Fields,
): Fields[] {
  return Object.entries(parameters).map(([name, parameter]) =>
    named(1, name, contentOf(parameter, schemaOf)),
  );
}

const ITEM = { parameter: 1, reference: 2 };

/** Encodes a `ParametersItem`, which is either a parameter or a reference to a parameter. */
function parameterOf(parameter: ParameterV2, schemaOf: (schema: Json) => Fields): Fields {
  const { $ref } = parameter;
  return typeof $ref === 'string'
    ? message(ITEM.reference, text(1, $ref))
    : message(ITEM.parameter, contentOf(parameter, schemaOf));
}

function contentOf(parameter: ParameterV2, schemaOf: (schema: Json) => Fields): Fields {
  const { name, required, type = 'string', schema = {}, uniqueItems } = parameter;
  if (parameter.in === 'body') {
    const body = [text(BODY.name, name), text(BODY.in, 'body'), flag(BODY.required, required)];
    return message(PARAMETER.body, ...body, message(BODY.schema, schemaOf(schema)));
  }
  const fields = OTHER[parameter.in];
  const other = [
    flag(fields.required, required),
    text(fields.in, parameter.in),
    text(fields.name, name),
    text(fields.type, type),
    flag(fields.uniqueItems, uniqueItems === true),
  ];
  return message(PARAMETER.other, message(fields.kind, ...other));
}
