/**
 * Encodes an OpenAPI v2 document as protobuf, the only format that kubectl accepts. Messages and field
 * numbers are those of gnostic's `openapi.v2.Document`.
 */
import type { Json } from './schemas.ts';
import type { PathItemV2 } from './v2-paths.ts';
import { SHARED_PARAMETERS } from './v2-parameters.ts';
import { encodeParameters, encodePaths } from './v2-protobuf-paths.ts';
import { type Fields, extensions, message, messageStart, named, text, toBuffer } from './wire.ts';

export const V2_PROTOBUF = 'application/com.github.proto-openapi.spec.v2.v1.0+protobuf';

const DOCUMENT = { swagger: 1, info: 2, paths: 8, definitions: 9, parameters: 10 };
const INFO = { title: 1, version: 2 };
const SCHEMA = {
  ref: 1,
  format: 2,
  description: 4,
  required: 19,
  additionalProperties: 21,
  type: 22,
  items: 23,
  properties: 25,
  vendorExtension: 31,
};

export function encodeDocumentV2(document: Json): Buffer {
  const { info, paths, definitions } = document as {
    info: { version: string };
    paths: Readonly<Record<string, PathItemV2>>;
    definitions: Json;
  };
  const schemas = Object.entries(definitions).map(([id, schema]) => schemaPiece(id, schema as Json));
  return Buffer.concat(joinDocumentV2(info.version, [pathPieces(paths)], schemas));
}

/** Joins pieces that were encoded separately. */
export function joinDocumentV2(
  version: string,
  paths: readonly Buffer[],
  schemas: readonly Buffer[],
): Buffer[] {
  const info = message(DOCUMENT.info, text(INFO.title, 'Kubernetes'), text(INFO.version, version));
  return [
    toBuffer([text(DOCUMENT.swagger, '2.0'), info]),
    messageStart(DOCUMENT.paths, sizeOf(paths)),
    ...paths,
    messageStart(DOCUMENT.definitions, sizeOf(schemas)),
    ...schemas,
    toBuffer(message(DOCUMENT.parameters, ...encodeParameters(SHARED_PARAMETERS, schemaOf))),
  ];
}

function sizeOf(pieces: readonly Buffer[]): number {
  return pieces.reduce((sum, { length }) => sum + length, 0);
}

export function pathPieces(paths: Readonly<Record<string, PathItemV2>>): Buffer {
  return toBuffer(encodePaths(paths, schemaOf));
}

export function schemaPiece(id: string, schema: Json): Buffer {
  return toBuffer(namedSchemas({ [id]: schema }));
}

/** Encodes definitions or properties as `repeated NamedSchema additional_properties = 1`. */
function namedSchemas(schemas: Json): Fields[] {
  return Object.entries(schemas).map(([name, schema]) => named(1, name, schemaOf(schema)));
}

function schemaOf(value: unknown): Fields {
  const schema = value as {
    $ref?: string;
    format?: string;
    description?: string;
    required?: string[];
    additionalProperties?: Json;
    type?: string;
    items?: Json;
    properties?: Json;
  };
  const { $ref, format, description, required = [], additionalProperties, type, items, properties } = schema;
  return [
    ...($ref === undefined ? [] : [text(SCHEMA.ref, $ref)]),
    ...(format === undefined ? [] : [text(SCHEMA.format, format)]),
    ...(description === undefined ? [] : [text(SCHEMA.description, description)]),
    ...required.map((name) => text(SCHEMA.required, name)),
    ...(additionalProperties === undefined
      ? []
      : [message(SCHEMA.additionalProperties, message(1, schemaOf(additionalProperties)))]),
    ...(type === undefined ? [] : [message(SCHEMA.type, text(1, type))]),
    ...(items === undefined ? [] : [message(SCHEMA.items, message(1, schemaOf(items)))]),
    ...(properties === undefined ? [] : [message(SCHEMA.properties, ...namedSchemas(properties))]),
    ...extensions(SCHEMA.vendorExtension, schema),
  ];
}
