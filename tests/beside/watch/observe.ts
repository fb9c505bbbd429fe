/**
 * Runs test cases against one API server. Records each object's watch events and API responses as `Facts`.
 */
import assert from 'node:assert/strict';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { mergePatch } from '@kubelab/api/server';
import type { Answer, Connection, Item } from '../connection.ts';
import { type Facts, factsOf } from '../facts.ts';
import type { Cases, Subject } from './steps.ts';

export interface Watched {
  readonly collection: string;
  /** The watch's selector, written as a URL query string. */
  readonly query?: string;
  /**
   * The sentinel object for this watch. It is created last, so its event marks the end of the test. Only
   * needed if the group's sample object does not match the watch.
   */
  readonly last?: Subject['object'];
}

export interface Group {
  readonly collection: string;
  readonly objectFor: (name: string) => Subject['object'];
  readonly cases: Cases;
  /** More watches, by name. The collection itself is always watched, with and without a label selector. */
  readonly watches?: Readonly<Record<string, Watched>>;
  /** Excludes the status from the comparison, along with events that only change the status. */
  readonly ignoresStatus?: boolean;
}

interface Event {
  readonly type: string;
  readonly object: Item;
  readonly receivedMs: number;
}

const WATCH_MS = 180_000;
const LIST_ATTEMPTS_MAX = 100;
const LIST_PAUSE_MS = 200;
/**
 * Deletion timestamps are rounded to multiples of this period before they are compared. A test case's grace
 * period must therefore be either much shorter than this, or a multiple of it.
 */
export const LONG_GRACE_SECONDS = 1000;

export async function observe(api: Connection, group: Group): Promise<Facts> {
  const { collection, objectFor, cases } = group;
  const last = objectFor('last');
  const watched = Object.entries<Watched>({
    all: { collection },
    labelled: { collection, query: 'labelSelector=watched%3Dyes' },
    ...group.watches,
  });
  const watches = await Promise.all(watched.map(([, one]) => watch(api, { last, ...one })));
  const answers = new Map<string, (Answer | undefined)[]>();
  for (const [name, steps] of Object.entries(cases)) {
    const object = objectFor(name);
    const subject = { api, collection, object, path: `${collection}/${object.metadata.name}` };
    const received = [];
    for (const step of steps) received.push(await step(subject));
    answers.set(object.metadata.name, received);
  }
  for (const [body, path] of new Map(watched.map(([, one]) => [one.last ?? last, one.collection]))) {
    const answer = await api.ask({ method: 'POST', path, body });
    assert.equal(answer.code, 201, JSON.stringify(answer.body));
  }
  const seen = await Promise.all(watches.map(({ events }) => events));
  const facts: Record<string, unknown> = {};
  for (const [name, received] of answers) {
    const [all = [], ...others] = seen.map((events) =>
      events.filter(({ object }) => object.metadata.name === name),
    );
    const events = group.ignoresStatus === true ? withoutStatusWrites(all) : all;
    const versions = events.map(({ object }) => object.metadata.resourceVersion);
    facts[name] = {
      types: typesOf(events),
      events: events.map(eventFacts),
      responses: received.map((answer) => answer && answerFacts(answer, versions, group)),
    };
    if (group.ignoresStatus === true) continue;
    for (const [i, other] of others.entries()) {
      const [title, one] = watched[i + 1] ?? [];
      // Summarize each event of a filtered watch. `version` identifies the write that caused the event.
      // `metadata` shows whether the event carries the state before or after that write.
      const summary = other.map(({ object }) => ({
        version: versions.indexOf(object.metadata.resourceVersion),
        metadata: withoutOwners(object).metadata,
      }));
      facts[`${name} ${title}`] = {
        types: typesOf(other),
        events: one?.collection === collection ? summary : other.map(eventFacts),
      };
    }
  }
  return factsOf(facts);
}

/**
 * Resolves when the watch has started. `events` resolves to all events that arrive before the event for the
 * sentinel object `last`.
 */
async function watch(
  api: Connection,
  { collection, query = '', last }: Watched & Pick<Required<Watched>, 'last'>,
): Promise<{ events: Promise<Event[]> }> {
  const { body } = await list(api, collection);
  const path = `${collection}?watch=true&resourceVersion=${body.metadata.resourceVersion}&${query}`;
  const response = await api.send({ method: 'GET', path }, AbortSignal.timeout(WATCH_MS));
  assert.equal(response.statusCode, 200, path);
  const read = async () => {
    const events: Event[] = [];
    for await (const line of createInterface({ input: response })) {
      const event = JSON.parse(line) as Event;
      assert.notEqual(event.type, 'ERROR', line);
      if (event.object.metadata.name === last.metadata.name) return events;
      events.push({ ...event, receivedMs: Date.now() });
    }
    throw new Error(`the watch on ${path} ended early`);
  };
  const events = read().finally(() => response.destroy());
  // Avoid an unhandled rejection, because the caller only awaits this promise after the cases have run.
  events.catch(() => undefined);
  return { events };
}

/** Upstream responds with 429 until it has filled the cache of a new custom resource. */
async function list(api: Connection, path: string): Promise<Answer> {
  for (let attempt = 1; ; attempt++) {
    const answer = await api.ask({ method: 'GET', path });
    if (answer.code === 429 && attempt < LIST_ATTEMPTS_MAX) {
      await sleep(LIST_PAUSE_MS);
      continue;
    }
    assert.equal(answer.code, 200, JSON.stringify(answer.body));
    return answer;
  }
}

const typesOf = (events: readonly Event[]) => events.map(({ type }) => type).join(' ');
const withoutOwners = (object: Item) =>
  mergePatch(structuredClone(object), { metadata: { managedFields: null } });

function eventFacts({ object, receivedMs }: Event, i: number, events: readonly Event[]): object {
  const {
    resourceVersion,
    deletionTimestamp,
    managedFields = [],
  } = object.metadata as Item['metadata'] & { managedFields?: Record<string, string>[] };
  const before = events[i - 1]?.object.metadata;
  return {
    object,
    isNewVersion: before === undefined || Number(resourceVersion) > Number(before.resourceVersion),
    deletedIn:
      deletionTimestamp &&
      Math.round((Date.parse(deletionTimestamp) - receivedMs) / 1000 / LONG_GRACE_SECONDS),
    managers: managedFields
      .map(({ manager, operation, subresource = '' }) => `${manager}/${operation}/${subresource}`)
      .toSorted()
      .join(' '),
  };
}

/**
 * Converts a response to facts, which are values that can be compared between clusters. The resourceVersion
 * is replaced by `version`: the index of the watch event with that resourceVersion.
 */
function answerFacts({ code, body }: Answer, versions: readonly string[], { ignoresStatus }: Group): object {
  if (code >= 300)
    return {
      code,
      reason: body.reason,
      isBeingDeleted: String(body.message).startsWith('object is being deleted: '),
    };
  if (body.items !== undefined) return { code, items: body.items.length };
  if (ignoresStatus === true) return { code, kind: body.kind };
  return { code, version: versions.indexOf(body.metadata.resourceVersion), body };
}

/** Strips the status from each event, and drops events that only change the status. */
function withoutStatusWrites(events: readonly Event[]): Event[] {
  const stripped = events.map((event) => ({
    ...event,
    object: { ...withoutOwners(event.object), status: undefined },
  }));
  const texts = stripped.map(({ type, object }) =>
    JSON.stringify([
      type === 'DELETED',
      { ...object, metadata: { ...object.metadata, resourceVersion: '' } },
    ]),
  );
  return stripped.filter((_, i) => texts[i] !== texts[i - 1]);
}
