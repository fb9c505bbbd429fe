/**
 * Orders the steps of all API servers: which write is the last change of an object, and which writes have
 * caused a step.
 * Invariants
 *   TRACE-5  a step's cause is the one that it reports, or is inferred from its object or from the revision
 *            last sent to its writer; it is never inferred from timestamps
 *   TRACE-6  a cause is older than the write that names it, so no header can create a cycle
 */
import type { NewMeta } from '@kubelab/api';
import type { Reset, Step } from './data.ts';

export interface TraceSubject {
  readonly group: string;
  readonly resource: string;
  readonly kind: string;
  readonly namespace?: string | undefined;
  readonly name: string;
  /** The object's metadata, if it exists. */
  readonly metadata?: Pick<NewMeta, 'uid' | 'resourceVersion' | 'generation'> | undefined;
}

export interface Write extends Step {
  readonly revision: number;
}

/**
 * How the cause of a write was inferred when the client did not report one. With `object`, the cause is the
 * previous change to the same object. With `owner`, it is the last change to the object's owner. With
 * `watch`, it is the last custom resource event sent to the client.
 */
export type Inference = 'object' | 'owner' | 'watch';

type Sent = Step & { readonly sent: number };

/**
 * The placeholder verb for a write that was not recorded. Only its revision is known, from a later write or
 * from the current object.
 */
export const UNKNOWN = 'unknown';

export class Writes {
  /** Oldest first. */
  readonly all: readonly Write[];
  readonly #byRevision = new Map<number, Write>();
  /** The writes that are not merely consequences of an earlier write to the same object. */
  readonly #changes = new Set<Write>();
  readonly #inferred = new Map<Step, { readonly revision: number; readonly by: Inference }>();
  /**
   * The watch events sent to each user, oldest first. They are keyed by user, because the JavaScript client
   * uses different user agents for watches and writes.
   */
  readonly #sent: ReadonlyMap<string, readonly Sent[]>;
  readonly #resets: readonly Reset[];

