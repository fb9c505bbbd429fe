/** The interface for the rules of a kind. `all-rules.ts` lists the implementations. */
import type { DiscoveredResource } from '@kubelab/api/discovery';
import type { AnyObject, Explanation, Facts, Finding, Subject } from './facts.ts';
import type { Kind } from './kinds.ts';

/** Reads the cluster. Objects are looked up in the subject's namespace, and `cluster` reads outside it. */
export interface Lookup {
  readonly subject: Subject;
  /** True for the object that the user asked about. False for an object that is examined because another one waits for it. */
  readonly isAsked: boolean;
  /** The subject's events, the newest first. */
  readonly events: Facts['events'];
  readonly cluster: Lookup;
  in(namespace: string | undefined): Lookup;
  get<T>(kind: Kind, name: string): Promise<T | undefined>;
  list<T = AnyObject>(kind: Kind, query?: Record<string, string>): Promise<T[]>;
  /** Records a failure and resolves with undefined. The rules still run, but the result can no longer be "healthy". */
  optional<T>(reading: Promise<T>): Promise<T | undefined>;
  /** Rejects if the resources of the `required` API group cannot be discovered. */
  resources(required?: string): Promise<readonly DiscoveredResource[]>;
  /** The facts about another object. Undefined if no name is given, or if that object is already in the chain that led to this one. */
  about(kind: Kind, name: string | undefined): Promise<Facts | undefined>;
  /** The facts about the first of these objects that has a problem. */
  firstProblem(objects: readonly Subject[]): Promise<Facts | undefined>;
}

/** The input of a kind's `explain` function: the facts about an existing object, plus the related data `R` that `gather` has read. */
export type Known<T, R = unknown> = Facts<T> & { readonly object: T } & Partial<R>;

export interface Rules<T = AnyObject, R = unknown> {
  /** Without a controller manager, the status of such an object is out of date. */
  readonly needsController?: boolean;
  gather?(object: T, look: Lookup): Promise<Partial<R> & Pick<Facts, 'awaited' | 'node'>>;
  /** Pure. `awaited` is the problem of `facts.awaited`, if it has one. */
  explain(facts: Known<T, R>, awaited?: Explanation): Finding;
}

export function subjectOf({ group, version, resource, kind }: Kind, { metadata }: AnyObject): Subject {
  return { group, version, resource, kind, namespace: metadata.namespace, name: metadata.name };
}
