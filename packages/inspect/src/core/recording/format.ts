/** Defines the contents of a recording and its JSON encoding. */
import type { Member, Operation } from '../members.ts';
import type { Meta } from '../objects.ts';
import type { PlacementTable } from '../placement.ts';
import type { TraceData } from '../trace/data.ts';
import { type Delta, deltaOf, withDelta } from './delta.ts';

export const FORMAT_VERSION = 1;

export interface Recording {
  readonly lab: string;
  readonly driver: string;
  /** All times are milliseconds since the epoch. */
  readonly madeAtMs: number;
  /** The members as they were when the recording was made. */
  readonly members: readonly Member[];
  /** The Raft status of each running etcd member, by name. */
  readonly raft: Readonly<Record<string, unknown>>;
  readonly history: History;
  readonly faults: readonly RecordedFault[];
  readonly placements: readonly PlacementTable[];
  readonly traces: TraceData;
  readonly logs: readonly RecordedLog[];
  /** One sentence for each item that could not be read or was too large. */
  readonly missing: readonly string[];
}

export interface History {
  /** The objects are known at every revision from `first` to `last`. */
  readonly first: number;
  readonly last: number;
  readonly kinds: readonly RecordedKind[];
  /** All object versions in revision order. Versions up to revision `first` make up the initial state. */
  readonly versions: readonly Version[];
}

export interface RecordedKind {
  readonly group: string;
  readonly version: string;
  readonly resource: string;
  readonly kind: string;
  readonly isNamespaced: boolean;
  readonly columns: readonly object[];
}

export interface RecordedObject {
  readonly apiVersion?: string | undefined;
  readonly kind?: string | undefined;
  readonly metadata: Meta;
}

/** One write of one object. */
export interface Version {
  readonly revision: number;
  readonly timeMs: number;
  /** An index into the history's kinds. */
  readonly kind: number;
  /** `namespace/name`, or `name`. */
  readonly key: string;
  /**
   * The object without its resourceVersion, which equals `revision`. Undefined if the write deleted the
   * object.
   */
  readonly object?: RecordedObject | undefined;
  /** The object's row in the table of its kind. */
  readonly cells?: readonly Cell[] | undefined;
}

/**
 * A table cell. An age is stored as its start time (`since`) with the surrounding text, because the age
 * depends on the point in the recording that is being viewed.
 */
export type Cell = string | number | boolean | null | readonly [before: string, since: string, after: string];

export interface RecordedFault {
  readonly atMs: number;
  /** For a `reset`, `members` is empty, because a reset restores all members. */
  readonly operation: Operation | 'reset';
  readonly members: readonly string[];
}

export interface RecordedLog {
  /** The name of a member, or `namespace/pod/container`. */
  readonly name: string;
  /** In a container's log, each line starts with a timestamp. */
  readonly text: string;
}

type StoredVersion = readonly [revision: number, timeMs: number, kind: number, key: string, delta: Delta];

interface Stored extends Omit<Recording, 'history'> {
  readonly version: number;
  readonly history: Omit<History, 'versions'> & { readonly versions: readonly StoredVersion[] };
}

export function idOf({ kind, key }: Pick<Version, 'kind' | 'key'>): string {
  return `${kind} ${key}`;
}

export function encodeRecording(recording: Recording): string {
  const last = new Map<string, object>();
  const versions = recording.history.versions.map((version): StoredVersion => {
    const { revision, timeMs, kind, key, object, cells } = version;
    const delta = deltaOf(last.get(idOf(version)) ?? {}, { object, cells });
    last.set(idOf(version), { object, cells });
    return [revision, timeMs, kind, key, delta ?? {}];
  });
  const stored: Stored = {
    version: FORMAT_VERSION,
    ...recording,
    history: { ...recording.history, versions },
  };
  return JSON.stringify(stored);
}

export function decodeRecording(text: string): Recording {
  const { version, ...stored } = JSON.parse(text) as Stored;
  if (version !== FORMAT_VERSION)
    throw new Error(`the recording has format ${version}, and this kubelab reads format ${FORMAT_VERSION}`);
  const last = new Map<string, object>();
  const versions = stored.history.versions.map(([revision, timeMs, kind, key, delta]): Version => {
    const content = withDelta(last.get(idOf({ kind, key })) ?? {}, delta) as object;
    last.set(idOf({ kind, key }), content);
    return { revision, timeMs, kind, key, ...content };
  });
  return { ...stored, history: { ...stored.history, versions } };
}
