/** A normalized view of a run, which can be compared with other runs. */
import type { KubeObject } from '@kubelab/api';
import { type Fields, fieldsOf, type Ignores } from './fields.ts';
import { Names, type Naming } from './names.ts';
import { type Change, isOwned, type Moment, revisionOf, type Run, type Write } from './run.ts';

export interface Step {
  readonly moment: Moment;
  readonly change: Change;
  /** Absent if the workload or a built-in controller made the change. */
  readonly write: Write | undefined;
}

/**
 * Built-in controllers derive objects of these kinds from other objects, without setting an owner reference.
 */
const DERIVED_KINDS = /^(Endpoints|PersistentVolume(Claim)?|Node|IPAddress)$/;
/** Built-in controllers add these to every namespace. */
const NAMESPACE_DEFAULTS = new Set(['ServiceAccount default', 'ConfigMap kube-root-ca.crt']);
const WORD = /[a-z0-9][a-z0-9-]*/g;

export function isDerived(object: KubeObject): boolean {
  const { kind = '', metadata } = object;
  return isOwned(object) || DERIVED_KINDS.test(kind) || NAMESPACE_DEFAULTS.has(`${kind} ${metadata.name}`);
}

/**
 * Reports whether the change looks like a workload step, rather than a status update or a write by a built-in
 * controller.
 */
export function isWorkloadStep({ moment, change, write }: Step): boolean {
  return (
    write === undefined && !isDerived(change.object) && !isStatusOnly(moment) && moment.action !== 'finalize'
  );
}

export function isStatusOnly({ action, fields }: Moment): boolean {
  return (
    action === 'update' && fields.split(', ').every((field) => field === '' || field.startsWith('status'))
  );
}

export class Outcome {
  readonly run: Run;
  /** The run's changes, in revision order. */
  readonly steps: readonly Step[];
  /** The objects that exist at the end of the run, by id. */
  readonly objects: ReadonlyMap<string, readonly KubeObject[]>;
  readonly #names: Names;
  readonly #ignores: Ignores;
  readonly #stepsById: ReadonlyMap<string, readonly Step[]>;
  readonly #uids = new Map<string, string>();
  /** The revision at which each object's deletion began. */
  readonly #deletions = new Map<string, number>();
  readonly #gone = new Set<string>();
  readonly #fields = new Map<string, Fields>();

  constructor(run: Run, naming: Naming, ignores: Ignores) {
    this.run = run;
    this.#ignores = ignores;
    const names = (this.#names = new Names(naming));
    const writes = new Map(run.writes.map((write) => [write.change, write]));
    this.steps = run.changes
      .toSorted((a, b) => revisionOf(a.object) - revisionOf(b.object))
      .filter(({ object }) => !ignores(object.kind ?? '', ''))
      .map((change) => ({ change, moment: names.momentOf(change), write: writes.get(change) }));
    this.#stepsById = Map.groupBy(this.steps, ({ moment }) => moment.object);
    this.objects = Map.groupBy(run.final, (object) => names.idOf(object));
    for (const { moment, change } of this.steps) {
      const { uid } = change.object.metadata;
      if (moment.action === 'delete') this.#deletions.set(uid, revisionOf(change.object));
      if (change.type !== 'DELETED') continue;
      this.#gone.add(uid);
      this.#uids.set(uid, `<UID of a deleted ${change.object.kind}>`);
    }
    for (const object of run.final) this.#uids.set(object.metadata.uid, `<UID of ${names.idOf(object)}>`);
  }

  /** Returns the last workload step, or the last change of any kind if there is no workload step. */
  get lastStep(): Moment | undefined {
    return (this.steps.findLast(isWorkloadStep) ?? this.steps.at(-1))?.moment;
  }

  stepsOf(id: string): readonly Step[] {
    return this.#stepsById.get(id) ?? [];
  }

  count(id: string): number {
    return this.objects.get(id)?.length ?? 0;
  }

  fields(id: string): Fields {
    const fields = this.#fields.get(id) ?? this.#fieldsOf(this.objects.get(id) ?? []);
    this.#fields.set(id, fields);
    return fields;
  }

  /** Returns the fields that the step's object had after that step. */
  fieldsAfter({ change }: Step): Fields {
    return this.#fieldsOf([change.object]);
  }

  /** Counts the operator's Normal Events about the objects with this id, by reason. */
  eventCounts(id: string): Map<string, number> {
    const uids = new Set(this.stepsOf(id).map(({ change }) => change.object.metadata.uid));
    const own = (this.run.events ?? []).filter(({ uid }) => uids.has(uid));
    const counts = new Map<string, number>();
    for (const { reason, count } of new Map(own.map((event) => [event.name, event])).values())
      counts.set(reason, (counts.get(reason) ?? 0) + count);
    return counts;
  }

  /** Counts the operator's rejected writes to the objects with this id, and to the objects that they own. */
  failedWriteCount(id: string): number {
    const uids = new Set(this.stepsOf(id).map(({ change }) => change.object.metadata.uid));
    const targets = new Set(
      this.run.changes.flatMap(({ resource, object: { metadata } }) =>
        [metadata, ...(metadata.ownerReferences ?? [])].some(({ uid }) => uids.has(uid))
          ? [`${resource} ${metadata.name}`]
          : [],
      ),
    );
    const failed = (this.run.requests ?? []).filter(({ code = 0 }) => code >= 400);
    return failed.filter(({ resource, name }) => targets.has(`${resource} ${name}`)).length;
  }

  /**
   * Counts how often an object with this id was created, deleted or evicted. It does not count short-lived
   * objects that even a correct operator would create.
   */
  times(id: string, action: 'create' | 'delete' | 'evict'): number {
    const steps = this.stepsOf(id);
    const unavoidable = new Set(
      steps.flatMap(({ change }) => (this.#isUnavoidable(change) ? [change.object.metadata.uid] : [])),
    );
    const own = steps.filter(({ moment, write }) =>
      action === 'evict' ? write?.subresource === 'eviction' : moment.action === action,
    );
    return new Set(own.map(({ change }) => change.object.metadata.uid)).difference(unavoidable).size;
  }

  #fieldsOf(objects: readonly KubeObject[]): Fields {
    const rename = (text: string) =>
      text.replace(WORD, (word) => {
        const kind = this.#names.generated.get(word);
        return kind === undefined ? (this.#uids.get(word) ?? word) : `<name of a ${kind}>`;
      });
    return fieldsOf(objects, this.#ignores, rename);
  }

  /**
   * Reports whether the change creates a short-lived object that even a correct operator would create. This
   * happens after an owner is deleted: the operator keeps recreating the owner's dependents until it sees the
   * deletion, and the garbage collector removes them again.
   */
  #isUnavoidable({ type, object, atMs }: Change): boolean {
    if (type !== 'ADDED' || !this.#gone.has(object.metadata.uid)) return false;
    const [fromMs, untilMs] = this.run.staleMs ?? [0, 0];
    const owners = object.metadata.ownerReferences ?? [];
    return (
      (fromMs < atMs && atMs <= untilMs) ||
      owners.some(({ uid }) => (this.#deletions.get(uid) ?? Infinity) < revisionOf(object))
    );
  }
}
