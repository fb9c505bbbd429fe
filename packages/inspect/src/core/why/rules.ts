/** The interface for the rules of a kind. `all-rules.ts` lists the implementations. */
import type { Pod } from '@kubelab/api';
import type { DiscoveredResource } from '@kubelab/api/discovery';
import type { ListeningSocket } from '../path/sockets.ts';
import type { AnyObject, Explanation, Facts, Finding, Subject } from './facts.ts';
import type { Kind } from './kinds.ts';

/**
 * Gives read access to the cluster. Lookups are in the subject's namespace by default. Use `cluster` for
 * objects outside that namespace.
 */
export interface Lookup {
  readonly subject: Subject;
  readonly nowMs: number;
  /**
   * True for the object that the user asked about. False for an object that is examined because another one
   * waits for it.
   */
  readonly isAsked: boolean;
  /** The subject's events, the newest first. */
  readonly events: Facts['events'];
  readonly cluster: Lookup;
  in(namespace: string | undefined): Lookup;
  get<T>(kind: Kind, name: string): Promise<T | undefined>;
  list<T = AnyObject>(kind: Kind, query?: Record<string, string>): Promise<T[]>;
  /** Lists objects of which only the metadata is needed. */
  metadata(kind: Kind): Promise<AnyObject[]>;
  /** Returns the name of an existing object of which `name` may be a misspelling. */
  similar(kind: Kind, name: string | undefined): Promise<string | undefined>;
  /** False if only objects can be read, as in a recording. `text` and `sockets` then return undefined. */
  readonly isLive: boolean;
  /** Reads an API path as text. `what` names it in an error, and `node` is the node whose kubelet answers. */
  text(what: string, path: string, node?: string): Promise<string | undefined>;
  /**
   * Counts the log of the ready container that `key` identifies. Returns false if the question has read too
   * many.
   */
  mayReadLog(key: string): boolean;
  /** Returns undefined if the pod's sockets are not known. A failed read is recorded, as with `optional`. */
  sockets(pod: Pod): Promise<readonly ListeningSocket[] | undefined>;
  /**
   * Awaits a read that is allowed to fail. If it fails, the failure is recorded and the promise resolves with
   * undefined. The rules still run, but they can no longer report the object as healthy.
   */
  optional<T>(reading: Promise<T>): Promise<T | undefined>;
  /** Rejects if the resources of the `required` API group cannot be discovered. */
  resources(required?: string): Promise<readonly DiscoveredResource[]>;
  /**
   * Gathers the facts about another object. Returns undefined if no name is given, or if that object is
   * already in the current dependency chain.
   */
  about(kind: Kind, name: string | undefined): Promise<Facts | undefined>;
  /** Returns the facts about the first object in `objects` that has a problem. */
  firstProblem(objects: readonly Subject[]): Promise<Facts | undefined>;
}

/**
 * The input of a kind's `explain` function: the facts about an existing object, plus the related data `R`
 * that `gather` has read.
 */
export type Known<T, R = unknown> = Facts<T> & { readonly object: T } & Partial<R>;

export interface Rules<T = AnyObject, R = unknown> {
  /** True if the status of this kind becomes stale when no controller manager is running. */
  readonly needsController?: boolean;
  gather?(object: T, look: Lookup): Promise<Partial<R> & Pick<Facts, 'awaited' | 'node'>>;
  /**
   * Explains the object's state, without side effects. If the object is waiting for another object
   * (`facts.awaited`) that has a problem, the `awaited` parameter explains that problem. Otherwise, `notes`
   * has that object's notes.
   */
  explain(facts: Known<T, R>, awaited?: Explanation, notes?: readonly Explanation[]): Finding;
}

/** A Service that an Ingress, a route, an APIService or a webhook sends requests to. */
export interface Backend {
  readonly namespace?: string | undefined;
  readonly name?: string | undefined;
  readonly port?: number | string | undefined;
}

export function subjectOf({ group, version, resource, kind }: Kind, { metadata }: AnyObject): Subject {
  return { group, version, resource, kind, namespace: metadata.namespace, name: metadata.name };
}
