/**
 * Compares the tables of two releases. The result is the work that is left after the generated files have
 * been replaced.
 */
import type { Deprecation } from './deprecations.ts';
import type { Tables } from './derive.ts';
import type { GateRow } from './feature-gates.ts';
import type { FieldRow } from './schema.ts';
import { kindName } from './swagger.ts';
import { isList } from './types.ts';

/** Returns a section for each type of change, or an empty string if nothing changed that needs work. */
export function describeChanges(old: Tables, next: Tables): string {
  const gates = (isWanted: (before: GateRow, after: GateRow) => boolean): string[] =>
    Object.entries(next.gates).flatMap(([name, after]) => {
      const before = old.gates[name];
      return before && isWanted(before, after) ? `${name}: ${gateText(before)} → ${gateText(after)}` : [];
    });
  const sections = {
    'New kinds': kindsOnlyIn(next, old),
    'Removed kinds': kindsOnlyIn(old, next),
    'New subresources': subresourcesOnlyIn(next, old),
    'Removed subresources': subresourcesOnlyIn(old, next),
    'Newly deprecated kinds': Object.entries(next.deprecations).flatMap(([kind, deprecation]) =>
      kind in old.deprecations ? [] : kind + deprecationText(deprecation),
    ),
    'New fields': fieldsOnlyIn(next, old),
    'Removed fields': fieldsOnlyIn(old, next),
    'New types, with their fields': typesOnlyIn(next, old),
    'Removed types, with their fields': typesOnlyIn(old, next),
    'Changed fields': changedFields(old, next),
    'New enum values': valuesOnlyIn(next, old),
    'Removed enum values': valuesOnlyIn(old, next),
    'Feature gates whose default changed': gates(([, was], [, is]) => was !== is),
    'New feature gates': gatesOnlyIn(next, old),
    'Removed feature gates': gatesOnlyIn(old, next),
    'Feature gates whose stage or lock changed': gates((a, b) => a[1] === b[1] && a.join() !== b.join()),
  };
  return Object.entries(sections)
    .map(([title, lines]) => [title, [...new Set(lines)]] as const)
    .filter(([, lines]) => lines.length > 0)
    .map(([title, lines]) => `${title} (${lines.length}):\n${lines.map((line) => `  ${line}\n`).join('')}`)
    .join('\n');
}

function kindsOnlyIn(one: Tables, other: Tables): string[] {
  return one.resources.flatMap((resource) => {
    const versions = other.resources
      .filter(({ group, kind }) => group === resource.group && kind === resource.kind)
      .map(({ version }) => version);
    if (versions.includes(resource.version)) return [];
    return (
      kindName(resource) + (versions.length === 0 ? '' : ` (1.${other.minor} has ${versions.join(', ')})`)
    );
  });
}

function subresourcesOnlyIn(one: Tables, other: Tables): string[] {
  return one.resources.flatMap((resource) => {
    const known = other.resources.find((each) => kindName(each) === kindName(resource))?.subresources;
    return resource.subresources
      .filter(({ name }) => known?.every((each) => each.name !== name))
      .map(({ name }) => `${kindName(resource)}: ${name}`);
  });
}

function deprecationText({ removedIn, replacement }: Deprecation): string {
  return (removedIn ? `, to be removed in ${removedIn}` : '') + (replacement ? `; use ${replacement}` : '');
}

/**
 * Converts `io.k8s.api.apps.v1.DeploymentSpec` to `apps.DeploymentSpec`, so that a change in several API
 * versions is listed once.
 */
function typeName(id: string): string {
  return id.replace(/^.*\.(\w+)\.v\d\w*(\.\w+)$/, '$1$2');
}

/**
 * Lists the fields that the other release's type lacks. If it lacks that API version, the type's other
 * versions are compared.
 */
function fieldsOnlyIn(one: Tables, other: Tables): string[] {
  const others = Map.groupBy(Object.values(other.schema), ({ id }) => typeName(id));
  const withDefault = (gate: string) => `${gate}: ${one.gates[gate]?.[1] === false ? 'off' : 'on'}`;
  return Object.values(one.schema).flatMap(({ id, fields, gates }) => {
    const versions = others.get(typeName(id));
    if (versions === undefined) return [];
    const same = versions.filter((row) => row.id === id);
    return Object.keys(fields)
      .filter((name) => !(same.length > 0 ? same : versions).some((row) => name in row.fields))
      .map((name) => {
        const needed = gates?.[name]?.map(withDefault).join(', ');
        return `${typeName(id)}.${name}${needed === undefined ? '' : ` (${needed})`}`;
      });
  });
}

/** Lists the types that the other release has in no API version, except list kinds such as `PodList`. */
function typesOnlyIn(one: Tables, other: Tables): string[] {
  const others = new Set(Object.values(other.schema).map(({ id }) => typeName(id)));
  return Object.values(one.schema)
    .filter((row) => !others.has(typeName(row.id)) && !isList(row.id, row))
    .map(({ id, fields }) => `${typeName(id)}: ${Object.keys(fields).join(' ') || '(none)'}`);
}

/**
 * Lists the fields of both releases whose type, merge rules, default or feature gates differ, or that only
 * one release requires.
 */
function changedFields(old: Tables, next: Tables): string[] {
  const factsOf = ({ schema }: Tables) => {
    // A short name can move to another API version, so references are compared by their full names.
    const typeOf = (row: FieldRow): string => {
      if (typeof row === 'string') return row.replace('*', '');
      const { type, ref, items, ...rules } = row;
      const name = ref === undefined ? type : typeName(schema[ref]?.id ?? ref);
      const settings = Object.entries(rules).map(([key, value]) => ` ${key}=${String(value)}`);
      return name + (items === undefined ? '' : ` of ${typeOf(items)}`) + settings.join('');
    };
    return Object.values(schema).flatMap(({ id, fields, required, defaults, gates }) =>
      Object.entries(fields).map(([name, row]) => ({
        key: `${id}.${name}`,
        label: `${typeName(id)}.${name}`,
        facts: [
          typeOf(row),
          required?.includes(name) ? 'required' : 'optional',
          defaults?.[name] === undefined ? 'no default' : `default ${JSON.stringify(defaults[name])}`,
          gates?.[name]?.join(' and ') ?? 'no feature gate',
        ],
      })),
    );
  };
  const before = new Map(factsOf(old).map(({ key, facts }) => [key, facts]));
  return factsOf(next).flatMap(({ key, label, facts }) =>
    (before.get(key) ?? []).flatMap((was, index) =>
      was === facts[index] ? [] : `${label}: ${was} → ${facts[index]}`,
    ),
  );
}

/** Lists the values that the other release lacks, for the fields that are enums in both. */
function valuesOnlyIn(one: Tables, other: Tables): string[] {
  return Object.entries(one.enums).flatMap(([id, fields]) =>
    Object.entries(fields).flatMap(([name, values]) => {
      const missing = values.filter((value) => other.enums[id]?.[name]?.includes(value) === false);
      return missing.length === 0
        ? []
        : `${typeName(id)}.${name}: ${missing.map((v) => `"${v}"`).join(', ')}`;
    }),
  );
}

function gatesOnlyIn(one: Tables, other: Tables): string[] {
  return Object.entries(one.gates).flatMap(([name, row]) =>
    name in other.gates ? [] : `${name}: ${gateText(row)}`,
  );
}

function gateText([stage, isDefault, isLocked]: GateRow): string {
  return `${stage.toLowerCase() || 'stable'}, ${isLocked ? 'locked ' : ''}${isDefault ? 'on' : 'off'}`;
}
