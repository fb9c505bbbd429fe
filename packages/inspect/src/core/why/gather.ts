/**
 * Collects the facts about an object with the caller's read function. The rules for its kind decide which
 * related objects are read.
 */
import type { Event, Pod } from '@kubelab/api';
import { discoverResources } from '@kubelab/api/discovery';
import { errorMessage } from '@kubelab/component-base/errors';
import { nearest } from '@kubelab/component-base/flags';
import { readSockets } from '../path/sockets.ts';
import { rulesFor } from './all-rules.ts';
import { whyDown } from './components.ts';
import { find } from './explain.ts';
import { type AnyObject, type Facts, isProblem, nameOf, type Subject, timeOf } from './facts.ts';
import { EVENTS, isKind, type Kind, ONLY_METADATA, pathOf, PODS, type Read, type ReadText } from './kinds.ts';
import { originOf } from './own-objects.ts';
import { quotaFor } from './quota.ts';
import type { Lookup } from './rules.ts';

/** The maximum number of objects that one `why` query examines. */
const OBJECTS_MAX = 200;

/**
 * Gathers the facts about `subject`. Rejects only if the object itself cannot be read. Other failures are
 * listed in `unread`. Without `readText`, it reads only objects, and no logs, sockets or metrics.
 */
export async function gather(
  read: Read,
  subject: Subject,
  nowMs: number,
  readText?: ReadText,
): Promise<Facts> {
  const question = new Question(remembering(read), nowMs, readText && remembering(readText));
  return {
    ...(await question.about(subject, [])),
    unread: [...question.unread],
    doubts: [...question.doubts],
  };
}

/** Returns a reader that reads each path only once, even if several objects need it. */
export function remembering<R extends (path: string, accept?: string) => Promise<unknown>>(read: R): R {
  const answers = new Map<string, Promise<unknown>>();
  return ((path, accept) => {
    const key = `${path} ${accept}`;
    const answer = answers.get(key) ?? read(path, accept);
    answers.set(key, answer);
    return answer;
  }) as R;
}

/** The number of ready containers whose logs are read. The logs of failing containers are always read. */
export const READY_LOGS_MAX = 100;

/** Performs the API reads for one `why` query. */
export class Question {
  readonly unread = new Set<string>();
  readonly doubts = new Set<string>();
  /** The ready containers whose logs the rules have asked for, each with its position. */
  readonly readyLogs = new Map<string, number>();
  readonly #read: Read;
  readonly #readText: ReadText | undefined;
  readonly #nowMs: number;
  readonly #silentNodes = new Set<string | undefined>();
  /** The number of related objects that each asked object has led to. */
  readonly #objectCounts = new Map<Subject, number>();

  constructor(read: Read, nowMs: number, readText: ReadText | undefined) {
    this.#read = read;
    this.#readText = readText;
    this.#nowMs = nowMs;
  }

  /**
   * After one timeout, a kubelet is not asked again, so that a dead node does not delay a scan once per pod.
   */
  async #fromNode<T>(node: string | undefined, ask: () => Promise<T> | undefined): Promise<T | undefined> {
    try {
      if (!this.#silentNodes.has(node)) return await ask();
    } catch (error) {
      if (node === undefined || !/timed out|timeout/.test(errorMessage(error))) throw error;
      this.#silentNodes.add(node);
    }
    throw new Error(`the kubelet of node ${node} does not respond`);
  }

  lookup(subject: Subject): Lookup {
    return this.#lookup(subject, [], subject.namespace);
  }

