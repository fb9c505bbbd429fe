/** Generates writes in which one field has a wrongly formatted value. */
import { must } from '@kubelab/component-base';
import { edited, type Path, type Schema, scalarTypeOf } from './edits.ts';
import { MALFORMED } from './malformed-values.ts';
import type { Description, Request } from './sequence.ts';

/** `rawJSON` keeps the spelling of a number. TypeScript's library does not declare it. */
const json = JSON as JSON & { rawJSON(text: string): unknown };

/** Yields dry runs that use every malformed value, and a field of each scalar type in each built-in kind. */
export function* malformedWrites({
  definitions,
  subjects,
}: Description): Generator<Request & { readonly name: string }> {
  const fields = subjects
    .filter(({ apiVersion }) => !apiVersion.includes('example.com'))
    .flatMap((subject) =>
      [...scalarFields(definitions, subject.schema)].map(([type, path]) => ({ subject, type, path })),
    );

  for (const [type, values] of Object.entries(MALFORMED)) {
    const ofType = fields.filter((field) => field.type === type);
    for (let index = 0; index < Math.max(ofType.length, values.length); index++) {
      const { subject, path } = must(ofType[index % ofType.length], `a field of the type ${type}`);
      const text = must(values[index % values.length]);
      const value = /^\d/.test(text) ? json.rawJSON(text) : (JSON.parse(text) as unknown);
      const body = edited(subject.sample(index), { path, value });
      const name = `${subject.kind} ${path.join('.')}: ${text}`;
      yield { name, method: 'POST', path: `${subject.path}?dryRun=All`, body };
    }
  }
}

/** Returns the path of one field of each scalar type. The metadata comes last, because all kinds share it. */
function scalarFields(definitions: Description['definitions'], root: Schema): Map<string, Path> {
  const found = new Map<string, Path>();
  const seen = new Set<string>();
  const visit = (reference: Schema, path: Path): void => {
    const type = scalarTypeOf(reference);
    if (type !== undefined) return void found.set(type, found.get(type) ?? path);
    const { $ref } = reference;
    if ($ref !== undefined && seen.has($ref)) return;
    if ($ref !== undefined) seen.add($ref);

    const {
      properties = {},
      items,
      additionalProperties,
    } = definitions[$ref?.split('/').at(-1) ?? ''] ?? reference;
    if (items !== undefined) visit(items, [...path, 0]);
    if (additionalProperties !== undefined) visit(additionalProperties, [...path, 'a']);
    for (const [name, property] of Object.entries(properties)) visit(property, [...path, name]);
  };

  const { apiVersion: _, kind: __, metadata = {}, ...rest } = root.properties ?? {};
  visit({ properties: { ...rest, metadata } }, []);
  return found;
}
