import { type Cause, TRACE_LIMITS, type TraceNote, type Work } from '@kubelab/api/trace';

type Fields = Readonly<Record<string, unknown>>;

/**
 * The latest accepted time, in the year 2255. A later time, converted to microseconds, would not fit exactly
 * in a JavaScript number.
 */
const TIME_MS_MAX = 9e12;

/**
 * Reads a trace note, the content of a `Kubelab-Trace` header. Keeps only known fields and truncates them to
 * their limits. Returns undefined for an invalid note. TRACE-2: a note can never make a request fail.
 */
export function noteOf(value: unknown): TraceNote | undefined {
  const { by, causes, work, node, service } = fieldsOf(value);
  if (!Array.isArray(causes)) return undefined;
  const { namespace, name } = fieldsOf(service);
  return {
    by: textOf(by) ?? '',
    causes: causes.slice(-TRACE_LIMITS.causes).flatMap(causeOf),
    work: Array.isArray(work) ? work.slice(-TRACE_LIMITS.work).flatMap(workOf) : undefined,
    node: textOf(node),
    service:
      service === undefined ? undefined : { namespace: textOf(namespace) ?? '', name: textOf(name) ?? '' },
  };
}

function causeOf(value: unknown): Cause[] {
  const { revision, seenMs } = fieldsOf(value);
  if (typeof revision !== 'number' || !Number.isSafeInteger(revision) || revision <= 0) return [];
  return [{ revision, seenMs: isTime(seenMs) ? seenMs : undefined }];
}

function workOf(value: unknown): Work[] {
  const { what, detail, startMs, endMs, error } = fieldsOf(value);
  if (!isTime(startMs) || !isTime(endMs) || endMs < startMs) return [];
  return [{ what: textOf(what) ?? '', detail: textOf(detail), startMs, endMs, error: textOf(error) }];
}

function fieldsOf(value: unknown): Fields {
  return typeof value === 'object' && value !== null ? (value as Fields) : {};
}

function isTime(value: unknown): value is number {
  return typeof value === 'number' && value > 0 && value < TIME_MS_MAX;
}

export function textOf(value: unknown): string | undefined {
  return typeof value === 'string' && value !== '' ? value.slice(0, TRACE_LIMITS.textCharacters) : undefined;
}
