import { readdir, readFile } from 'node:fs/promises';
import path from 'node:path';

/**
 * The content of `generated/enums.json`: the sorted values of each enum field, keyed by the definition's full name and then by the field's
 * name.
 */
export type EnumTable = Record<string, Record<string, readonly string[]>>;

const GROUP_VERSION = /(?:^|\/)([a-z]+)\/(v\d\w*)\/types\w*\.go$/;
/** A type whose comment has the marker `+enum`. */
const ENUM = /^\/\/ .*\+(?:k8s:)?enum\n(?:\/\/.*\n)*type (\w+) /gm;
/** `Name Type = "value"`, `Name = Type("value")` or `Name = Type(v1.OtherName)`. */
const CONSTANT = /^(?:\t|const )(\w+) +(?:(\w+) += |= (\w+)\()(?:"(.*?)"|\w+\.(\w+))/gm;
const STRUCT = /^type (\w+) struct \{\n(.*?)^\}/gms;
/** The type may be wrapped in a pointer, a list or a map. An embedded struct has no JSON name. */
const FIELD = /^\t(?:\w+ +)?(?:\*|\[\]|map\[[\w.]+\])?([\w.]+) +`json:"(\w*)/gm;
const IMPORT = /^\t(\w+ )?"k8s\.io\/api\/([a-z]+)\/(\w+)"/gm;

/** Reads enum values from the Go types in a checkout of upstream's `api` repository, because the OpenAPI spec has no enums. */
export async function readEnums(folder: string, ids: Iterable<string>): Promise<EnumTable> {
  const values = new Map<string, Set<string>>();
  const constants = new Map<string, string>();
  const structs = new Map<string, (readonly [field: string, type: string])[]>();
  for (const file of (await readdir(folder, { recursive: true })).sort()) {
    const [, group, version] = GROUP_VERSION.exec(file) ?? [];
    if (group === undefined) continue;
    const text = await readFile(path.join(folder, file), 'utf8');
    const imported = new Map(
      [...text.matchAll(IMPORT)].map(([, alias, of, at]) => [alias?.trim() ?? at, `${of}.${at}`]),
    );
    const idOf = (type: string): string => {
      const [name, alias] = type.split('.').reverse();
      return `io.k8s.api.${alias === undefined ? `${group}.${version}` : imported.get(alias)}.${name}`;
    };
    for (const [, type = ''] of text.matchAll(ENUM)) values.set(idOf(type), new Set());
    for (const [, name = '', declared, converted = '', literal, other = ''] of text.matchAll(CONSTANT)) {
      const value = literal ?? constants.get(other);
      if (value === undefined) continue;
      constants.set(name, value);
      values.get(idOf(declared ?? converted))?.add(value);
    }
    for (const [, name = '', body = ''] of text.matchAll(STRUCT))
      structs.set(
        idOf(name),
        [...body.matchAll(FIELD)].map(([, type = '', field = '']) => [field, idOf(type)]),
      );
  }
  const enumsOf = (id: string): [string, string[]][] =>
    (structs.get(id) ?? []).flatMap(([field, type]): [string, string[]][] => {
      if (field === '') return enumsOf(type);
      const found = [...(values.get(type) ?? [])].sort();
      return found.length === 0 ? [] : [[field, found]];
    });
  const rows = [...ids].sort().map((id) => [id, Object.fromEntries(enumsOf(id))] as const);
  return Object.fromEntries(rows.filter(([, fields]) => Object.keys(fields).length > 0));
}
