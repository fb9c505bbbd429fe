/** Messages with a special JSON form: a scalar, free-form JSON, or a union. */
import { parseJson } from './json.ts';

type Fields = Readonly<Record<string, unknown>>;

interface ValueForm {
  /** Converts a message to its JSON form. Returns undefined if the message holds no value. */
  fromMessage(fields: Fields): unknown;
  /** Converts a JSON value to message fields. A `bytes` field in the result may be a plain string. */
  toMessage(value: unknown): Fields;
}

const json = (field: string): ValueForm => ({
  fromMessage: (fields) => embeddedJson(fields[field]),
  toMessage: (value) => ({ [field]: Buffer.from(JSON.stringify(value)) }),
});

const time = (hasMicros: boolean): ValueForm => ({
  fromMessage: ({ seconds, nanos }) => timeText(seconds, nanos, hasMicros),
  toMessage: timeFields,
});

const FORMS: Readonly<Record<string, ValueForm>> = {
  FieldsV1: json('Raw'),
  JSON: json('raw'),
  RawExtension: json('raw'),
  MicroTime: time(true),
  Time: time(false),
  IntOrString: {
    fromMessage: ({ type, intVal, strVal }) => (type === 1 ? (strVal ?? '') : (intVal ?? 0)),
    toMessage: (value) => (typeof value === 'string' ? { type: 1, strVal: value } : { intVal: value }),
  },
  Quantity: {
    fromMessage: ({ string }) => (string === '' ? undefined : string),
    toMessage: (value) => ({ string: value }),
  },
  JSONSchemaPropsOrArray: {
    fromMessage: ({ schema, jSONSchemas }) => schema ?? jSONSchemas,
    toMessage: (value) => (Array.isArray(value) ? { jSONSchemas: value } : { schema: value }),
  },
  JSONSchemaPropsOrStringArray: {
    fromMessage: ({ schema, property }) => schema ?? property,
    toMessage: (value) => (Array.isArray(value) ? { property: value } : { schema: value }),
  },
  JSONSchemaPropsOrBool: {
    fromMessage: ({ allows, schema }) => schema ?? allows === true,
    toMessage: (value) => (typeof value === 'boolean' ? { allows: value } : { allows: true, schema: value }),
  },
};

const forms = new Map(Object.entries(FORMS));

export function valueForm(message: string): ValueForm | undefined {
  return forms.get(message);
}

/** Formats seconds and nanoseconds since 1970. An empty message means that there is no time. */
function timeText(seconds: unknown, nanos: unknown, hasMicros: boolean): string | undefined {
  const wholeSeconds = typeof seconds === 'number' ? seconds : 0;
  const fraction = typeof nanos === 'number' ? nanos : 0;
  const instant = new Date(wholeSeconds * 1000);
  if ((wholeSeconds === 0 && fraction === 0) || Number.isNaN(instant.getTime())) return undefined;
  const text = instant.toISOString().slice(0, -'.000Z'.length);
  if (!hasMicros) return `${text}Z`;
  return `${text}.${Math.floor(fraction / 1000)
    .toString()
    .padStart(6, '0')}Z`;
}

function timeFields(value: unknown): Fields {
  const text = String(value);
  const ms = Date.parse(text);
  if (Number.isNaN(ms)) return {};
  const fraction = /\.(\d+)/.exec(text)?.[1] ?? '';
  return { seconds: Math.floor(ms / 1000), nanos: Number(fraction.slice(0, 9).padEnd(9, '0')) };
}

function embeddedJson(base64: unknown): unknown {
  if (typeof base64 !== 'string' || base64 === '') return undefined;
  return parseJson(Buffer.from(base64, 'base64').toString('utf8')).value;
}
