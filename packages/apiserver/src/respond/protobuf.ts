/** Responses in Kubernetes' protobuf format: `Accept: application/vnd.kubernetes.protobuf`. */
import { setImmediate } from 'node:timers/promises';
import type { ResourceType } from '@kubelab/api';
import {
  encodeProtobufItem,
  messageOfItem,
  parseExactJson,
  protobufBody,
  protobufListHead,
  protobufOf,
} from '@kubelab/api/server';
import type { CacheEntry } from '../cache/entry.ts';
import { bodyOfParts, type LargeBody } from '../core/large-body.ts';
import type { BodyResponse, ListMeta } from '../request/messages.ts';
import { partialMetadata, type Projection } from './projection.ts';

export const PROTOBUF_TYPE = 'application/vnd.kubernetes.protobuf';

/** The number of objects that are encoded in one batch. Other requests are served between batches. */
const LIST_PART_OBJECTS = 250;

/** Converts a JSON response to protobuf, if a protobuf message is defined for its type. */
export function asProtobuf(response: BodyResponse): BodyResponse {
  if (response.headers['content-type'] !== 'application/json') return response;
  const encoded = protobufOf(parseExactJson(Buffer.from(response.body).toString()) as object);
  if (encoded === undefined) return response;
  return { ...response, headers: { ...response.headers, 'content-type': PROTOBUF_TYPE }, body: encoded };
}

export function protobufEntry(entry: CacheEntry, projection: Projection): Buffer {
  return protobufBody(typeOf(projection), messageOfItem(itemOf(entry, projection)));
}

/** Encodes a list as protobuf. As with JSON, the body is assembled from each object's encoded bytes. */
export async function protobufList(
  entries: readonly CacheEntry[],
  meta: ListMeta,
  projection: Projection,
): Promise<Buffer | LargeBody> {
  const items: Buffer[] = [];
  for (const entry of entries) {
    if (items.length % LIST_PART_OBJECTS === LIST_PART_OBJECTS - 1) await setImmediate();
    items.push(itemOf(entry, projection));
  }
  const { apiVersion, kind } = typeOf(projection);
  return bodyOfParts([protobufListHead({ apiVersion, kind: `${kind}List` }, meta, items), ...items]);
}

function itemOf(entry: CacheEntry, { output, resource }: Projection): Buffer {
  if (output.as !== 'metadata') return entry.protobuf(resource.schema);
  return encodeProtobufItem('v1.PartialObjectMetadata', partialMetadata(entry.whole(), output.version));
}

/** Returns the apiVersion and kind of the objects in a response. */
export function typeOf({ output, resource }: Projection): Pick<ResourceType, 'apiVersion' | 'kind'> {
  return output.as === 'metadata'
    ? { apiVersion: `meta.k8s.io/${output.version}`, kind: 'PartialObjectMetadata' }
    : resource;
}
