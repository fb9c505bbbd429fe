/**
 * Reads upstream's Go types, for the facts that the OpenAPI spec lacks: enum values, pointers, `omitempty`,
 * defaults and feature gates. Types are identified by their names in the OpenAPI spec, such as
 * `io.k8s.api.core.v1.Pod`.
 */
import path from 'node:path';
import { packageOf, type SourceFile } from './sources.ts';

export interface GoField {
  /** The name in JSON. Empty for an embedded struct. */
  readonly name: string;
  /** The field's type, or the type of its elements. */
  readonly type: string;
  readonly isPointer: boolean;
  /** The options of the `json` tag, such as `omitempty`. */
  readonly options: readonly string[];
  /** The gates in the `+featureGate` markers. */
  readonly gates: readonly string[];
  /** The JSON text in the `+default` marker. */
  readonly defaultText: string | undefined;
}

export interface GoTypes {
  /** Returns the fields of a struct, including those of the structs that it embeds. */
  fieldsOf(id: string): GoField[];
  /** Returns the structs that a struct embeds, at any depth. */
  embeddedIn(id: string): string[];
  /** Returns the sorted values of an enum type, or an empty list for any other type. */
  valuesOf(id: string): string[];
}

/** A type whose comment has the marker `+enum`. */
const ENUM = /^\/\/ .*\+(?:k8s:)?enum\n(?:\/\/.*\n)*type (\w+) /gm;
/** `Name Type = "value"`, `Name = Type("value")` or `Name = Type(v1.OtherName)`. */
const CONSTANT = /^(?:\t|const )(\w+) +(?:(\w+) += |= (\w+)\()(?:"(.*?)"|\w+\.(\w+))/gm;
const STRUCT = /^type (\w+) struct \{\n(.*?)^\}/gms;
/** A type that is defined as a struct of another version. */
const ALIAS = /^type (\w+) (?:= )?(\w+\.\w+)$/gm;
/** A field with its comment. The type may be wrapped in a pointer, a list or a map. */
const FIELD = /^((?:\t\/\/.*\n)*)\t(?:\w+ +)?(\*?)(?:\[\]\*?|map\[[\w.]+\])*([\w.]+) +`.*?json:"(.*?)"/gm;
const IMPORT = /^(?:\t|import )(?:(\w+) )?"k8s\.io\/(.*)"/gm;

export function readGoTypes(files: readonly SourceFile[]): GoTypes {
  const values = new Map<string, Set<string>>();
  const constants = new Map<string, string>();
  const structs = new Map<string, GoField[]>();
  for (const file of files) {
    const { text } = file;
    const imported = new Map(
      [...text.matchAll(IMPORT)].map(([, alias, from = '']) => [alias ?? path.basename(from), from]),
    );
    const idOf = (type: string): string => {
      const [name, alias] = type.split('.').reverse();
      if (alias === undefined) return `${packageOf(file)}.${name}`;
      return `io.k8s.${imported.get(alias)?.replaceAll('/', '.')}.${name}`;
    };
    for (const [, type = ''] of text.matchAll(ENUM)) values.set(idOf(type), new Set());
    for (const [, name = '', declared, converted = '', literal, other = ''] of text.matchAll(CONSTANT)) {
      const value = literal ?? constants.get(other);
      if (value === undefined) continue;
      constants.set(name, value);
      values.get(idOf(declared ?? converted))?.add(value);
    }
    for (const [, name = '', body = ''] of text.matchAll(STRUCT))
      structs.set(idOf(name), readFields(body, idOf));
    for (const [, name = '', other = ''] of text.matchAll(ALIAS))
      structs.set(idOf(name), readFields(`\t${other} \`json:",inline"\``, idOf));
  }
  const fieldsOf = (id: string): GoField[] =>
    (structs.get(id) ?? []).flatMap((field) => (field.name === '' ? fieldsOf(field.type) : [field]));
  const embeddedIn = (id: string): string[] =>
    (structs.get(id) ?? []).flatMap(({ name, type }) => (name === '' ? [type, ...embeddedIn(type)] : []));
  return { fieldsOf, embeddedIn, valuesOf: (id) => [...(values.get(id) ?? [])].sort() };
}

function readFields(body: string, idOf: (type: string) => string): GoField[] {
  return [...body.matchAll(FIELD)].map(([, comment = '', star, type = '', tag = '']) => {
    const [name = '', ...options] = tag.split(',');
    const gates = [...comment.matchAll(/\+featureGate=(\S+)/g)].flatMap(([, list = '']) => list.split(','));
    const defaultText = /\+default=(".*")/.exec(comment)?.[1];
    return { name, type: idOf(type), isPointer: star === '*', options, gates, defaultText };
  });
}
