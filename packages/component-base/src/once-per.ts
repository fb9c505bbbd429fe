/** Memoizes `compute` for each object, for as long as the object lives. */
export function oncePer<Key extends object, Value>(compute: (key: Key) => Value): (key: Key) => Value {
  const known = new WeakMap<Key, Value>();
  return (key) => {
    return known.getOrInsertComputed(key, () => compute(key));
  };
}
