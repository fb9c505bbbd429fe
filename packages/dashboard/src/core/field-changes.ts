import { differences, fieldOf, isFields, pathText } from '@kubelab/inspect/recording';

export interface FieldChange {
  readonly field: string;
  /** Undefined if the field is added. */
  readonly before: unknown;
  /** Undefined if the field is removed. */
  readonly after: unknown;
}

const BOOKKEEPING = /^metadata\.(resourceVersion|generation)$/;

/**
 * Returns the fields in which two versions of an object differ, apart from those that change with every
 * write.
 */
export function fieldChanges(before: unknown, after: unknown): FieldChange[] {
  return [...differences(before, after), ...reorderings(before, after, [])]
    .map(({ path, ...values }) => ({ field: pathText(path), ...values }))
    .filter(({ field }) => !BOOKKEEPING.test(field));
}

/** `differences` matches items by name, but the order of init containers or variables matters too. */
function reorderings(
  before: unknown,
  after: unknown,
  path: readonly string[],
): ReturnType<typeof differences> {
  if (isFields(before) && isFields(after))
    return Object.keys(before).flatMap((key) =>
      reorderings(before[key], fieldOf(after, key), [...path, key]),
    );
  if (!Array.isArray(before) || !Array.isArray(after)) return [];

  const namesOf = (list: readonly unknown[]) =>
    list.map((item) => fieldOf(item, 'name')).filter((name) => typeof name === 'string');
  const [old, next] = [namesOf(before), namesOf(after)];
  const kept = old.filter((name) => next.includes(name));
  const isMoved = kept.join() !== next.filter((name) => old.includes(name)).join();
  const itemOf = (list: readonly unknown[], name: string) =>
    list.find((item) => fieldOf(item, 'name') === name);
  return [
    ...(isMoved ? [{ path, before: old, after: next }] : []),
    ...kept.flatMap((name) => reorderings(itemOf(before, name), itemOf(after, name), [...path, `[${name}]`])),
  ];
}
