/**
 * Compares the results of one write to kubelab and to Kubernetes: the status code, the stored object and its
 * managed fields.
 */
import { asSerialized, definitionNameFor, isObject } from '@kubelab/api/server';
import type { Json } from '../../packages/apiserver/src/testing/writes/edits.ts';
import type { Result } from '../../packages/apiserver/src/testing/writes/sequence.ts';
import { STATUS_BY_SERVER } from '../../packages/apiserver/src/testing/writes/subjects.ts';

/** Returns one line for each difference. */
export function differencesOf(ours: Result, theirs: Result): string[] {
  const verdictOf = ({ code, body }: Result) =>
    code < 300 ? `${code}` : `${code} ${String(body['message'])}`;
  // Kubernetes answers some malformed patches with 500. Any rejection is then the same verdict.
  const isSameVerdict = ours.code === theirs.code || (theirs.code === 500 && ours.code >= 400);
  if (!isSameVerdict) return [`verdict: ${verdictOf(ours)} ≠ ${verdictOf(theirs)}`];
  return [...differencesAt('', comparable(ours.stored), comparable(theirs.stored))];
}

function* differencesAt(path: string, ours: unknown, theirs: unknown): Generator<string> {
  const areSameType = (isObject(ours) && isObject(theirs)) || (Array.isArray(ours) && Array.isArray(theirs));
  if (areSameType)
    for (const key of new Set([...Object.keys(ours), ...Object.keys(theirs)]))
      yield* differencesAt(`${path}.${key}`, (ours as Json)[key], (theirs as Json)[key]);
  else if (ours !== theirs) yield `${path}: ${JSON.stringify(ours)} ≠ ${JSON.stringify(theirs)}`;
}

/** Generated times are in 2020 and 2021, so any later time was set by the server. */
const SERVER_TIME = /"20(?!20|21)\d\d-\d\d-\d\dT[\d:.]+Z"/g;
const ALLOCATED = /(?<=[nN]odePort":)3\d{4}|"10\.96\.\d+\.\d+"/g;

/**
 * Removes what each server chooses itself, such as UIDs, times and addresses, and fills in Go's zero values.
 */
function comparable(stored: Json | undefined): unknown {
  if (stored === undefined) return undefined;
  const { uid } = stored['metadata'] as { uid: string };
  const text = JSON.stringify(stored)
    .replaceAll(uid, 'uid')
    .replaceAll(SERVER_TIME, '"now"')
    .replaceAll(ALLOCATED, '1');
  const {
    metadata: { managedFields = [], resourceVersion: _, ...metadata },
    ...rest
  } = JSON.parse(text);
  const isByServer = STATUS_BY_SERVER.has(rest.kind);
  if (isByServer) delete rest.status;
  // Entries are sorted by time, so they are compared by name.
  const managers = (managedFields as Json[])
    .filter(({ subresource }) => !isByServer || subresource !== 'status')
    .map(({ manager, operation, subresource = '', apiVersion, fieldsV1 }) => [
      [manager, operation, subresource].join('/'),
      { apiVersion, fieldsV1 },
    ]);
  const ref = definitionNameFor(rest.apiVersion, rest.kind);
  const object =
    ref === undefined ? { metadata, ...rest } : asSerialized({ type: 'object', ref }, { metadata, ...rest });
  return { ...(object as Json), managedFields: Object.fromEntries(managers) };
}
