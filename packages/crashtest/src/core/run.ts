/** What is recorded about one run of the workload, and the faults that a run can have. */
import type { KubeObject } from '@kubelab/api';
import { differences } from '@kubelab/inspect/differences';

/** One watch event, whoever caused it. */
export interface Change {
  /** `deployments.apps`, `secrets`. */
  readonly resource: string;
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED';
  /** After a deletion, the object's last state. */
  readonly object: KubeObject;
  readonly before: KubeObject | undefined;
  readonly atMs: number;
}

/** A request of the operator that caused a change. */
export interface Write {
  readonly change: Change;
  readonly subresource: string;
  /** Whether the request had a `resourceVersion` as its precondition. Only such a request can get a conflict. */
  readonly isGuarded: boolean;
}

/** How a request reads. A `cached-list` has `resourceVersion=0`, which permits a stale answer. */
export type Read = `${'get' | 'list' | 'cached-list' | 'watch'} ${string}`;

export interface Run {
  readonly changes: readonly Change[];
  readonly writes: readonly Write[];
  readonly initial: readonly KubeObject[];
  readonly final: readonly KubeObject[];
  readonly reads: ReadonlySet<Read>;
  /** When the workload started and ended. */
  readonly workloadMs: readonly [number, number];
  /** When the operator had an old view, if it had one. */
  readonly staleMs?: readonly [number, number] | undefined;
}

/** `delete` starts a deletion. If finalizers or a grace period delay it, `finalize` completes it. */
export type Action = 'create' | 'update' | 'delete' | 'finalize';

/** Identifies a change across runs. The order of changes varies between runs, so it is counted among its own kind only. */
export interface Moment {
  readonly action: Action;
  readonly resource: string;
  /** The object's id, such as `Secret db-tls`. */
  readonly object: string;
  /** For an update, the changed fields. */
  readonly fields: string;
  /** 1 for the first change that has the same other properties. */
  readonly nth: number;
}

export type Fault =
  | { readonly type: 'crash' | 'lost-response' | 'lag'; readonly at: Moment }
  /** `earlierWrites` counts the operator's writes to the same object, because the changed fields are not known before the write. */
  | {
      readonly type: 'conflict';
      readonly at: Moment;
      readonly subresource: string;
      readonly earlierWrites: number;
    }
  /** `until` is the change that overwrites the missed one. */
  | { readonly type: 'downtime' | 'relist'; readonly at: Moment; readonly until?: Moment | undefined }
  /** The operator restarts at `until`, or else after the workload, and sees the cluster as it was before `at`. */
  | { readonly type: 'old-view'; readonly at: Moment; readonly until?: Moment | undefined };

export const FAULT_TYPES = [
  'crash',
  'lost-response',
  'conflict',
  'lag',
  'downtime',
  'relist',
  'old-view',
] as const satisfies readonly Fault['type'][];

/** The number of the operator's writes, apart from those of its startup. */
export function writeCount({ writes, workloadMs: [startMs] }: Pick<Run, 'writes' | 'workloadMs'>): number {
  return writes.filter(({ change }) => change.atMs >= startMs).length;
}

export function revisionOf(object: KubeObject): number {
  return Number(object.metadata.resourceVersion);
}

export function actionOf({ type, object, before }: Change): Action {
  if (type === 'ADDED') return 'create';
  const wasTerminating = before?.metadata.deletionTimestamp !== undefined;
  if (type === 'DELETED') return wasTerminating ? 'finalize' : 'delete';
  return !wasTerminating && object.metadata.deletionTimestamp !== undefined ? 'delete' : 'update';
}

/** The changed fields, two levels deep: deeper levels often have generated keys. */
export function changedFields({ before, object }: Change): string[] {
  const paths = differences(before, object).flatMap(({ path, before: old, after }) => {
    const whole = old ?? after;
    const isNewParent = path.length === 1 && typeof whole === 'object' && !Array.isArray(whole);
    return isNewParent ? Object.keys(whole ?? {}).map((key) => [...path, key]) : [path];
  });
  const names = paths.map(([first, second]) =>
    second === undefined || second.startsWith('[') ? `${first}` : `${first}.${second}`,
  );
  return [...new Set(names)].filter((name) => !/^metadata\.(resourceVersion|generation)$/.test(name)).sort();
}

export function isOwned({ metadata }: KubeObject): boolean {
  return (metadata.ownerReferences ?? []).length > 0;
}

/** The same for all moments that only differ in `nth`. */
export function signatureOf({ action, object, fields }: Omit<Moment, 'nth'>): string {
  return `${action} ${object} ${fields}`;
}

export function keyOfMoment(moment: Moment): string {
  return `${signatureOf(moment)} ${moment.nth}`;
}
