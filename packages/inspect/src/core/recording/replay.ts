/**
 * Reads a recording at any of its revisions.
 * Invariants
 *   REC-2  for each revision, a recording contains exactly the objects that the API listed at that revision
 */
import { IMAGE_PULLS_ANNOTATION } from '@kubelab/api/image-pulls';
import type { Member, Operation } from '../members.ts';
import type { Step } from '../trace/data.ts';
import { actorOf } from '../trace/words.ts';
import { differences, managerOf } from './differences.ts';
import { type History, idOf, type RecordedObject, type Recording, type Version } from './format.ts';

/** A version in which the object exists, as opposed to one that records its deletion. */
export type Present = Version & { readonly object: RecordedObject };

const EFFECTS: Readonly<Record<Operation | 'reset', Partial<Member>>> = {
  kill: { state: 'down' },
  stop: { state: 'down' },
  pause: { state: 'paused' },
  start: { state: 'running' },
  resume: { state: 'running' },
  cut: { isCut: true },
  reconnect: { isCut: false },
  reset: { state: 'running', isCut: false },
};

const HEARTBEAT_FIELDS = new Set([
  'renewTime',
  'leaseDurationSeconds',
  'lastHeartbeatTime',
  IMAGE_PULLS_ANNOTATION,
]);

export class Replay {
  readonly recording: Recording;
  readonly history: History;
  /** The object versions that were written after the recording's first revision. */
  readonly writes: readonly Version[];
  readonly startMs: number;
  readonly endMs: number;
  readonly #byObject: ReadonlyMap<string, readonly Version[]>;
  /** Maps each kind to its objects, sorted by key. Each object is represented by the list of its versions. */
  readonly #byKind: ReadonlyMap<number | undefined, readonly (readonly Version[])[]>;
  readonly #objects = new WeakMap<Version, RecordedObject>();
  readonly #steps: ReadonlyMap<number | undefined, Step>;
  readonly #writers = new WeakMap<Version, string | undefined>();

  constructor(recording: Recording) {
    const { history, faults, madeAtMs } = recording;
    this.recording = recording;
    this.history = history;
    this.writes = history.versions.filter(({ revision }) => revision > history.first);
    this.#steps = new Map(recording.traces.steps.map((step) => [step.revision, step]));
    this.#byObject = Map.groupBy(history.versions, idOf);
    const sorted = [...this.#byObject].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, versions]) => versions);
    this.#byKind = Map.groupBy(sorted, (versions) => versions[0]?.kind);
    this.startMs =
      (lastUpTo(history.versions, 'revision', history.first) ?? this.writes[0])?.timeMs ?? madeAtMs;
    this.endMs = Math.max(history.versions.at(-1)?.timeMs ?? madeAtMs, faults.at(-1)?.atMs ?? 0);
  }

  /** Returns the index of a kind, or -1 if the recording contains no objects of that kind. */
  kindOf(group: string, resource: string): number {
    return this.history.kinds.findIndex((kind) => kind.group === group && kind.resource === resource);
  }

  list(kind: number, revision: number): Present[] {
    return (this.#byKind.get(kind) ?? [])
      .map((versions) => lastUpTo(versions, 'revision', revision))
      .filter((version): version is Present => version?.object !== undefined);
  }

  /**
   * Returns the object as the API would return it. The result is cached, so that views can detect unchanged
   * objects by identity.
   */
  objectOf(version: Present): RecordedObject {
    const { object, revision } = version;
    const whole = this.#objects.get(version) ?? {
      ...object,
      metadata: { ...object.metadata, resourceVersion: String(revision) },
    };
    this.#objects.set(version, whole);
    return whole;
  }

  /** Returns the previous version of the same object. */
  before(version: Version): Version | undefined {
    return lastUpTo(this.#byObject.get(idOf(version)) ?? [], 'revision', version.revision - 1);
  }

  /**
   * Reports whether a write is only a heartbeat, that is, a Lease renewal or a periodic update of a
   * node's conditions or image pulls. Most writes are heartbeats.
   */
  isHeartbeat(write: Version): boolean {
    const kind = this.history.kinds[write.kind]?.kind;
    if (kind !== 'Lease' && kind !== 'Node') return false;
    const changed = differences(this.before(write)?.object, write.object);
    return changed.every(({ path }) => HEARTBEAT_FIELDS.has(path.at(-1) ?? ''));
  }

  writerOf(write: Version): string | undefined {
    const step = this.#steps.get(write.revision);
    if (step !== undefined) return actorOf(step);
    if (!this.#writers.has(write))
      this.#writers.set(write, managerOf(this.before(write)?.object, write.object, write.timeMs));
    return this.#writers.get(write);
  }

  timeOf(revision: number): number {
    return lastUpTo(this.writes, 'revision', revision)?.timeMs ?? this.startMs;
  }

  revisionAt(timeMs: number): number {
    return lastUpTo(this.writes, 'timeMs', timeMs)?.revision ?? this.history.first;
  }

  /**
   * Returns the members' state at `timeMs`, derived from the recorded faults. Their etcd roles are only known
   * at the end of the recording.
   */
  membersAt(timeMs: number): Member[] {
    return this.recording.members.map(({ name, kind, state, isCut }) => {
      const own = this.recording.faults.filter(
        ({ members, operation }) => members.includes(name) || operation === 'reset',
      );
      const member: Member = { name, kind, state: 'running', isCut: false };
      // If all of a member's faults happened before the recording started, ignore them and use the member's
      // final state. Such faults may have been carried over from an earlier lab in a backup or a Compose
      // folder.
      if (own.length > 0 && own.every(({ atMs }) => atMs < this.startMs)) return { ...member, state, isCut };
      for (const { atMs, operation } of own) if (atMs <= timeMs) Object.assign(member, EFFECTS[operation]);
      return member;
    });
  }
}

/**
 * Returns the last version whose `field` is at most `most`. Binary search works because revisions and times
 * never decrease.
 */
function lastUpTo(
  versions: readonly Version[],
  field: 'revision' | 'timeMs',
  most: number,
): Version | undefined {
  let [low, high] = [0, versions.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((versions[middle]?.[field] ?? 0) <= most) low = middle + 1;
    else high = middle;
  }
  return versions[low - 1];
}
