import { useState } from 'preact/hooks';
import { Button } from './button.tsx';

/**
 * Cuts a long list. Returns the items to show, and a button that says how many are left and shows more of
 * them.
 */
export function useShowMore<T>(items: readonly T[], step: number, noun: string) {
  const [count, setCount] = useState(step);
  const restCount = items.length - count;
  const button = restCount > 0 && (
    <Button class="show-more" onClick={() => setCount(2 * count)}>
      Show {restCount > count ? `${count} more of ${items.length}` : `all ${items.length}`} {noun}
    </Button>
  );
  return [items.slice(0, count), button] as const;
}