  /** Gathers the facts about `subject`. `chain` lists the objects whose examination led to this one. */
  async about(subject: Subject, chain: readonly Subject[]): Promise<Facts> {
    const first = this.#lookup(subject, chain, subject.namespace);
    const object = await first.get<AnyObject>(subject, subject.name);
    const events = (await first.optional(eventsOf(first, object))) ?? [];
    const look = { ...first, events };
    const facts: Facts = { subject, nowMs: this.#nowMs, object, isGone: object === undefined, events };
    if (object === undefined)
      return {
        ...facts,
        object: isKind(subject, PODS) ? await look.optional(this.#lastState(facts)) : undefined,
        quota: subject.namespace === undefined ? undefined : await quotaFor(subject, look),
      };
    const stale = `nothing acts on ${subject.kind} ${subject.name} and its status may be out of date`;
    const rules = rulesFor(subject, object);
    const [related, noController, origin] = await Promise.all([
      rules.gather === undefined ? {} : look.optional(rules.gather(object, look)),
      rules.needsController === true ? look.optional(whyDown('controller-manager', stale, look)) : undefined,
      look.optional(originOf(object, look)),
    ]);
    return { ...facts, ...related, isIncomplete: related === undefined, noController, origin };
  }

  /**
   * Reads the last state of a deleted pod. It takes the pod's resourceVersion from its Events, and lists the
   * pod at that version. This works until etcd compacts that revision.
   */
  async #lastState({ subject, events }: Facts): Promise<Pod | undefined> {
    const version = Math.max(
      0,
      ...events.map(({ involvedObject }) => Number(involvedObject.resourceVersion) || 0),
    );
    if (version === 0) return undefined;
    const query = {
      fieldSelector: `metadata.name=${subject.name}`,
      resourceVersion: String(version),
      resourceVersionMatch: 'Exact',
    };
    return (await this.#read<{ items: Pod[] | null }>(listPath(PODS, subject.namespace, query)))?.items?.[0];
  }

  #lookup(subject: Subject, chain: readonly Subject[], namespace: string | undefined): Lookup {
    const within = (other: string | undefined) => this.#lookup(subject, chain, other);
    const failed = (what: string) => (error: unknown) => {
      throw new Error(`cannot read ${what}: ${errorMessage(error)}`, { cause: error });
    };
    const read = <T>(kind: Kind, path: string, accept?: string) =>
      this.#read<T>(path, accept).catch(failed(kind.resource));
    const list = async <T>(kind: Kind, query: Record<string, string> = {}, accept?: string) => {
      const found = await read<{ items: T[] | null }>(kind, listPath(kind, namespace, query), accept);
      if (found === undefined)
        throw new Error(`cannot read ${kind.resource}: the server has no such resource type`);
      return found.items ?? [];
    };
    const metadata = (kind: Kind) => list<AnyObject>(kind, {}, ONLY_METADATA);
    const optional = <T>(reading: Promise<T>) =>
      reading.catch((error: unknown) => void this.unread.add(errorMessage(error)));
    const about = async (other: Subject) => {
      const isOther = (one: Subject) =>
        isKind(one, other) && one.name === other.name && one.namespace === other.namespace;
      if ([...chain, subject].some(isOther)) return undefined;
      const [asked = subject] = chain;
      const count = (this.#objectCounts.get(asked) ?? 0) + 1;
      this.#objectCounts.set(asked, count);
      if (count > OBJECTS_MAX) return void this.unread.add(`stopped after ${OBJECTS_MAX} related objects`);
      const facts = await this.about(other, [...chain, subject]);
      const found = find(facts);
      if (!facts.isGone && 'outcome' in found && found.outcome === 'unknown') this.doubts.add(found.summary);
      return facts;
    };
    return {
      subject,
      nowMs: this.#nowMs,
      events: [],
      isAsked: chain.length === 0,
      get cluster() {
        return within(undefined);
      },
      in: within,
      get: (kind, name) => read(kind, `${pathOf(kind, namespace)}/${encodeURIComponent(name)}`),
      list,
      metadata,
      // Any two very short names are similar.
      similar: async (kind, name = '') =>
        name.length > 3 ? nearest(name, ((await optional(metadata(kind))) ?? []).map(nameOf)) : undefined,
      optional,
      mayReadLog: (key) => {
        if (!this.readyLogs.has(key)) this.readyLogs.set(key, this.readyLogs.size);
        return (this.readyLogs.get(key) ?? 0) < READY_LOGS_MAX;
      },
      isLive: this.#readText !== undefined,
      text: (what, path, node) => this.#fromNode(node, () => this.#readText?.(path)).catch(failed(what)),
      sockets: async (pod) => {
        if (this.#readText === undefined) return undefined;
        const found = await readSockets(
          <T>(path: string) => this.#fromNode(pod.spec.nodeName, () => this.#read<T>(path)),
          pod,
        );
        if ('sockets' in found) return found.sockets;
        if (found.isError) this.unread.add(found.unknown);
        return undefined;
      },
      resources: async (required) => {
        const { resources, failures } = await discoverResources(this.#read);
        const failure = failures.find(
          ({ groupVersion }) => groupVersion.replace(/\/?[^/]+$/, '') === required,
        );
        if (failure !== undefined)
          throw new Error(`cannot discover ${failure.groupVersion}: ${failure.message}`);
        return resources;
      },
      about: async ({ group, version, resource, kind }, name) =>
        name === undefined ? undefined : about({ group, version, resource, kind, namespace, name }),
      async firstProblem(objects) {
        for (const other of objects) {
          const facts = await optional(about(other));
          if (facts !== undefined && !facts.isGone && isProblem(find(facts))) return facts;
        }
        return undefined;
      },
    };
  }
}

function listPath(kind: Kind, namespace: string | undefined, query: Record<string, string>): string {
  return `${pathOf(kind, namespace)}?${new URLSearchParams(query).toString()}`;
}

/**
 * Returns the object's events, newest first. If several objects have had this name, only the latest object's
 * events are returned.
 */
async function eventsOf(look: Lookup, object: AnyObject | undefined): Promise<Event[]> {
  const { kind, name } = look.subject;
  const fieldSelector = `involvedObject.kind=${kind},involvedObject.name=${name.replace(/[\\,=]/g, '\\$&')}`;
  // Timestamps have a resolution of one second, so ties are broken by the order of the writes.
  const found = (await look.list<Event>(EVENTS, { fieldSelector })).toSorted(
    (a, b) =>
      timeOf(b) - timeOf(a) || Number(b.metadata.resourceVersion) - Number(a.metadata.resourceVersion),
  );
  const uid = object?.metadata.uid ?? found[0]?.involvedObject.uid;
  // In events about a node, the kubelet uses the node's name as the uid.
  return found.filter(({ involvedObject }) => [undefined, uid, name].includes(involvedObject.uid));
}
