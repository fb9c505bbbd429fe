/** What is recorded about one run of the workload. */
import type { KubeObject } from '@kubelab/api';
import { differences } from '@kubelab/inspect/differences';

/** A watch event for a change made by any client. */
export interface Change {
  /** The resource name with its API group, such as `deployments.apps` or `secrets`. */
  readonly resource: string;
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED';
  /** The object after the change. For a deletion, this is its last known state. */
  readonly object: KubeObject;
  readonly before: KubeObject | undefined;
  readonly atMs: number;
}

/** An operator request that caused a change. */
export interface Write {
  readonly change: Change;
  readonly subresource: string;
  /**
   * Whether the request had a `resourceVersion` as its precondition. Only such a request can get a conflict.
   */
  readonly isGuarded: boolean;
  /** Whether another write had just failed or lost its response. */
  readonly followsError: boolean;
}

/**
 * A get, list or write request from the operator, whether or not it changed anything. Requests for leader
 * election and Events are excluded.
 */
export interface Request {
  /** `get`, `list`, or the HTTP method of a write. */
  readonly verb: string;
  readonly resource: string;
  readonly namespace: string | undefined;
  readonly name: string | undefined;
  readonly subresource: string;
  readonly atMs: number;
  /** The status code of a write, and the server's message if the write failed. */
  readonly code?: number;
  readonly error?: string | undefined;
  change?: Change | undefined;
}

/** The operator's creation or update of a Normal Event. */
export interface EventWrite {
  /** The Event's own name, which stays the same while its `count` grows. */
  readonly name: string;
  /** The UID of the object that the Event is about. */
  readonly uid: string;
  readonly reason: string;
  readonly count: number;
  readonly atMs: number;
}

/**
 * A read request as "<type> <resource>", such as `watch pods`. A `cached-list` is a list with
 * `resourceVersion=0`, which allows a stale response.
 */
export type Read = `${'get' | 'list' | 'cached-list' | 'watch'} ${string}`;

export interface Run {
  readonly changes: readonly Change[];
  readonly writes: readonly Write[];
  readonly requests?: readonly Request[];
  readonly events?: readonly EventWrite[];
  /** When the fault began. */
  readonly faultMs?: number;
  readonly initial: readonly KubeObject[];
  readonly final: readonly KubeObject[];
  readonly reads: ReadonlySet<Read>;
  /** The kind of each observed resource. */
  readonly kinds: ReadonlyMap<string, string>;
  /** When the workload started and ended. */
  readonly workloadMs: readonly [number, number];
  /** When the recording of the run ended. */
  readonly endMs?: number;
  /** The period during which the operator saw stale data, if any. */
  readonly staleMs?: readonly [number, number] | undefined;
}

/**
 * Where the time of a run went, in milliseconds. `workload` does not include the time in which a fault was
 * active.
 */
export type TimeSplit = Record<'reset' | 'operatorStart' | 'workload' | 'fault' | 'settling', number>;

export const noTime = (): TimeSplit => ({ reset: 0, operatorStart: 0, workload: 0, fault: 0, settling: 0 });

/** `delete` starts a deletion. If finalizers or a grace period delay it, `finalize` completes it. */
export type Action = 'create' | 'update' | 'delete' | 'finalize';

/**
 * Identifies a change across runs. The overall order of changes varies between runs, so a change is
 * identified by its properties and by its position among identical changes.
 */
export interface Moment {
  readonly action: Action;
  readonly resource: string;
  /** The object's id, such as `Secret db-tls`. */
  readonly object: string;
  /** For an update, the changed fields. */
  readonly fields: string;
  /** The position of this change among the changes with the same action, object and fields, starting at 1. */
  readonly nth: number;
}

/** A change, and optionally a later change that overwrites it. */
export interface Span {
  readonly at: Moment;
  readonly until?: Moment | undefined;
}

/** Returns the number of operator writes since the workload started. */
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

/**
 * Returns the paths of the changed fields, truncated to two levels because deeper levels often have generated
 * keys.
 */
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

/** Like `keyOfMoment`, but leaves out `nth`, so that all occurrences of the same change have the same key. */
export function signatureOf({ action, object, fields }: Omit<Moment, 'nth'>): string {
  return `${action} ${object} ${fields}`;
}

export function keyOfMoment(moment: Moment): string {
  return `${signatureOf(moment)} ${moment.nth}`;
}

/**
 * Reports whether any webhook causes requests to be rejected while its server is down, as with the default
 * `failurePolicy: Fail`.
 */
export function hasBlockingWebhook(objects: readonly KubeObject[]): boolean {
  return objects.some((object) => {
    const { webhooks = [], spec } = object as {
      webhooks?: { failurePolicy?: string }[];
      spec?: { conversion?: { strategy?: string } };
    };
    if (object.kind === 'CustomResourceDefinition') return spec?.conversion?.strategy === 'Webhook';
    return (
      object.kind?.endsWith('WebhookConfiguration') === true &&
      webhooks.some(({ failurePolicy }) => failurePolicy !== 'Ignore')
    );
  });
}
