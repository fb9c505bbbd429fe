import type { Event, Node, ObjectMeta } from '@kubelab/api';
import { shellQuote } from '@kubelab/component-base/shell-quote';
import type { Condition } from '../objects.ts';
import { someOf } from '../plain-text.ts';
import { type Cause, CAUSES } from './causes.ts';
import type { Steps } from './changes.ts';

/** The object to explain. */
export interface Subject {
  /** Empty for the core group. */
  readonly group: string;
  readonly version: string;
  readonly resource: string;
  readonly kind: string;
  readonly namespace: string | undefined;
  readonly name: string;
}

export interface AnyObject {
  readonly metadata: ObjectMeta;
}

/** The input for an explanation. The rules of each kind add the related objects that they need. */
export interface Facts<T = AnyObject> {
  readonly subject: Subject;
  readonly nowMs: number;
  /**
   * The object to explain. For a deleted pod, this is its last known state, provided that the API can still
   * return it.
   */
  readonly object: T | undefined;
  readonly isGone: boolean;
  /** The newest first. */
  readonly events: readonly Event[];
  /** The pod's node, if the object is a pod. */
  readonly node?: Node | undefined;
  /**
   * The object that this one is waiting for. For example, a pod waits for a claim, a workload or Service for
   * a pod, and a namespace for an object in it.
   */
  readonly awaited?: Facts | undefined;
  /** What could not be read, with the reason. */
  readonly unread?: readonly string[];
  /** The summaries of the related objects whose health is unknown. */
  readonly doubts?: readonly string[];
  /** A read that the rules depend on has failed, so they must not be applied. */
  readonly isIncomplete?: boolean;
  /** Set if the object depends on a controller manager and none is running. */
  readonly noController?: Explanation | undefined;
  /**
   * Set if kubelab created the object or its workload. `isUnchanged` is false if the user may have edited
   * that.
   */
  readonly origin?: { readonly name: string; readonly isUnchanged: boolean } | undefined;
  /** For an object that does not exist: a quota that may have rejected it. */
  readonly quota?: Explanation | undefined;
}

export interface Explanation extends Steps {
  readonly cause: Cause;
  /** One or two sentences. */
  readonly answer: string;
  /** Messages quoted from the cluster's components. */
  readonly evidence: readonly string[];
  /** Set if the cause lies further on. `waits` is the sentence that says what the subject is waiting for. */
  readonly link?: { readonly waits: string; readonly inner: Explanation } | undefined;
  /**
   * The object that this explains. It is not set for the part of an explanation that has no object of its
   * own.
   */
  readonly source?: Facts | undefined;
  /**
   * Alternative advice that is shown if `next` says to wait but the object has not changed for a long time.
   * May be empty.
   */
  readonly whenOverdue?: string | undefined;
  /**
   * Overrides the cause's severity: the state may resolve on its own (`pending`), may or may not be a fault
   * (`warning`), or is probably harmless (`note`).
   */
  readonly weight?: 'pending' | 'warning' | 'note' | undefined;
  /** True if a scan lists this pending state even if the workload also has a problem, such as a dead node. */
  readonly isIndependent?: true;
  /** Set for a Service if some of its other ports work. */
  readonly isPartial?: boolean;
  /**
   * The object to repair, if it is not the subject. A scan merges the explanations that name the same one.
   */
  readonly culprit?: Subject | undefined;
  /** The container whose log may say more. */
  readonly container?: string | undefined;
}

/**
 * The next step that is suggested to the user. To advise waiting, build the value with `wait`, `waitOr` or
 * `waitThen`.
 */
export type Advice = string | Pick<Explanation, 'next' | 'changes' | 'whenOverdue'>;

/** The result when the rules find no problem. */
export interface Clear {
  /** `unknown` if the rules cannot tell whether the object works. */
  readonly outcome: 'healthy' | 'unknown';
  readonly summary: string;
  /** A readable list of what was examined. */
  readonly examined: string;
  /** What may be of interest although it is not a problem, such as an earlier restart. */
  readonly notes?: readonly Explanation[];
  /** True if the summary says that a CNI plugin may have policies of its own. */
  readonly hasEnforcer?: boolean;
}

export type Finding = Explanation | Clear;

export function isProblem(finding: Finding | undefined): finding is Explanation {
  return finding !== undefined && 'cause' in finding && CAUSES[finding.cause].severity !== 'none';
}

/** Whether this may be a fault, so that the outcome cannot be `healthy`. */
export function isWarning({ cause, weight }: Explanation): boolean {
  return (weight ?? CAUSES[cause].severity) === 'warning';
}

export function healthy(summary: string, examined: string): Clear {
  return { outcome: 'healthy', summary, examined };
}

export function unknown(summary: string, examined: string): Clear {
  return { outcome: 'unknown', summary, examined };
}

export function wait(remark = ''): Advice {
  return { next: `Wait. ${remark}`.trim(), whenOverdue: remark };
}

export function waitOr(step: string): Advice {
  return { next: `Wait, or ${step}`, whenOverdue: step };
}

export function waitThen(step: string, condition = 'nothing changes'): Advice {
  return { next: `Wait. If ${condition}, ${step}`, whenOverdue: step };
}

