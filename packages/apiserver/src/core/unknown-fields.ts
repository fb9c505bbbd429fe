/**
 * The known fields of a configuration file. `true` accepts any value, and an array describes a list of
 * objects.
 */
export interface Shape {
  readonly [field: string]: true | Shape | readonly [Shape];
}

/**
 * Throws an Error if the configuration has the wrong kind or has unknown fields. As in Kubernetes' strict
 * decoding, the error lists all unknown fields.
 */
export function checkConfiguration(
  value: { apiVersion?: string; kind?: string },
  kind: string,
  shape: Shape,
): void {
  if (value.kind !== kind || value.apiVersion?.startsWith('apiserver.config.k8s.io/') !== true)
    throw new Error(`expected kind ${kind} of apiserver.config.k8s.io/v1`);
  checkFields(value, shape);
}

export function checkFields(value: unknown, shape: Shape): void {
  const unknown = [...unknownFields(value, shape, '')];
  if (unknown.length === 0) return;
  const list = unknown.map((path) => `unknown field ${JSON.stringify(path)}`).join(', ');
  throw new Error(`strict decoding error: ${list}`);
}

function* unknownFields(value: unknown, shape: Shape, path: string): Iterable<string> {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return;
  for (const [field, inner] of Object.entries(value)) {
    const at = path === '' ? field : `${path}.${field}`;
    const known = Object.hasOwn(shape, field) ? shape[field] : undefined;
    if (known === undefined) yield at;
    else if (isList(known)) {
      for (const [index, item] of (Array.isArray(inner) ? inner : []).entries())
        yield* unknownFields(item, known[0], `${at}[${index}]`);
    } else if (known !== true) yield* unknownFields(inner, known, at);
  }
}

function isList(shape: true | Shape | readonly [Shape]): shape is readonly [Shape] {
  return Array.isArray(shape);
}
