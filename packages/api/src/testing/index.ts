/** Generates random objects that match the schema, like those that a client could send. */
import { definitionOf, type Field } from '../schema/index.ts';

const DEPTH_MAX = 7;
const TEXTS = [
  '',
  'a',
  'Always',
  'x/y',
  '-',
  '10.0.0.1',
  '5',
  'constructor',
  '2026-01-31T09:00:00Z',
  'aGk=',
  '50%',
];

/** Returns a seeded random number generator, so that a test generates the same objects on every run. */
export function randomFrom(seed: number): (below: number) => number {
  let state = seed >>> 0;
  return (below) => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    return Math.floor((state / 2 ** 32) * below);
  };
}

/** Generates a random object for the named definition, with most fields omitted. */
export function anyObject(
  name: string,
  random: (below: number) => number,
  depth: number,
): Record<string, unknown> {
  const object: Record<string, unknown> = {};
  for (const [field, type] of definitionOf(name).fields) {
    // Fields near the root are set more often, because most validation rules apply to them.
    if (random(10) < 8 - depth) object[field] = anyValue(type, random, depth + 1);
  }
  return object;
}

export function anyValue(field: Field, random: (below: number) => number, depth: number): unknown {
  const text = TEXTS[random(TEXTS.length)] ?? '';
  const { ref, items } = field;
  switch (field.type) {
    case 'object':
      return ref === undefined || depth > DEPTH_MAX ? {} : anyObject(ref, random, depth);
    case 'array':
      return items === undefined
        ? []
        : Array.from({ length: random(3) }, () => anyValue(items, random, depth));
    case 'map':
      return items === undefined ? {} : { [text]: anyValue(items, random, depth) };
    case 'boolean':
      return random(2) === 0;
    case 'int32':
    case 'int64':
    case 'double':
      return [-1, 0, 1, 80, 70_000][random(5)];
    case 'quantity':
      return ['1', '500m', '-1', '1Gi'][random(4)];
    case 'time':
    case 'micro-time':
      return '2026-01-31T09:00:00Z';
    case 'bytes':
      return 'aGk=';
    case 'int-or-string':
      return random(2) === 0 ? 3 : text;
    default:
      return text;
  }
}
