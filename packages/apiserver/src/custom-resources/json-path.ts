/**
 * The subset of kubectl's JSONPath that printer columns need: `.spec.ports[*].port`,
 * `.status.conditions[?(@.type=="Ready")].status`.
 */

type Find = (values: readonly unknown[]) => unknown[];

const PART = new RegExp(
  [
    String.raw`\.\.([\w$-]+)`,
    String.raw`\.([^.[\]()]+)`,
    String.raw`\['([^']*)'\]|\["([^"]*)"\]`,
    String.raw`\[(\*|-?\d+|)\]`,
    String.raw`\[(-?\d*):(-?\d*)\]`,
    String.raw`\[\?\(\s*@((?:\.[\w-]+)*)\s*(?:(==|!=|<=|>=|<|>)\s*("[^"]*"|'[^']*'|[^\s)]+))?\s*\)\]`,
  ].join('|'),
  'y',
);

/**
 * Compiles a JSONPath into a function that returns all matching values. Returns undefined if the path is
 * invalid or unsupported.
 */
export function parseJsonPath(text: string): ((object: unknown) => unknown[]) | undefined {
  const path = text
    .replace(/^\{(.*)\}$/s, '$1')
    .replace(/^\$/, '')
    .replaceAll('\\.', '\u0000');
  const steps: Find[] = [];
  let at = 0;
  while (at < path.length) {
    PART.lastIndex = at;
    const match = PART.exec(path);
    if (match === null) return undefined;
    steps.push(stepOf(match));
    at = PART.lastIndex;
  }
  return (object) => steps.reduce<readonly unknown[]>((values, step) => step(values), [object]).slice();
}

function stepOf(match: RegExpExecArray): Find {
  const [, deep, name, quoted, doubled, index, from, to, field, operator, wanted] = match;
  if (deep !== undefined) return (values) => values.flatMap((value) => [...everywhere(value, deep)]);
  const key = name ?? quoted ?? doubled;
  if (key === '*' || index === '*') return (values) => values.flatMap(childrenOf);
  if (key !== undefined)
    return (values) => values.flatMap((value) => memberOf(value, key.replaceAll('\u0000', '.')));
  // Empty brackets select the first item.
  if (index !== undefined)
    return (values) =>
      values.flatMap((value) => (Array.isArray(value) ? [value.at(Number(index))] : []).filter(isThere));
  if (field !== undefined) {
    const parts = field.split('.').slice(1);
    return (values) =>
      values.flatMap((value) => childrenOf(value).filter((item) => holds(item, parts, operator, wanted)));
  }
  const end = to === undefined || to === '' ? undefined : Number(to);
  return (values) =>
    values.flatMap((value) =>
      Array.isArray(value) ? (value.slice(Number(from ?? 0), end) as unknown[]) : [],
    );
}

const isThere = (value: unknown): boolean => value !== undefined;

function memberOf(value: unknown, key: string): unknown[] {
  if (typeof value !== 'object' || value === null || Array.isArray(value) || !Object.hasOwn(value, key))
    return [];
  return [(value as Record<string, unknown>)[key]];
}

function childrenOf(value: unknown): unknown[] {
  return typeof value === 'object' && value !== null ? Object.values(value) : [];
}

function* everywhere(value: unknown, key: string): Generator {
  yield* memberOf(value, key);
  for (const child of childrenOf(value)) yield* everywhere(child, key);
}

function holds(item: unknown, parts: readonly string[], operator: string | undefined, wanted = ''): boolean {
  const [found] = parts.reduce<unknown[]>(
    (values, part) => values.flatMap((value) => memberOf(value, part)),
    [item],
  );
  if (operator === undefined) return found !== undefined;
  const text = wanted.replace(/^(["'])(.*)\1$/s, '$2');
  const isNumber = typeof found === 'number' && text !== '' && !Number.isNaN(Number(text));
  const [a, b] = isNumber ? [found, Number(text)] : [found === undefined ? undefined : textOf(found), text];
  if (a === undefined) return false;
  switch (operator) {
    case '==':
      return a === b;
    case '!=':
      return a !== b;
    case '<':
      return a < b;
    case '<=':
      return a <= b;
    case '>':
      return a > b;
    default:
      return a >= b;
  }
}

/** Formats a matched value. Values that are compared or displayed are always strings, numbers or booleans. */
export const textOf = (value: unknown): string => String(value);
