/** Finds the lines of a YAML text that an error of the API server is about. */
import { type Document, isMap, isNode, isScalar, isSeq } from 'yaml';
import { lineAt, readDocuments, type TextProblem } from './yaml-text.ts';

interface Place {
  readonly offset: number | undefined;
  readonly node: unknown;
  /** The number of the field's parts that were not found. */
  readonly missing: number;
}

interface Rejection {
  readonly message: string;
  readonly causes?:
    | readonly { readonly field?: string | undefined; readonly message?: string | undefined }[]
    | undefined;
}

/** Splits `spec.containers[0].image` or `metadata.labels[app.kubernetes.io/name]` into its parts. */
export function fieldParts(field: string): (string | number)[] {
  return [...field.matchAll(/\[([^\]]*)\]|([^.[\]]+)/g)].map(([, inBrackets, plain]) => {
    const part = (inBrackets ?? plain ?? '').replace(/^"(.*)"$/, '$1');
    return inBrackets !== undefined && /^\d+$/.test(part) ? Number(part) : part;
  });
}

/**
 * Returns the line of a field's key, or of its nearest ancestor if the field is missing. Some errors omit
 * list indexes. `jsonType`, the type of the rejected value, then selects the item.
 */
export function lineOfField(
  text: string,
  field: string,
  document: Document | undefined = readDocuments(text)[0],
  jsonType?: string,
): number | undefined {
  const places = placesOf(document?.contents, fieldParts(field), undefined);
  const best =
    places.find(({ missing, node }) => missing === 0 && jsonTypeOf(node) === jsonType) ??
    places.toSorted((a, b) => a.missing - b.missing)[0];
  return best?.offset === undefined ? undefined : lineAt(text, best.offset);
}

/** Splits the server's rejection of a document into one problem for each field that it names. */
export function problemsOf(
  { message, causes = [] }: Rejection,
  text: string,
  document?: Document,
): TextProblem[] {
  const at = (field: string, words: string, jsonType?: string) => ({
    line: lineOfField(text, field, document, jsonType),
    text: words,
  });

  const found = [
    ...causes.flatMap(({ field, message: why }) => (field ? at(field, `${field}: ${why}`) : [])),
    ...[...message.matchAll(/unknown field "([^"]+)"|\.(\S+): field not declared in schema/g)].map(
      ([, strict, applied = '']) => at(strict ?? applied, `${strict ?? applied}: unknown field`),
    ),
    ...[...message.matchAll(/cannot unmarshal (\w+).*? into Go struct field \w*\.(\S+) of type (\S+)/g)].map(
      ([, type, field = '', wanted]) => at(field, `${field}: expected ${wanted}, but found ${type}`, type),
    ),
  ];
  if (found.length > 0) return found;

  // Server-side apply puts the path before each complaint. A quantity's error names no field at all.
  const [, path] = /(?:\): |\n +)\.(\S+): /.exec(message) ?? [];
  return [path === undefined ? { line: undefined, text: message } : at(path, message)];
}

function placesOf(node: unknown, parts: readonly (string | number)[], offset: number | undefined): Place[] {
  const [part, ...rest] = parts;
  const here = [{ offset, node, missing: parts.length }];
  const startOf = (each: unknown) => (isNode(each) ? each.range?.[0] : undefined) ?? offset;
  if (part === undefined) return here;

  if (isMap(node)) {
    const pair = node.items.find(({ key }) => isScalar(key) && String(key.value) === String(part));
    return pair === undefined ? here : placesOf(pair.value, rest, startOf(pair.key));
  }
  if (!isSeq(node)) return here;

  // An item is selected by its index, or by a key as in `[name="web"]`.
  const [, key, value] = /^(\w+)="?([^",]*)/.exec(String(part)) ?? [];
  const item =
    key === undefined
      ? node.items[Number(part)]
      : node.items.find((each) => isMap(each) && String(each.get(key)) === value);
  if (item !== undefined) return placesOf(item, rest, startOf(item));
  return [...here, ...node.items.flatMap((each) => placesOf(each, parts, startOf(each)))];
}

function jsonTypeOf(node: unknown): string {
  if (!isScalar(node)) return isSeq(node) ? 'array' : 'object';
  return typeof node.value === 'boolean' ? 'bool' : typeof node.value;
}
