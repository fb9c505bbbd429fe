/** Converts the keys and values in etcd into the history of a recording. */
import type { CustomResourceDefinition, KubeObject, Lease } from '@kubelab/api';
import { inOwnForm } from '@kubelab/apiserver/upstream-values';
import { errorMessage } from '@kubelab/component-base';
import {
  type Cleaner,
  deltaOf,
  type History,
  newestHistory,
  type Version,
  withDelta,
} from '@kubelab/inspect/recording';
import { UNPACKED_CHARACTERS_MAX } from '@kubelab/inspect/recording-file';
import { textOf } from '@kubelab/rpc/etcd';
import { cellsOf, describeKind, type Place, placeOf } from './kinds.ts';
import type { KeyValue, StoreSource } from './store-source.ts';

/** The maximum number of revisions to read. More would take minutes. */
const REVISIONS_MAX = 200_000;
/** The time limit for reading encrypted values from the API, which is done one by one. */
const DECRYPTING_MS = 60_000;
const DEFINITIONS = '/registry/apiextensions.k8s.io/customresourcedefinitions/';
/**
 * The `apiVersion` and `kind` to add to every Secret. Redaction recognizes Secrets by these fields, and a
 * value written directly to etcd may lack them.
 */
export const SECRET_TYPE = { apiVersion: 'v1', kind: 'Secret' };

export interface HistoryOptions {
  /** Reads an API path. Rejects immediately if the API is unavailable. */
  readonly read: (path: string) => Promise<string>;
  readonly tell: (missing: string) => void;
  /**
   * Called for each version of a Secret, including those that the history drops. The argument is undefined if
   * a version cannot be read.
   */
  readonly onSecret?: (secret: KubeObject | undefined) => void;
}

/**
 * Reads the history of all objects from etcd. The returned versions are not redacted, and have no timestamps
 * or table cells yet.
 */
export async function readHistory(
  store: StoreSource,
  { read, tell, onSecret }: HistoryOptions,
): Promise<History> {
  const { last } = store;
  const first = Math.max(store.first, last - REVISIONS_MAX);
  const kinds = [describeKind('', 'pods', undefined).kind, describeKind('', 'events', undefined).kind];
  let versions: Version[] = [];
  let history = { first, last: first };
  const present = new Map<string, KubeObject>();
  const unread = new Map<string, number>();
  const untilMs = performance.now() + DECRYPTING_MS;
  let characters = 0;

  for (const kv of (await store.keysAt(first)).toSorted((a, b) => a.modRevision - b.modRevision))
    await add(kv, first);
  try {
    for await (const kv of store.writesAfter(first)) {
      if (kv.modRevision > last) break;
      // Writes arrive in order, so the previous revision is now complete.
      history.last = kv.modRevision - 1;
      if (characters > UNPACKED_CHARACTERS_MAX) dropOlderHalf();
      await add(kv, kv.modRevision);
    }
    history.last = last;
  } catch (error) {
    tell(`The revisions after ${history.last} are missing: ${errorMessage(error)}.`);
  }
  for (const [why, count] of unread) tell(`Versions of ${why} (${count}).`);
  if (history.first > store.first)
    tell(`The revisions before ${history.first} were dropped, because the history is too long.`);
  else if (first > 1) tell(`The revisions before ${first} are missing, because etcd has compacted them.`);
  return { ...history, kinds, versions: versions.filter(({ revision }) => revision <= history.last) };

  function dropOlderHalf(): void {
    const shorter = newestHistory({ ...history, kinds, versions }, 0.5);
    [history, versions] = [{ ...history, first: shorter.first }, [...shorter.versions]];
    characters /= 2;
  }

  async function add(kv: KeyValue, at: number): Promise<void> {
    const storeKey = textOf(kv.key);
    const place = placeOf(storeKey);
    if (place === undefined) return;
    const { group, resource, key } = place;
    let kind = kinds.findIndex((each) => each.group === group && each.resource === resource);
    if (kind < 0) {
      const definition = present.get(`${DEFINITIONS}${resource}.${group}`) as
        | CustomResourceDefinition
        | undefined;
      kind = kinds.push(describeKind(group, resource, definition).kind) - 1;
    }
    const isSecret = group === '' && resource === 'secrets';
    const version = { revision: kv.modRevision, timeMs: 0, kind, key };
    if (kv.version === 0) {
      if (present.delete(storeKey)) versions.push(version);
      return;
    }
    try {
      const text = plainTextOf(kv) ?? (await decrypted(place, at, kinds[kind]?.version));
      const parsed = JSON.parse(text) as KubeObject;
      if (typeof parsed.metadata.name !== 'string') throw new TypeError();
      const { resourceVersion: _, ...metadata } = parsed.metadata;
      const delta = deltaOf(present.get(storeKey), { ...parsed, ...(isSecret && SECRET_TYPE), metadata });
      const object = withDelta(present.get(storeKey), delta) as KubeObject;
      characters += JSON.stringify(delta ?? {}).length;
      present.set(storeKey, object);
      versions.push({ ...version, object });
      if (isSecret) onSecret?.(object);
    } catch (error) {
      if (isSecret) onSecret?.(undefined);
      // Do not report a parser's error message, because it would quote the value, which may be secret.
      const reason =
        error instanceof SyntaxError || error instanceof TypeError
          ? 'they are not valid objects'
          : errorMessage(error);
      const why = `${resource} are missing, because ${reason}`;
      unread.set(why, (unread.get(why) ?? 0) + 1);
    }
  }

  /** Reads an encrypted object through the API, because only the API servers can decrypt it. */
  async function decrypted({ group, resource, key }: Place, at: number, version = 'v1'): Promise<string> {
    if (performance.now() > untilMs)
      throw new Error('they are encrypted, and there are too many to read from the API');
    const [name = '', namespace] = key.split('/').reverse();
    const base = `${group === '' ? '/api' : `/apis/${group}`}/${version}${namespace === undefined ? '' : `/namespaces/${namespace}`}`;
    const query = `fieldSelector=metadata.name%3D${encodeURIComponent(name)}&resourceVersion=${at}&resourceVersionMatch=Exact`;
    const text = await read(`${base}/${resource}?${query}`).catch((cause: unknown) => {
      throw new Error('they are encrypted, and the API server did not return them', { cause });
    });
    const { kind, apiVersion, items } = JSON.parse(text) as {
      kind: string;
      apiVersion: string;
      items: object[];
    };
    return JSON.stringify({ kind: kind.replace(/List$/, ''), apiVersion, ...items[0] });
  }
}

