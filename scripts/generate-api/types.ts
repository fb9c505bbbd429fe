import type { Resource } from './resources.ts';
import type { DefinitionRow, FieldObject, FieldRow } from './schema.ts';

const TS_TYPES: Readonly<Record<string, string>> = {
  any: 'Record<string, unknown>',
  json: 'unknown',
  boolean: 'boolean',
  bytes: 'string',
  double: 'number',
  int32: 'number',
  int64: 'number',
  'int-or-string': 'IntOrString',
  'micro-time': 'MicroTime',
  quantity: 'Quantity',
  string: 'string',
  time: 'Time',
};

/** Fields that the server sets on every stored object, so that their types need not be optional. */
const ALWAYS_SET: Readonly<Record<string, readonly string[]>> = {
  Condition: ['message'],
  ContainerResourceMetricStatus: ['container', 'current', 'name'],
  ControllerRevision: ['revision'],
  ExternalMetricStatus: ['current', 'metric'],
  MetricStatus: ['type'],
  ObjectMeta: ['name', 'uid', 'resourceVersion', 'creationTimestamp'],
  ObjectMetricStatus: ['current', 'describedObject', 'metric'],
  PodsMetricStatus: ['current', 'metric'],
  ResourceMetricStatus: ['current', 'name'],
};

const TIME_ALIASES = `/** RFC 3339 in whole seconds, UTC. */
export type Time = string;
/** RFC 3339 with six decimals, UTC. */
export type MicroTime = string;
/** \`500m\`, \`1Gi\`: see parseQuantity. */
export type Quantity = string;
export type IntOrString = number | string;
`;

/**
 * Generates `generated/types.ts`, with one interface per definition. Only type imports use it, so its size
 * has no runtime cost.
 */
export function typesSource(
  table: Readonly<Record<string, DefinitionRow>>,
  kinds: ReadonlySet<string>,
): string {
  const interfaces = Object.entries(table)
    .filter(([name, row]) => !isList(name, row))
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, row]) => interfaceSource(name, row, kinds));
  const imports = `import type { NewMeta, NewObject } from '../meta.ts';\n`;
  return `${imports}\n${TIME_ALIASES}\n${interfaces.join('\n')}`;
}

/**
 * Generates `generated/kinds.ts`: a type and a constant of the same name for each served kind, and re-exports
 * of the other types.
 */
export function kindsSource(
  table: Readonly<Record<string, DefinitionRow>>,
  resources: readonly Resource[],
): string {
  const kinds = new Set(resources.map((r) => r.schema));
  const others = Object.entries(table)
    .filter(([name, row]) => !kinds.has(name) && !isList(name, row))
    .map(([name]) => name);
  const types = [...others, 'IntOrString', 'MicroTime', 'Quantity', 'Time'].sort();
  const constants = [...resources]
    .sort((a, b) => (a.schema < b.schema ? -1 : 1))
    .map(({ schema, group, version, plural, kind, namespaced }) => {
      const args = [group, version, plural, kind].map((a) => `'${a}'`).join(', ');
      return `export type ${schema} = t.${schema};\nexport const ${schema}: ResourceType<t.${schema}> = resourceType(${args}, ${namespaced});\n`;
    });
  return (
    `import { type ResourceType, resourceType } from '../meta.ts';\nimport type * as t from './types.ts';\n\n` +
    `export type {\n${types.map((name) => `  ${name},\n`).join('')}} from './types.ts';\n\n${constants.join('\n')}`
  );
}

/**
 * Reports whether a definition is a list kind such as `PodList`, which is written `KubeList<Pod>` in
 * TypeScript.
 */
export function isList(name: string, row: DefinitionRow): boolean {
  return row.gvk !== undefined && name.endsWith('List') && 'items' in row.fields;
}

function interfaceSource(name: string, row: DefinitionRow, kinds: ReadonlySet<string>): string {
  const isKind = kinds.has(name);
  const hasMeta = 'metadata' in row.fields;
  const required = new Set([...(row.required ?? []), ...(ALWAYS_SET[name] ?? [])]);
  // Upstream marks these two as optional in some conditions, but always writes them.
  if (name.endsWith('Condition'))
    for (const field of ['type', 'status']) if (field in (row.zeros ?? {})) required.add(field);
  if (hasMeta && 'spec' in row.fields) required.add('spec');
  if (isKind) required.add('metadata').delete('status');
  const lines = Object.entries(row.fields).map(([field, value]) => {
    const type = fieldType(value, isKind);
    const key = /^[A-Za-z_$][\w$]*$/.test(field) ? field : `'${field}'`;
    return required.has(field) ? `  ${key}: ${type};` : `  ${key}?: ${type} | undefined;`;
  });
  return `export interface ${name} {\n${lines.join('\n')}\n}\n`;
}

function fieldType(field: FieldRow, isKind: boolean): string {
  const row: FieldObject = typeof field === 'string' ? { type: field.replace('*', '') } : field;
  if (row.type === 'array') return `${arrayItem(row.items ?? 'any')}[]`;
  if (row.type === 'map') return `Record<string, ${fieldType(row.items ?? 'any', false)}>`;
  if (row.type !== 'object') return TS_TYPES[row.type] ?? 'unknown';
  // Templates use `NewMeta`, because their metadata describes an object that does not exist yet.
  if (row.ref === 'ObjectMeta' && !isKind) return 'NewMeta';
  return row.ref ?? 'Record<string, unknown>';
}

function arrayItem(items: FieldRow): string {
  const type = fieldType(items, false);
  if (type === 'PersistentVolumeClaim') return 'NewObject<PersistentVolumeClaim>';
  return type.includes('|') ? `(${type})` : type;
}
