import enums from './generated/enums.json' with { type: 'json' };
import { definitionNames, definitionOf } from './schema/index.ts';

/** Returns the field names and enum values of the built-in kinds. */
export function apiWords(): string[] {
  const fields = definitionNames().flatMap((name) => [...definitionOf(name).fields.keys()]);
  const values = Object.values<Record<string, string[]>>(enums).flatMap((byField) =>
    Object.values(byField).flat(),
  );
  return [...new Set([...fields, ...values])];
}