/**
 * Returns the value as JSON, converted from protobuf if necessary, or undefined if the value is encrypted.
 */
function plainTextOf({ value, modRevision }: KeyValue): string | undefined {
  if (textOf(value.subarray(0, 8)) === 'k8s:enc:') return undefined;
  return textOf(inOwnForm({ key: '', value, modRevision }).value);
}

/**
 * Redacts the objects, and adds a timestamp and table cells to each version. `knownMs` holds the exact times
 * of some revisions.
 */
export function finishHistory(
  history: History,
  cleaner: Cleaner,
  knownMs: ReadonlyMap<number, number>,
): History {
  const definitions = new Map(
    history.versions.flatMap(({ key, object }) =>
      object?.kind === 'CustomResourceDefinition' ? [[key, object as CustomResourceDefinition] as const] : [],
    ),
  );
  const described = history.kinds.map(({ group, resource }) =>
    describeKind(group, resource, definitions.get(`${resource}.${group}`)),
  );
  const latestMs = Date.now() + CLOCKS_DIFFER_MS;
  const times = history.versions.map(
    ({ revision, object }) =>
      knownMs.get(revision) ??
      Math.max(0, ...timesOfWrite(object as KubeObject | undefined).filter((ms) => ms < latestMs)),
  );
  let timeMs = times.find((ms) => ms > 0) ?? 0;
  const versions = history.versions.map((version, index): Version => {
    timeMs = Math.max(timeMs, times[index] ?? 0);
    const object = cleaner.clean(version.object) as KubeObject | undefined;
    const printer = described[version.kind]?.printer;
    return { ...version, timeMs, object, cells: object && printer && cellsOf(printer, object, timeMs) };
  });
  const kinds = described.map(({ kind }) => ({ ...kind, columns: cleaner.cleanStrings(kind.columns) }));
  return { ...history, kinds, versions };
}

/** A timestamp that is more than this far in the future is ignored, on the assumption that a user set it. */
const CLOCKS_DIFFER_MS = 60_000;

/**
 * Returns the timestamps in an object. They give a lower bound for the time of the write, which etcd does not
 * store.
 */
function timesOfWrite(object: KubeObject | undefined): number[] {
  const { creationTimestamp, managedFields = [], namespace } = object?.metadata ?? {};
  const renewed = namespace === 'kube-node-lease' ? (object as Lease).spec?.renewTime : undefined;
  return [creationTimestamp, renewed, ...managedFields.map(({ time }) => time)].map((time) =>
    Date.parse(time ?? ''),
  );
}