  constructor(steps: readonly Step[], subject: TraceSubject, resets: readonly Reset[] = []) {
    this.#resets = resets;
    const known = steps.filter((step): step is Write => step.revision !== undefined);
    for (const write of known) this.#byRevision.set(write.revision, write);
    for (const write of known)
      this.#addUnknown(
        write,
        write.previous,
        write.uid,
        keepsGeneration(write) ? write.generation : undefined,
      );
    const { uid, resourceVersion, generation } = subject.metadata ?? {};
    this.#addUnknown(subject, Number(resourceVersion), uid, generation);
    this.all = [...this.#byRevision.values()].toSorted((a, b) => a.revision - b.revision);
    const sent = steps.filter((step): step is Sent => step.sent !== undefined);
    this.#sent = Map.groupBy(
      sent.toSorted((a, b) => a.sent - b.sent),
      ({ user }) => user,
    );
    this.#infer();
  }

  at(revision: number): Write | undefined {
    return this.#byRevision.get(revision);
  }

  /** Returns the lab reset that made this write, if any. */
  resetOf({ verb, revision }: Write): Reset | undefined {
    if (verb !== UNKNOWN) return undefined;
    return this.#resets.findLast(({ revisions: [after, last] }) => revision > after && revision <= last);
  }

  /**
   * Returns the revisions that caused a step, newest first. A controller can also be triggered by its own
   * writes; those revisions are moved to the end of the list.
   */
  causesOf(step: Step): number[] {
    if (step.change === 'progress') return [];
    const inferred = this.#inferred.get(step);
    if (inferred !== undefined) return [inferred.revision];
    const named = (step.note?.causes ?? []).map(({ revision }) => revision);
    const isOwn = (revision: number) => {
      const cause = this.at(revision);
      return Number(cause?.user === step.user && cause.note?.by === step.note?.by);
    };
    const older = named.filter((revision) => revision < (step.revision ?? Infinity)); // TRACE-6
    return older.toSorted((a, b) => isOwn(a) - isOwn(b) || b - a);
  }

  /**
   * Returns the time at which the step's component received a revision. For clients that do not report this,
   * returns the time at which the server sent the revision.
   */
  seenMs(step: Step, revision: number): number | undefined {
    if (step.note !== undefined) return step.note.causes.find((cause) => cause.revision === revision)?.seenMs;
    return this.#sent.get(step.user)?.find(({ sent }) => sent === revision)?.atMs;
  }

  inferenceOf(step: Step): Inference | undefined {
    return this.#inferred.get(step)?.by;
  }

  /**
   * Returns the object's latest write up to `untilRevision`. Status updates are ignored, and so are writes
   * that were caused by an earlier write to the same object.
   */
  lastChange({ group, resource, namespace, name }: TraceSubject, untilRevision: number): Write | undefined {
    return this.all.findLast(
      (write) =>
        write.name === name &&
        write.namespace === namespace &&
        write.resource === resource &&
        write.group === group &&
        write.revision <= untilRevision &&
        this.#changes.has(write) &&
        !this.#followsItself(write),
    );
  }

  #followsItself(write: Write): boolean {
    const newestCause = (step: Step) => this.at(this.causesOf(step)[0] ?? 0);
    for (let cause = newestCause(write); cause !== undefined; cause = newestCause(cause))
      if (cause.uid === write.uid) return true;
    return false;
  }

  #addUnknown(
    { group, resource, kind, namespace, name }: TraceSubject,
    revision = 0,
    uid?: string,
    generation?: number,
  ): void {
    if (!(revision > 0) || this.#byRevision.has(revision)) return;
    const object = { group, resource, kind, namespace, name, uid, generation };
    this.#byRevision.set(revision, { ...object, verb: UNKNOWN, revision, user: '', server: '', atMs: 0 });
  }

  /**
   * TRACE-5: infers the cause of a write only if the write has no trace header. Inferred links are marked in
   * the output.
   */
  #infer(): void {
    // A client counts as an object's controller if it reacts to the object or creates one of the object's
    // dependents. Merely updating a dependent does not count.
    const controllers = new Set<string>();
    const watchers = new Set(
      [...this.#sent.values()].flat().map((step) => `${writerOf(step)} ${this.at(step.sent)?.uid}`),
    );
    const creators = new Map<string | undefined, string>();
    for (const write of this.all) {
      const pair = `${writerOf(write)} ${write.uid}`;
      if (write.verb === 'create') creators.set(write.uid, writerOf(write));
      // Also count a client as a controller if it changes the metadata of an object that it watches but did
      // not create. Operators such as kopf may write only annotations.
      if (write.change === 'metadata' && watchers.has(pair) && creators.get(write.uid) !== writerOf(write))
        controllers.add(pair);
      if (write.verb === 'create' && write.owner !== undefined)
        controllers.add(`${writerOf(write)} ${write.owner}`);
      else if (isReaction(write)) controllers.add(pair);
    }
    const controls = (write: Write, { uid }: Write) => controllers.has(`${writerOf(write)} ${uid}`);
    const lastChanges = new Map<string | undefined, Write>();
    const reacts = (write: Write) => {
      if (write.change !== 'metadata' || write.note !== undefined) return isReaction(write);
      // Apply extra checks before treating a metadata change as a controller's reaction, because users also
      // edit labels and annotations. A user who once removed a finalizer would otherwise be mistaken for a
      // controller.
      const last = lastChanges.get(write.uid);
      return (
        controls(write, write) &&
        write.agent?.startsWith('kubectl') !== true &&
        last !== undefined &&
        writerOf(last) !== writerOf(write)
      );
    };
    const causeOf = (write: Write): readonly [Write | undefined, Inference] => {
      if (reacts(write)) return [lastChanges.get(write.uid), 'object'];
      const owner = write.owner === undefined ? undefined : lastChanges.get(write.owner);
      if (owner !== undefined && (controls(write, owner) || (isEnd(write) && isEnd(owner))))
        return [owner, 'owner'];
      const sent = this.at(
        this.#sent.get(write.user)?.findLast((step) => step.sent < write.revision)?.sent ?? 0,
      );
      // Only treat the watch event as the cause if the write is to a different resource than the event. A
      // write to the same resource may come from a test, which often runs in the same process as the operator
      // and edits the objects that the operator watches.
      return [
        sent !== undefined && sent.resource !== write.resource && controls(write, sent) ? sent : undefined,
        'watch',
      ];
    };
    for (const write of this.all) {
      const [cause, by] = write.note === undefined && write.verb !== UNKNOWN ? causeOf(write) : [];
      if (cause !== undefined && by !== undefined)
        this.#inferred.set(write, { revision: cause.revision, by });
      const isChange =
        write.verb === UNKNOWN
          ? this.resetOf(write) !== undefined || mayBeChange(write, lastChanges.get(write.uid))
          : !reacts(write);
      if (!isChange) continue;
      lastChanges.set(write.uid, write);
      this.#changes.add(write);
    }
  }
}

function writerOf({ user, agent }: Step): string {
  return `${user} ${agent}`;
}

/**
 * Reports whether the write looks like a controller's reaction to an object, such as a status update, a
 * binding or a change to finalizers.
 */
function isReaction(step: Step): boolean {
  return step.change === 'status' || step.change === 'progress' || keepsGeneration(step);
}

function keepsGeneration({ subresource, change }: Step): boolean {
  return (
    subresource === 'status' ||
    subresource === 'binding' ||
    subresource === 'finalize' ||
    change === 'finalizers'
  );
}

function isEnd({ verb, change }: Step): boolean {
  return verb === 'delete' || change === 'mark';
}

/**
 * Reports whether a write whose verb is unknown may have changed more than the object's status. A write that
 * leaves the generation unchanged is assumed to be a status update.
 */
function mayBeChange({ generation }: Write, known: Write | undefined): boolean {
  if (known === undefined) return true;
  return generation === undefined ? known.generation === undefined : generation !== known.generation;
}
