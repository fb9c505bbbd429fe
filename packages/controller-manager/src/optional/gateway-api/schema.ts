/** Helpers to write the OpenAPI schemas of the Gateway API's definitions. */
export const GROUP = 'gateway.networking.k8s.io';

export type Schema = Readonly<Record<string, unknown>>;

const LABEL = '[a-z0-9]([-a-z0-9]*[a-z0-9])?';
const SUBDOMAIN = `${LABEL}(\\.${LABEL})*`;

export const text = (maxLength: number, more: Schema = {}): Schema => ({
  type: 'string',
  maxLength,
  ...more,
});
export const oneOf = (values: readonly string[], fallback?: string): Schema => ({
  type: 'string',
  enum: values,
  ...(fallback === undefined ? {} : { default: fallback }),
});
export const integer = (minimum: number, maximum: number, more: Schema = {}): Schema => ({
  type: 'integer',
  format: 'int32',
  minimum,
  maximum,
  ...more,
});
export const flag: Schema = { type: 'boolean' };
export const map = (values: Schema, maxProperties: number): Schema => ({
  type: 'object',
  additionalProperties: values,
  maxProperties,
});

/** Builds an object schema. Fields whose names end with `!` are required. */
export function object(fields: Readonly<Record<string, Schema>>, more: Schema = {}): Schema {
  const names = Object.keys(fields);
  const required = names.filter((name) => name.endsWith('!')).map((name) => name.slice(0, -1));
  const properties = Object.fromEntries(
    Object.entries(fields).map(([name, schema]) => [name.replace('!', ''), schema]),
  );
  return { type: 'object', properties, ...(required.length === 0 ? {} : { required }), ...more };
}

/**
 * Builds a list schema. Without `keys` the list is atomic; with `keys` its items are merged by those keys.
 */
export function list(items: Schema, maxItems: number, keys: readonly string[] = []): Schema {
  const merged =
    keys.length === 0
      ? { 'x-kubernetes-list-type': 'atomic' }
      : { 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': keys };
  return { type: 'array', items, maxItems, ...merged };
}
export const nonEmpty = (schema: Schema): Schema => ({ ...schema, minItems: 1 });

export const rule = (expression: string, message: string) => ({ rule: expression, message });
export const rules = (...all: readonly ReturnType<typeof rule>[]): Schema => ({
  'x-kubernetes-validations': all,
});
export const described = (description: string, schema: Schema): Schema => ({ description, ...schema });

export const objectName = text(253, { minLength: 1 });
export const sectionName = text(253, { minLength: 1, pattern: `^${SUBDOMAIN}$` });
export const namespace = text(63, { minLength: 1, pattern: `^${LABEL}$` });
export const group = text(253, { pattern: `^$|^${SUBDOMAIN}$` });
export const kind = text(63, { minLength: 1, pattern: '^[a-zA-Z]([-a-zA-Z0-9]*[a-zA-Z0-9])?$' });
export const hostname = text(253, { minLength: 1, pattern: `^(\\*\\.)?${SUBDOMAIN}$` });
export const port = integer(1, 65_535);
export const controllerName = text(253, {
  minLength: 1,
  pattern: `^${SUBDOMAIN}\\/[A-Za-z0-9\\/\\-._~%!$&'()*+,;=:]+$`,
});

export const labelSelector = object(
  {
    matchLabels: { type: 'object', additionalProperties: { type: 'string' } },
    matchExpressions: list(
      object({
        'key!': { type: 'string' },
        'operator!': { type: 'string' },
        values: list({ type: 'string' }, 64),
      }),
      64,
    ),
  },
  { 'x-kubernetes-map-type': 'atomic' },
);

const condition = object({
  'type!': text(316, { minLength: 1 }),
  'status!': oneOf(['True', 'False', 'Unknown']),
  'reason!': text(1024, { minLength: 1 }),
  'message!': text(32_768),
  'lastTransitionTime!': { type: 'string', format: 'date-time' },
  observedGeneration: { type: 'integer', format: 'int64', minimum: 0 },
});
export const conditions = list(condition, 8, ['type']);

/**
 * Builds the schema of a condition list. Its default contains one condition for each of `types`, with the
 * reason Pending.
 */
export const pendingConditions = (...types: readonly string[]): Schema => ({
  ...conditions,
  default: types.map((type) => ({
    type,
    status: 'Unknown',
    reason: 'Pending',
    message: 'Waiting for controller',
    lastTransitionTime: '1970-01-01T00:00:00Z',
  })),
});
