import { useEffect, useRef, useState } from 'preact/hooks';

export interface AnimatedItem<T> {
  readonly item: T;
  readonly isGone: boolean;
  /** True if the item was added after the first rendering, so that its arrival is animated. */
  readonly isNew: boolean;
}

const LINGER_MS = 260;

/** The items, plus those removed a moment ago, so that their removal can be animated. */
export function useExitAnimation<T>(
  items: readonly T[],
  keyOf: (item: T) => string,
): readonly AnimatedItem<T>[] {
  const last = useRef<readonly T[]>(items);
  const first = useRef(new Set(items.map(keyOf)));
  const [gone, setGone] = useState<readonly T[]>([]);
  useEffect(() => {
    const here = new Set(items.map(keyOf));
    const left = last.current.filter((item) => !here.has(keyOf(item)));
    last.current = items;
    if (left.length === 0) return undefined;
    setGone((before) => [...before.filter((item) => !here.has(keyOf(item))), ...left]);
    const timer = setTimeout(
      () => setGone((before) => before.filter((item) => !left.includes(item))),
      LINGER_MS,
    );
    return () => clearTimeout(timer);
  }, [items]);
  const here = new Set(items.map(keyOf));
  const removed = gone.filter((item) => !here.has(keyOf(item)));
  return [
    ...items.map((item) => ({ item, isGone: false, isNew: !first.current.has(keyOf(item)) })),
    ...removed.map((item) => ({ item, isGone: true, isNew: false })),
  ];
}
