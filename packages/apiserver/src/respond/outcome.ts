import { errors, type KubeObject } from '@kubelab/api';
import { tableOf } from '@kubelab/api/server';
import type { CacheEntry } from '../cache/entry.ts';
import { bodyOfParts, type LargeBody } from '../core/large-body.ts';
import type { Negotiated } from '../core/media-type.ts';
import type { AnyBodyResponse, ApiResponse, ListMeta, Outcome } from '../request/messages.ts';
import { body, jsonBody } from './body.ts';
import { includeObjectOf, metadataList, type Projection, partialMetadata, tableAs } from './projection.ts';
import { asProtobuf, protobufEntry, protobufList } from './protobuf.ts';
import { watchEncoder } from './watch-encoder.ts';
import { yamlBody } from './yaml.ts';

/** Converts the result of a verb to the format that the client accepts. */
export async function respond(
  outcome: Outcome,
  projection: Projection,
  warnings: readonly string[],
): Promise<ApiResponse> {
  switch (outcome.kind) {
    case 'watch':
      return {
        kind: 'watch',
        code: 200,
        headers: { 'content-type': watchType(projection.output) },
        warnings,
        watcher: outcome.watcher,
        timeoutMs: outcome.timeoutMs,
        encoder: watchEncoder(projection),
      };
    case 'stream':
      return { ...outcome, warnings };
    case 'entry':
      return { ...(await respondEntry(outcome.entry, outcome.code, projection)), warnings };
    case 'object':
      return { ...(await respondObject(outcome, projection)), warnings };
    case 'list':
      return { ...(await respondList(outcome.entries, outcome.meta, projection)), warnings };
  }
}

async function respondObject(
  { code, object, printer }: Extract<Outcome, { kind: 'object' }>,
  projection: Projection,
): Promise<AnyBodyResponse> {
  const { output, resource, query, nowMs } = projection;
  if (printer === undefined || output.as !== 'table') return text(code, object, projection);
  const options = { includeObject: includeObjectOf(query), nowMs: nowMs() };
  const made = tableOf({ ...resource, rules: { printer } }, [object as KubeObject], options);
  return text(code, tableAs(made, projection), projection);
}

async function respondEntry(
  entry: CacheEntry,
  code: number,
  projection: Projection,
): Promise<AnyBodyResponse> {
  const { output } = projection;
  if (output.isOfList === true)
    throw errors.notAcceptable(['application/json;as=PartialObjectMetadata;v=v1;g=meta.k8s.io']);
  if (output.format === 'protobuf') return body(code, output.contentType, protobufEntry(entry, projection));
  switch (output.as) {
    case 'object':
      if (output.format === 'json')
        return body(code, output.contentType, oneBuffer(bytesFor(entry, projection)));
      return text(code, objectFor(entry, projection), projection);
    case 'metadata':
      return text(code, partialMetadata(objectFor(entry, projection), output.version), projection);
    case 'table':
      return text(
        code,
        table([entry], { resourceVersion: String(entry.revision) }, projection, true),
        projection,
      );
  }
}

async function respondList(
  entries: readonly CacheEntry[],
  meta: ListMeta,
  projection: Projection,
): Promise<AnyBodyResponse> {
  const { output, resource } = projection;
  const { listKind = `${resource.kind}List` } = resource;
  // In Kubernetes, a list of custom resources has `continue` even on its last page.
  const metadata = resource.rules.isCustom === true ? { continue: '', ...meta } : meta;
  const head = { kind: listKind, apiVersion: resource.apiVersion, metadata };
  if (output.format === 'protobuf')
    return body(200, output.contentType, await protobufList(entries, meta, projection));
  switch (output.as) {
    case 'object': {
      if (output.format === 'json')
        return body(200, output.contentType, listBytes(head, entries, projection));
      const items = entries.map((entry) => {
        const object = objectFor(entry, projection);
        return hasTypedItems(projection) ? object : { ...object, kind: undefined, apiVersion: undefined };
      });
      return text(200, { ...head, items }, projection);
    }
    case 'metadata': {
      const objects = entries.map((entry) => objectFor(entry, projection));
      return text(200, metadataList(objects, meta, output.version), projection);
    }
    case 'table':
      // A custom resource's columns may read its managed fields.
      if (
        output.format === 'json' &&
        includeObjectOf(projection.query) === 'Metadata' &&
        resource.rules.isCustom !== true
      )
        return body(200, output.contentType, tableBytes(entries, meta, projection));
      return text(200, table(entries, meta, projection), projection);
  }
}

