/** The field numbers of Kubernetes' messages; see `scripts/generate-api/protobuf.ts`. */
import rows from '../generated/protobuf.json' with { type: 'json' };

export interface ProtobufField {
  readonly number: number;
  /**
   * The field's name in JSON. Empty if the value's fields belong to the parent in JSON, like embedded structs
   * in Go.
   */
  readonly name: string;
  /** The name of a protobuf scalar type, or of another message in the protobuf table. */
  readonly type: string;
  readonly label: 'repeated' | 'map' | undefined;
}

export interface ProtobufMessage {
  readonly byNumber: ReadonlyMap<number, ProtobufField>;
  /** The fields in descending order of field number, because the encoder writes backwards. */
  readonly descending: readonly ProtobufField[];
  /** Set if the message only wraps one repeated field. In JSON, such a message is a plain array. */
  readonly list: ProtobufField | undefined;
}

type Row = Readonly<Record<string, readonly [name: string, type: string, label?: 'repeated' | 'map']>>;
// The cast is needed because TypeScript infers array types for a JSON module, but the rows are tuples.
const table = rows as unknown as Readonly<Record<string, Row>>;
const built = new Map<string, ProtobufMessage>();

/** Reports whether a definition has a protobuf message. Custom resources and Tables do not. */
export function hasProtobuf(name: string): boolean {
  return Object.hasOwn(table, name);
}

export function protobufMessage(name: string): ProtobufMessage | undefined {
  const known = built.get(name);
  if (known !== undefined || !hasProtobuf(name)) return known;
  const fields = Object.entries(table[name] ?? {}).map(([number, [json, type, label]]) => ({
    number: Number(number),
    name: json,
    type,
    label,
  }));
  const message = {
    byNumber: new Map(fields.map((field) => [field.number, field])),
    descending: fields.toSorted((a, b) => b.number - a.number),
    list: fields.find((field) => field.name === '[]'),
  };
  built.set(name, message);
  return message;
}

export const messageNames: readonly string[] = Object.keys(table);
