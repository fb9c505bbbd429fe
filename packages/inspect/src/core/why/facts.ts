import type { EndpointSlice, Event, Node, ObjectMeta, Pod } from '@kubelab/api';

/** What a question is about. */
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

/** Everything that an explanation is made from. `gather.ts` says which parts are read for which kind. */
export interface Facts<T = AnyObject> {
  readonly subject: Subject;
  readonly nowMs: number;
  /** For a pod that is gone, the last state that the API still has, if any. */
  readonly object: T | undefined;
  readonly isGone: boolean;
  /** The newest first. */
  readonly events: readonly Event[];
  readonly node?: Node | undefined;
  readonly slices?: readonly EndpointSlice[];
  /** The pods that the object selects, owns or is used by. */
  readonly pods?: readonly Pod[];
  /** The other object that this one waits for: a claim of a pod, a pod of a workload or Service, an object in a namespace. */
  readonly awaited?: Facts | undefined;
}

export interface Explanation {
  /** A word for scripts, such as `image` or `finalizer`. */
  readonly cause: string;
  /** One or two sentences. */
  readonly answer: string;
  /** What the cluster's components have written, in their words. */
  readonly evidence: readonly string[];
  /** If the answer leads through another object: its sentence about the object asked for, and that about the cause. */
  readonly sentences?: readonly [waits: string, cause: string];
  readonly next: string;
}

/** Leaves out the pieces of evidence that are missing. */
export function because(
  cause: string,
  answer: string,
  evidence: readonly (string | undefined)[],
  next: string,
): Explanation {
  return { cause, answer, evidence: evidence.filter((line) => line !== undefined), next };
}

/** The explanation of the object that is waited for, behind a sentence about the one that waits. Objects in between become evidence. */
export function through(sentence: string, inner: Explanation, ...evidence: string[]): Explanation {
  const [between, cause = inner.answer] = inner.sentences ?? [];
  const all = [...evidence, between, ...inner.evidence];
  return { ...because(inner.cause, `${sentence} ${cause}`, all, inner.next), sentences: [sentence, cause] };
}

/** The newest event with one of these reasons, and with such a message. */
export function findEvent({ events }: Facts, reasons: readonly string[], message = /^/): Event | undefined {
  return events.find((event) => reasons.includes(event.reason ?? '') && message.test(event.message ?? ''));
}

export function eventText(event: Event | undefined): string | undefined {
  return event && said(`event ${event.reason}`, event.message);
}

export function said(source: string, message: string | undefined): string {
  return message === undefined || message.trim() === '' ? source : `${source}: ${message.trim()}`;
}

/** `Pod web-1` */
export function title({ subject }: Facts): string {
  return `${subject.kind} ${subject.name}`;
}

/** A command for the subject's namespace, in backticks. A shell takes each word as it is. */
export function kubectl({ subject: { namespace } }: Facts, ...words: string[]): string {
  const all = [...(namespace === undefined ? [] : ['-n', namespace]), ...words];
  const quoted = all.map((word) =>
    /^[\w./=,:-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`,
  );
  return `\`kubectl ${quoted.join(' ')}\``;
}

/** `deployments.apps/web`, as kubectl takes it. */
export function address({ subject: { resource, group, name } }: Facts): string {
  return `${resource}${group === '' ? '' : `.${group}`}/${name}`;
}