export const CHECK_CONTROLLER = waitThen('check with `kubelab status` that a controller manager is running.');
export const CHECK_FINALIZER_OWNER =
  'Start the controller that owns this finalizer, or read its log if it is already running.';

/** Builds an explanation, omitting evidence that is undefined. */
export function because(
  cause: Cause,
  answer: string,
  evidence: readonly (string | undefined)[],
  next: Advice,
): Explanation {
  const advice = typeof next === 'string' ? { next } : next;
  return { cause, answer, evidence: evidence.filter((line) => line !== undefined), ...advice };
}

/**
 * Builds the explanation for an object that is waiting for another object, which `inner` explains. The answer
 * is `sentence`, followed by the root cause from `inner`. If the root cause is further down a chain of
 * objects, the intermediate ones are listed as evidence.
 */
export function through(
  sentence: string,
  inner: Explanation,
  ...evidence: (string | undefined)[]
): Explanation {
  const all = [...evidence, inner.link?.waits, ...inner.evidence];
  const root = chainOf(inner).at(-1) ?? inner;
  return {
    ...because(inner.cause, `${sentence} ${root.answer}`, all, { next: inner.next, changes: inner.changes }),
    link: { waits: sentence, inner },
    culprit: inner.culprit,
  };
}

/** Returns an explanation and its inner causes, the root cause last. */
export function chainOf(found: Explanation): Explanation[] {
  return found.link === undefined ? [found] : [found, ...chainOf(found.link.inner)];
}

/** Returns the newest event that has one of these reasons and a matching message. */
export function findEvent({ events }: Facts, reasons: readonly string[], message = /^/): Event | undefined {
  return events.find((event) => reasons.includes(event.reason ?? '') && message.test(event.message ?? ''));
}

export function eventText(event: Event | undefined): string | undefined {
  return event && said(`event ${event.reason}`, event.message);
}

/**
 * Returns the Warning events since the object was last edited. Earlier events may be about a mistake that has
 * been fixed.
 */
export function currentWarnings({ events, object }: Pick<Facts, 'events' | 'object'>): Event[] {
  const { generation, resourceVersion } = object?.metadata ?? {};
  const editedMs = lastEditMs(object);
  const isCurrent = (event: Event) =>
    generation === 1 ||
    event.involvedObject.resourceVersion === resourceVersion ||
    !(timeOf(event) <= editedMs);
  return events.filter((event) => event.type === 'Warning' && isCurrent(event));
}

export function timeOf({ series, lastTimestamp, eventTime, metadata }: Event): number {
  return Date.parse(
    series?.lastObservedTime ?? lastTimestamp ?? eventTime ?? metadata.creationTimestamp ?? '',
  );
}

export function conditionText(condition: Condition | undefined): string | undefined {
  if (condition === undefined) return undefined;
  const { type, status, reason, message } = condition;
  return said(`condition ${type}=${status}${reason ? ` (${reason})` : ''}`, message);
}

/** Joins up to five names, as in `a, b, c, d, e and 3 more`. */
export function some(names: readonly string[]): string {
  return someOf(names, 5);
}

export function nameOf({ metadata }: AnyObject): string {
  return metadata.name;
}

export function newestFirst(a: AnyObject, b: AnyObject): number {
  return Date.parse(b.metadata.creationTimestamp ?? '') - Date.parse(a.metadata.creationTimestamp ?? '');
}

export function said(source: string, message: string | undefined): string {
  return message === undefined || message.trim() === '' ? source : `${source}: ${message.trim()}`;
}

/** Returns the kind and name of the object being explained, such as `Pod web-1`. */
export function title({ subject }: Facts): string {
  return `${subject.kind} ${subject.name}`;
}

/** Returns a shell-quoted kubectl command for the subject's namespace, in backticks. */
export function kubectl({ subject }: Facts, ...words: string[]): string {
  return kubectlIn(subject.namespace, ...words);
}

/** Returns a shell-quoted kubectl command, in backticks. Pass no namespace for a cluster-scoped object. */
export function kubectlIn(namespace: string | undefined, ...words: string[]): string {
  return `\`${shellWords('kubectl', ...(namespace === undefined ? [] : ['-n', namespace]), ...words)}\``;
}

export function shellWords(...all: string[]): string {
  return all.map(shellQuote).join(' ');
}

/** Returns the subject's name in kubectl's syntax, such as `deployments.apps/web`. */
export function address({ subject: { resource, group, name } }: Facts): string {
  return `${resource}${group === '' ? '' : `.${group}`}/${name}`;
}

/** The command that applies a merge patch to the subject. */
export function patch(facts: Facts, change: object): string {
  return patchIn(facts.subject.namespace, address(facts), change);
}

export function patchIn(namespace: string | undefined, target: string, change: object): string {
  return kubectlIn(namespace, 'patch', target, '--type=merge', '-p', JSON.stringify(change));
}

/** Returns the time of the last write to any field other than the status, or 0 if that is unknown. */
export function lastEditMs(object: Facts['object']): number {
  const edits = (object?.metadata.managedFields ?? []).filter(({ subresource }) => subresource !== 'status');
  return Math.max(0, ...edits.map(({ time }) => Date.parse(time ?? '') || 0));
}
