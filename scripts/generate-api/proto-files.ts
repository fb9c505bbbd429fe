import { PROTO_SCALARS, type ProtobufFields } from './protobuf.ts';
import { type SourceFile, withOpenApiRepository } from './sources.ts';

type Fields = Record<string, readonly (string | number)[]>;

/**
 * Reads the field numbers from the `generated.proto` files. Upstream generates these files from its Go types,
 * so they use few features of the language: messages without nesting, with optional, repeated and map fields.
 */
export function readProtoFiles(files: readonly SourceFile[]): ProtobufFields {
  const messages: Record<string, Fields> = {};
  for (const { text } of files) readMessages(text, messages);
  return messages;
}

const FIELD = /^(optional|repeated) \.?([\w.]+) (\w+) = (\d+)/;
const MAP_FIELD = /^map<(\w+), *\.?([\w.]+)> (\w+) = (\d+)/;

function readMessages(text: string, messages: Record<string, Fields>): void {
  let pkg = '';
  let fields: Fields = {};
  const full = (type: string) => (PROTO_SCALARS.has(type) || type.includes('.') ? type : `${pkg}.${type}`);
  for (const line of text.split('\n').map((raw) => raw.trim())) {
    const [, packageName] = /^package ([\w.]+);/.exec(line) ?? [];
    const [, message] = /^message (\w+) \{/.exec(line) ?? [];
    if (packageName !== undefined) pkg = withOpenApiRepository(packageName);
    if (message !== undefined) messages[`${pkg}.${message}`] = fields = {};

    const [, label, type = '', name = '', number] = FIELD.exec(line) ?? [];
    if (label !== undefined)
      fields[name] =
        label === 'repeated' ? [Number(number), full(type), label] : [Number(number), full(type)];
    const [, keyType, valueType = '', mapName = '', mapNumber] = MAP_FIELD.exec(line) ?? [];
    if (keyType !== undefined) fields[mapName] = [Number(mapNumber), 'map', keyType, full(valueType)];
  }
}
