/** Lists of a job's indexes, such as `1,3-5,7`. */

type Interval = readonly [first: number, last: number];

/** Returns the number of indexes in a list, or an error message if the list is invalid. */
export function countIndexes(text: string, completions: number): number | string {
  if (text === '') return 0;
  let count = 0;
  let previous: number | undefined;
  for (const part of text.split(',')) {
    const interval = parseInterval(part, completions);
    if (typeof interval === 'string') return interval;
    const [first, last] = interval;
    if (previous !== undefined && previous >= first)
      return `non-increasing order, previous: ${previous}, current: ${first}`;
    count += last - first + 1;
    previous = last;
  }
  return count;
}

function parseInterval(part: string, completions: number): Interval | string {
  const ends = part.split('-');
  if (ends.length > 2) {
    const rule = "an index interval can have at most two parts separated by '-'";
    return `the fragment ${JSON.stringify(part)} violates the requirement that ${rule}`;
  }
  const numbers: number[] = [];
  for (const end of ends) {
    if (!/^\+?\d{1,18}$/.test(end))
      return `cannot convert string to integer for index: ${JSON.stringify(end)}`;
    if (Number(end) >= completions) return `too large index: ${JSON.stringify(end)}`;
    numbers.push(Number(end));
  }
  const [first = 0, last = first] = numbers;
  if (ends.length === 2 && first >= last) return `non-increasing order, previous: ${first}, current: ${last}`;
  return [first, last];
}

/**
 * Returns the first index that is in both lists. Invalid intervals are skipped, because they are reported
 * elsewhere.
 */
export function firstSharedIndex(one: string, other: string, completions: number): number | undefined {
  const intervals = (text: string) =>
    text === ''
      ? []
      : text
          .split(',')
          .map((part) => parseInterval(part, completions))
          .filter((interval) => typeof interval !== 'string');
  const [left, right] = [intervals(one), intervals(other)];
  let [i, j] = [0, 0];
  while (i < left.length && j < right.length) {
    const [a, b] = [left[i] ?? [0, 0], right[j] ?? [0, 0]];
    if (a[0] <= b[1] && b[0] <= a[1]) return Math.max(a[0], b[0]);
    if (a[0] <= b[0]) i++;
    else j++;
  }
  return undefined;
}