/** Builds a list's JSON by concatenating the already encoded bytes of its objects. */
function listBytes(head: object, entries: readonly CacheEntry[], projection: Projection): Buffer | LargeBody {
  const { kind, apiVersion } = projection.resource;
  const parts: Uint8Array[] = [Buffer.from(`${JSON.stringify(head).slice(0, -1)},"items":[`)];
  const isTyped = hasTypedItems(projection);
  const typeLength = JSON.stringify({ kind, apiVersion }).length;
  for (const [index, entry] of entries.entries()) {
    if (!isTyped) parts.push(index > 0 ? NEXT_ITEM : FIRST_ITEM, ...entry.untypedBytes(typeLength));
    else if (index > 0) parts.push(COMMA, ...bytesFor(entry, projection));
    else parts.push(...bytesFor(entry, projection));
  }
  parts.push(LIST_END);
  return bodyOfParts(parts);
}

/**
 * Reports whether the items in a list response include their `kind`. This is true for custom resources, as in
 * upstream. It is also true for every list that is sent to kubelab's own components.
 */
function hasTypedItems({ resource, isForComponent = false }: Projection): boolean {
  return isForComponent || resource.rules.isCustom === true;
}

function bytesFor(entry: CacheEntry, { omitsManagedFields }: Projection): readonly Buffer[] {
  return omitsManagedFields ? [entry.bytes] : entry.wholeBytes;
}

function objectFor(entry: CacheEntry, { omitsManagedFields }: Projection): KubeObject {
  return omitsManagedFields ? entry.object : entry.whole();
}

function oneBuffer(parts: readonly Buffer[]): Buffer {
  const [first] = parts;
  return parts.length === 1 && first !== undefined ? first : Buffer.concat(parts);
}

const COMMA = Buffer.from(',');
const FIRST_ITEM = Buffer.from('{');
const NEXT_ITEM = Buffer.from(',{');
/** Closes a table row's metadata, its object, and the row. */
const ROW_END = Buffer.from('}}}');
const LIST_END = Buffer.from(']}');

function table(
  entries: readonly CacheEntry[],
  meta: ListMeta,
  projection: Projection,
  isSingle = false,
): object {
  const includeObject = includeObjectOf(projection.query);
  const objects = entries.map((entry) =>
    includeObject === 'None' ? entry.object : objectFor(entry, projection),
  );
  const made = tableOf(projection.resource, objects, {
    listMeta: { ...meta },
    includeObject,
    nowMs: projection.nowMs(),
    isSingle,
  });
  return tableAs(made, projection);
}

/** Builds a table's JSON without parsing the managed fields, which are most of the metadata in its rows. */
function tableBytes(
  entries: readonly CacheEntry[],
  meta: ListMeta,
  projection: Projection,
): Buffer | LargeBody {
  const managedFields = new Map<unknown, Buffer | undefined>();
  const objects = entries.map((entry) => {
    const object = entry.borrow();
    if (!projection.omitsManagedFields) managedFields.set(object.metadata, entry.managedFields);
    return object;
  });
  const made = tableOf(projection.resource, objects, { listMeta: { ...meta }, nowMs: projection.nowMs() });
  const { rows, ...head } = tableAs(made, projection);
  const parts: Uint8Array[] = [Buffer.from(`${JSON.stringify(head).slice(0, -1)},"rows":[`)];
  for (const [index, { cells, conditions, object }] of rows.entries()) {
    const row = `${index > 0 ? ',' : ''}${JSON.stringify({ cells, conditions, object })}`;
    const managed = managedFields.get((object as KubeObject).metadata);
    if (managed === undefined) parts.push(Buffer.from(row));
    else parts.push(Buffer.from(`${row.slice(0, -ROW_END.length)},"managedFields":`), managed, ROW_END);
  }
  parts.push(LIST_END);
  return bodyOfParts(parts);
}

function text(code: number, object: object, { output }: Projection): AnyBodyResponse {
  if (output.format === 'yaml') return yamlBody(code, object);
  if (output.format === 'protobuf') return asProtobuf(jsonBody(code, object));
  return jsonBody(code, object, { contentType: typeFor(object, output) });
}

/**
 * Returns the response's Content-Type. A Status is always plain JSON, even if the client requested a Table or
 * only metadata.
 */
function typeFor(object: object, output: Negotiated): string {
  return 'kind' in object && object.kind === 'Status' ? 'application/json' : output.contentType;
}

function watchType(output: Negotiated): string {
  const isPlainText = output.as === 'object' && output.format !== 'protobuf';
  return isPlainText ? 'application/json' : `${output.contentType};stream=watch`;
}
