/**
 * Copies these fields in this order. Undefined fields are left out, so that spreading the result overwrites
 * nothing with undefined.
 */
export function definedFields<T, Field extends keyof T>(source: T, fields: readonly Field[]): Pick<T, Field> {
  const defined = fields.filter((field) => source[field] !== undefined);
  return Object.fromEntries(defined.map((field) => [field, source[field]])) as Pick<T, Field>;
}
