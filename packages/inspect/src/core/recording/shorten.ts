/** Drops the oldest parts of a recording that is too large. */
import { type History, idOf, type RecordedLog } from './format.ts';

/**
 * Drops the oldest writes, so that the fraction `share` of them remains. The state of all objects at each
 * remaining revision is unchanged.
 */
export function newestHistory(history: History, share: number): History {
  const { versions } = history;
  const writes = versions.filter(({ revision }) => revision > history.first);
  const first = writes[writes.length - 1 - Math.floor(writes.length * share)]?.revision ?? history.first;
  const earlier = versions.filter(({ revision }) => revision <= first);
  const present = new Map(earlier.map((version) => [idOf(version), version]));
  const kept = earlier.filter(
    (version) => version.object !== undefined && present.get(idOf(version)) === version,
  );
  return { ...history, first, versions: [...kept, ...versions.slice(earlier.length)] };
}

/** Removes the start of the longest logs until about this fraction of the text is left. */
export function newestLogs(logs: readonly RecordedLog[], share: number): RecordedLog[] {
  const lengths = logs.map(({ text }) => text.length).sort((a, b) => a - b);
  let room = lengths.reduce((sum, length) => sum + length, 0) * share;
  let lengthMax = 0;
  for (const [index, length] of lengths.entries()) {
    lengthMax = Math.min(length, Math.floor(room / (lengths.length - index)));
    room -= lengthMax;
  }
  return logs.map(({ name, text }) => ({ name, text: lastLines(text, lengthMax) }));
}

/** Returns as many whole lines from the end of the text as fit in `lengthMax` characters. */
export function lastLines(text: string, lengthMax: number): string {
  if (text.length <= lengthMax) return text;
  const end = text.indexOf('\n', text.length - lengthMax - 1);
  return end < 0 ? '' : text.slice(end + 1);
}
