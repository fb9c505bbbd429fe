import type { GoTypes } from './go-types.ts';
import { isScalar } from './schema.ts';
import type { Swagger } from './swagger.ts';

/**
 * The input: message → field → [number, type] | [number, type, "repeated"] | [number, "map", key type, value
 * type].
 */
export type ProtobufFields = Readonly<Record<string, Readonly<Record<string, readonly (string | number)[]>>>>;

/**
 * The format of `generated/protobuf.json`: message → field number → [JSON name, type, label?]. `type` is a
 * protobuf scalar or another message in this table. `label` is "repeated" or "map" (map keys are always
 * strings).
 *
 * Two JSON names are special. An empty name marks an embedded Go struct, whose fields are inlined into the
 * parent. `[]` marks a message that is just this list in JSON (`ExtraValue`).
 */
export type ProtobufTable = Record<
  string,
  Record<string, [name: string, type: string, label?: 'repeated' | 'map']>
>;

export const PROTO_SCALARS = new Set(['string', 'bool', 'bytes', 'int32', 'int64', 'double']);

/** Messages that the server sends although they are missing from the OpenAPI description. */
const EXTRA_MESSAGES = ['PartialObjectMetadata', 'PartialObjectMetadataList'].map(
  (name) => `k8s.io.apimachinery.pkg.apis.meta.v1.${name}`,
);

/** Upstream encodes these messages by hand, and its .proto files leave their fields out. */
const HANDWRITTEN: ProtobufFields = {
  'k8s.io.apimachinery.pkg.apis.meta.v1.FieldsV1': { Raw: [1, 'bytes'] },
};

export function protobufTable(
  input: ProtobufFields,
  swagger: Swagger,
  go: GoTypes,
  names: ReadonlyMap<string, string>,
): ProtobufTable {
  const table: ProtobufTable = {};
  const queue = [...names.keys()].map(messageOf).concat(EXTRA_MESSAGES);
  const nameOf = (message: string): string =>
    names.get(definitionOf(message)) ?? message.split('.').slice(-2).join('.');

  const jsonNameIn = (message: string, fields: object, field: string, type: string): string => {
    if (isScalar(definitionOf(message))) return field;
    if (/\.(ExtraValue|Verbs)$/.test(message) && Object.keys(fields).join() === 'items') return '[]';
    const properties = swagger.definitions[definitionOf(message)]?.properties;
    const name = jsonName(field, properties && Object.keys(properties));
    if (name !== undefined) return name;
    if (go.embeddedIn(definitionOf(message)).includes(definitionOf(type))) return '';
    throw new Error(`the protobuf field ${message}.${field} matches no field in the OpenAPI specification`);
  };

  for (let message = queue.pop(); message !== undefined; message = queue.pop()) {
    const fields = HANDWRITTEN[message] ?? input[message];
    const name = nameOf(message);
    if (
      fields === undefined &&
      swagger.definitions[definitionOf(message)]?.['x-kubernetes-group-version-kind']?.length === 1
    )
      throw new Error(`no generated.proto has the message ${message}`);
    if (fields === undefined || name in table) continue;
    const row: ProtobufTable[string] = (table[name] = {});
    for (const [field, [number, type, third, fourth]] of Object.entries(fields)) {
      const valueType = String(type === 'map' ? fourth : type);
      const isMessage = !PROTO_SCALARS.has(valueType);
      const json = jsonNameIn(message, fields, field, valueType);
      if (isMessage) queue.push(valueType);
      const label = type === 'map' ? 'map' : third === 'repeated' ? 'repeated' : undefined;
      const rowType = isMessage ? nameOf(valueType) : valueType;
      row[String(number)] = label === undefined ? [json, rowType] : [json, rowType, label];
    }
  }
  return Object.fromEntries(Object.entries(table).sort(([a], [b]) => (a < b ? -1 : 1)));
}

/**
 * Returns the JSON name of a protobuf field. The two usually match, but can differ in case or special
 * characters (`uID`, `$ref`).
 */
function jsonName(field: string, jsonNames: readonly string[] | undefined): string | undefined {
  if (jsonNames === undefined || jsonNames.includes(field)) return field;
  const folded = field.toLowerCase();
  return jsonNames.find((name) => {
    const letters = name.toLowerCase().replaceAll(/[$-]/g, '');
    return letters === folded || letters === `${folded}s`;
  });
}

function messageOf(definition: string): string {
  return definition.replace(/^io\.k8s\./, 'k8s.io.').replaceAll('-', '_');
}

function definitionOf(message: string): string {
  return message.replace(/^k8s\.io\./, 'io.k8s.').replace(/(?<=^io\.k8s\.\w+)_/, '-');
}
