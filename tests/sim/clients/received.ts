import type { Init } from '@kubelab/rpc';
import { EventType, type KeyValue, textOf, type WatchResponse } from '@kubelab/rpc/etcd';
import type { ReportedChange } from '../checks/revisions.ts';

/** A change in a watch response; without a value it is a deletion. */
export interface SeenEvent extends ReportedChange {
  /** The previous key-value pair as text, or undefined if the response did not include it. */
  readonly previous: string | undefined;
}

/** One response of a watch, in the form that the checks need. */
export interface Received {
  readonly type: 'created' | 'compacted' | 'cancelled' | 'progress' | 'events';
  readonly revision: number;
  readonly events: readonly SeenEvent[];
  readonly compactRevision: number;
}

/** Copies a watch response immediately, as an encoder would, because the store continues to change. */
export function receivedFrom(response: Init<WatchResponse>): Received {
  const events = (response.events ?? []).map(({ type, kv, prevKv }): SeenEvent => {
    const isDeletion = type === EventType.DELETE;
    return {
      key: text(kv?.key),
      value: isDeletion ? undefined : text(kv?.value),
      revision: kv?.modRevision ?? 0,
      createRevision: kv?.createRevision ?? 0,
      version: kv?.version ?? 0,
      lease: Number(kv?.lease ?? 0),
      previous: prevKv ? textOfKv(prevKv) : undefined,
    };
  });
  const compactRevision = response.compactRevision ?? 0;
  return { type: typeOf(response), revision: response.header?.revision ?? 0, events, compactRevision };
}

/**
 * Returns the next revision that a watch expects after this response. The watch has received all earlier
 * revisions. Returns 0 for a watch that has not been created yet and has no explicit start revision.
 */
export function nextAfter(next: number, { type, revision, events, compactRevision }: Received): number {
  switch (type) {
    case 'created':
      return next === 0 ? revision + 1 : next;
    case 'compacted':
      return compactRevision;
    case 'cancelled':
      return next;
    case 'progress':
      return Math.max(next, revision + 1);
    case 'events':
      return Math.max(next, (events.at(-1)?.revision ?? 0) + 1);
  }
}

/** Describes a version of a key as text, so that all watch checks can compare it. */
export function describeVersion(version: Omit<SeenEvent, 'lease' | 'previous'>): string {
  const { key, value, revision, createRevision } = version;
  if (value === undefined) return `${key} deleted at ${revision}`;
  return `${key}=${value} m${revision} c${createRevision} v${version.version}`;
}

function typeOf(response: Init<WatchResponse>): Received['type'] {
  if (response.canceled === true) return (response.compactRevision ?? 0) > 0 ? 'compacted' : 'cancelled';
  if (response.created === true) return 'created';
  return (response.events ?? []).length === 0 ? 'progress' : 'events';
}

function textOfKv(kv: Init<KeyValue>): string {
  return `${text(kv.key)}=${text(kv.value)} m${kv.modRevision} c${kv.createRevision} v${kv.version}`;
}

export function text(bytes: Init<Uint8Array> | undefined): string {
  return textOf(Uint8Array.from((bytes as Uint8Array) ?? []));
}
