import { encodeProtobuf, protobufBody, protobufOf, protobufWatchFrame, tableOf } from '@kubelab/api/server';
import { must } from '@kubelab/component-base';
import type { OutEvent } from '../cache/watcher.ts';
import type { WatchEncoder } from '../request/messages.ts';
import { includeObjectOf, partialMetadata, type Projection, tableAs } from './projection.ts';
import { protobufEntry, typeOf } from './protobuf.ts';

/** The annotation on the bookmark that marks the end of the initial events. */
const INITIAL_EVENTS_END = 'k8s.io/initial-events-end';

type Bookmark = Extract<OutEvent, { type: 'BOOKMARK' }>;
type Change = Exclude<OutEvent, { type: 'ERROR' }>;

/**
 * Caches each event's encoded frames by format. An event is shared by all watches that see it, and is freed
 * once they have all sent it.
 */
const frames = new WeakMap<OutEvent, Map<string, Uint8Array>>();

/**
 * Creates the encoder for a watch. Errors are always encoded as a Status, regardless of the requested object
 * format.
 */
export function watchEncoder(projection: Projection): WatchEncoder {
  const { format, as, version } = projection.output;
  const encoder = format === 'protobuf' ? protobufEncoder(projection) : jsonEncoder(projection);
  // Table frames cannot be shared, because they depend on the watch's query and on whether the columns were
  // already sent.
  if (as === 'table') return encoder;
  const form = [format, as, version, projection.resource.schema, projection.omitsManagedFields].join();
  return { ...encoder, frame: (event) => sharedFrame(event, form, encoder) };
}

function sharedFrame(event: OutEvent, form: string, encoder: WatchEncoder): Uint8Array {
  const byForm = frames.getOrInsertComputed(event, () => new Map<string, Uint8Array>());
  let frame = byForm.get(form);
  if (frame === undefined) byForm.set(form, (frame = encoder.frame(event)));
  return frame;
}

/**
 * Creates the JSON encoder. For whole objects, it reuses the cached bytes of each object instead of
 * serializing it again.
 */
function jsonEncoder(projection: Projection): WatchEncoder {
  const { output, resource, omitsManagedFields } = projection;
  const isWhole = output.as === 'object';
  const project = output.as === 'table' ? tableProjection(projection) : metadataProjection(projection);
  const payloadOf = (event: OutEvent): object => {
    if (event.type === 'ERROR') return event.status;
    if (!isWhole || event.type !== 'BOOKMARK') return project(event);
    return bookmarkOf(event, { kind: resource.kind, apiVersion: resource.apiVersion });
  };
  return {
    frame(event) {
      if (!isWhole || !('entry' in event)) return frameOf(event.type, payloadOf(event));
      return omitsManagedFields ? event.entry.frame(event.type) : event.entry.wholeFrame(event.type);
    },
    object(event) {
      if (!isWhole || !('entry' in event)) return Buffer.from(JSON.stringify(payloadOf(event)));
      return omitsManagedFields ? event.entry.bytes : Buffer.concat(event.entry.wholeBytes);
    },
  };
}

function protobufEncoder(projection: Projection): WatchEncoder {
  const type = typeOf(projection);
  const object = (event: OutEvent): Uint8Array => {
    if (event.type === 'ERROR') return must(protobufOf(event.status), 'the message of a Status');
    if (event.type !== 'BOOKMARK') return protobufEntry(event.entry, projection);
    return protobufBody(type, encodeProtobuf('v1.PartialObjectMetadata', bookmarkOf(event, type)));
  };
  return { frame: (event) => protobufWatchFrame(event.type, object(event)), object };
}

function bookmarkOf(event: Bookmark, type: object): object {
  const annotations = event.initialEventsEnd ? { annotations: { [INITIAL_EVENTS_END]: 'true' } } : {};
  return { ...type, metadata: { resourceVersion: String(event.revision), ...annotations } };
}

function metadataProjection({ output }: Projection): (event: Change) => object {
  const type = { kind: 'PartialObjectMetadata', apiVersion: `meta.k8s.io/${output.version}` };
  return (event) =>
    event.type === 'BOOKMARK'
      ? bookmarkOf(event, type)
      : partialMetadata(event.entry.whole(), output.version);
}

/** Converts each event to a Table with one row. Only the first Table includes the column definitions. */
function tableProjection({ resource, query, output, nowMs }: Projection): (event: Change) => object {
  const includeObject = includeObjectOf(query);
  const apiVersion = `meta.k8s.io/${output.version}`;
  let hasColumns = false;
  // Builds the Table row for a bookmark. A Table has no annotations, so the annotation
  // `k8s.io/initial-events-end` is set on the row's `object`. In that case the row includes its `object` even
  // with `includeObject=None`.
  const bookmarkRow = (event: Bookmark, width: number) => {
    const type =
      includeObject === 'Object'
        ? { kind: resource.kind, apiVersion: resource.apiVersion }
        : { kind: 'PartialObjectMetadata', apiVersion };
    const object = includeObject === 'None' && !event.initialEventsEnd ? null : bookmarkOf(event, type);
    return { cells: Array.from({ length: width }, () => ''), object };
  };
  return (event) => {
    const objects = event.type === 'BOOKMARK' ? [] : [event.entry.whole()];
    const revision = event.type === 'BOOKMARK' ? event.revision : event.entry.revision;
    const listMeta = { resourceVersion: String(revision) };
    const table = tableAs(
      tableOf(resource, objects, { listMeta, includeObject, nowMs: nowMs(), isSingle: true }),
      {
        output,
        query,
      },
    );
    const columnDefinitions = hasColumns ? null : table.columnDefinitions;
    hasColumns = true;
    const rows =
      event.type === 'BOOKMARK' ? [bookmarkRow(event, table.columnDefinitions.length)] : table.rows;
    return { ...table, columnDefinitions, rows };
  };
}

function frameOf(type: string, object: object): Uint8Array {
  return Buffer.from(`{"type":"${type}","object":${JSON.stringify(object)}}\n`);
}
