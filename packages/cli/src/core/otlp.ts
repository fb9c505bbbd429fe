/** Encodes a trace as OTLP/HTTP JSON, which Jaeger, Tempo and the OpenTelemetry Collector accept. */
import { hash } from 'node:crypto';
import { UsageError } from '@kubelab/component-base';
import type { Span, Trace } from '@kubelab/inspect/trace';

/** Values of OTLP's SpanKind and StatusCode enums. */
const KIND_INTERNAL = 1;
const STATUS_ERROR = 2;

/**
 * Derives the trace ID from the object's UID and revision, so that sending a trace again does not create a
 * duplicate.
 */
export function traceIdOf({ revision, spans }: Trace): string {
  return hexOf(`${spans[0]?.step?.uid} ${revision}`, 16);
}

export function otlpOf(trace: Trace, lab: string): object {
  const traceId = traceIdOf(trace);
  const spanIdOf = (id: string) => hexOf(`${traceId} ${id}`, 8);
  const encode = ({ id, parent, type, text, file, startMs, endMs, error, inferred, step }: Span) => ({
    traceId,
    spanId: spanIdOf(id),
    parentSpanId: parent === undefined ? undefined : spanIdOf(parent),
    name: text,
    kind: KIND_INTERNAL,
    startTimeUnixNano: nanosOf(startMs),
    endTimeUnixNano: nanosOf(endMs),
    attributes: attributesOf({
      'code.file.path': file,
      'k8s.namespace.name': step?.namespace,
      'user.name': step?.user || undefined,
      'kubelab.step': type,
      'kubelab.revision': step?.revision,
      'kubelab.raft.index': step?.raft?.[0],
      'kubelab.attached_by': inferred,
      'kubelab.missing': parent === undefined ? trace.notes.join(' ') || undefined : undefined,
    }),
    status: error === undefined ? undefined : { code: STATUS_ERROR, message: error },
  });
  return {
    resourceSpans: [...Map.groupBy(trace.spans, ({ actor }) => actor)].map(([actor, spans]) => ({
      resource: { attributes: attributesOf({ 'service.name': actor, 'k8s.cluster.name': lab }) },
      scopeSpans: [{ scope: { name: 'kubelab' }, spans: spans.map(encode) }],
    })),
  };
}

/** Parses the receiver's URL. If it has no path, OTLP's default path for traces is used. */
export function otlpUrl(text: string): URL {
  const url = URL.parse(text);
  if (url === null || !/^https?:$/.test(url.protocol))
    throw new UsageError(
      `invalid argument "${text.replace(/^(\w+:\/\/)?.*@/s, '$1***@')}" for --otlp`,
      'use a URL such as http://localhost:4318',
    );
  if (url.pathname === '/') url.pathname = '/v1/traces';
  return url;
}

function attributesOf(values: Readonly<Record<string, string | number | undefined>>): object[] {
  return Object.entries(values).flatMap(([key, value]) =>
    value === undefined
      ? []
      : { key, value: typeof value === 'number' ? { intValue: String(value) } : { stringValue: value } },
  );
}

function nanosOf(ms: number): string {
  return `${Math.round(ms * 1000)}000`;
}

function hexOf(text: string, bytes: number): string {
  return hash('sha256', text).slice(0, 2 * bytes);
}
