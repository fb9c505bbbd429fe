/**
 * Parses the parts of Kubernetes API requests and responses that the faults need, in JSON and in protobuf.
 */
import { type ObjectMeta, qualifiedResource } from '@kubelab/api';
import { metadataOfProtobuf, objectOfProtobuf } from '@kubelab/api/server';
import { attempt } from '@kubelab/component-base';
import { parseApiPath } from '@kubelab/inspect/api-path';
import type { EventWrite } from './run.ts';

export interface ApiRequest {
  readonly method: string;
  /** `other` covers discovery requests and streams such as logs. */
  readonly verb: 'get' | 'list' | 'watch' | 'write' | 'other';
  readonly resource: string;
  readonly namespace: string | undefined;
  readonly name: string | undefined;
  readonly subresource: string;
  readonly userAgent: string;
  readonly query: URLSearchParams;
  /** The path with the current query. */
  url(): string;
}

/**
 * What to do with the pending events of a watch: send all, send only the first, or end the watch with 410
 * Gone.
 */
export type Delivery = 'deliver' | 'deliver-one' | 'expire';

export function parseRequest(method: string, url: string, userAgent = ''): ApiRequest {
  const [path = '', search = ''] = url.split(/\?(.*)/s);
  const query = new URLSearchParams(search);
  const original = query.toString();
  // Handle two special cases: old clients put "watch" in the path, and a namespace's `status` and `finalize`
  // subresources look like namespaced resources.
  const plain = path.replace(/^(\/api\/[^/]+|\/apis\/[^/]+\/[^/]+)\/watch\//, '$1/').replace(/\/$/, '');
  const [, own, ofNamespace] = /^\/api\/v1\/namespaces\/([^/]+)\/(status|finalize)$/.exec(plain) ?? [];
  const parts =
    own === undefined
      ? attempt(() => parseApiPath(plain))
      : { group: '', resource: 'namespaces', namespace: undefined, name: own, subresource: ofNamespace };
  const subresource = parts?.subresource ?? '';
  const isWatch = path.replace(/\/$/, '') !== plain || isOn(query, 'watch');
  const verbOf = (): ApiRequest['verb'] => {
    if (parts === undefined || /^(proxy|log|exec|attach|portforward)\b/.test(subresource)) return 'other';
    if (method !== 'GET') return query.has('dryRun') ? 'other' : 'write';
    return isWatch ? 'watch' : parts.name === undefined ? 'list' : 'get';
  };
  return {
    method,
    verb: verbOf(),
    resource: parts === undefined ? '' : qualifiedResource(parts),
    namespace: parts?.namespace,
    name: parts?.name,
    subresource,
    userAgent,
    query,
    url: () => (query.toString() === original ? url : `${path}?${query.toString()}`),
  };
}

export function isOn(query: URLSearchParams, name: string): boolean {
  return !/^(|0|false)$/i.test(query.get(name) ?? '');
}

/**
 * Reports whether the request is a list with `resourceVersion=0`. Only such a list may be served stale data;
 * a list without a `resourceVersion` must be up to date.
 */
export function permitsStaleList({ verb, query }: ApiRequest): boolean {
  return verb === 'list' && query.get('resourceVersion') === '0' && !query.get('continue');
}

export interface Body {
  readonly kind?: string;
  readonly message?: string;
  readonly metadata?: Partial<ObjectMeta> | null;
  readonly spec?: Readonly<Record<string, unknown>> | null;
  readonly preconditions?: { readonly resourceVersion?: string } | null;
}

/** Decodes a JSON or protobuf body. Returns an empty object for any other format. */
export function decodeBody(body: Buffer): Body {
  const decode = () =>
    body[0] === 0x6b
      ? (objectOfProtobuf(body) ?? metadataOfProtobuf(body))
      : (JSON.parse(body.toString()) as object);
  return attempt(decode) ?? {};
}

/**
 * Reports whether the body is a Lease that expires, such as a leader election lock. Another candidate can
 * take over such a Lease once its holder stops renewing it.
 */
export function isExpiringLease({ spec }: Body): boolean {
  return Boolean(spec?.holderIdentity && spec.renewTime && spec.leaseDurationSeconds);
}

/**
 * Reads a Normal Event of either API group. Returns undefined for a Warning, which reports a problem rather
 * than an action.
 */
export function normalEventOf(body: Buffer): Omit<EventWrite, 'atMs'> | undefined {
  const event: Body & EventFields = decodeBody(body);
  const [name, uid] = [event.metadata?.name, (event.involvedObject ?? event.regarding)?.uid];
  if (event.type === 'Warning' || !name || !uid || !event.reason) return undefined;
  return { name, uid, reason: event.reason, count: event.series?.count || event.count || 1 };
}

interface EventFields {
  readonly type?: string;
  readonly reason?: string;
  readonly count?: number;
  readonly series?: { readonly count?: number } | null;
  readonly involvedObject?: { readonly uid?: string };
  readonly regarding?: { readonly uid?: string };
}

/** Returns the write's `resourceVersion` precondition, if it has one. */
export function preconditionOf({ method }: ApiRequest, body: Buffer): string | undefined {
  if (method === 'POST') return undefined;
  const decoded = decodeBody(body);
  const version = Array.isArray(decoded)
    ? (decoded as { path?: string; value?: string }[]).find(
        (step) => step?.path === '/metadata/resourceVersion',
      )?.value
    : (decoded.preconditions ?? decoded.metadata)?.resourceVersion;
  return version || undefined;
}

/** Splits off the complete events of a watch: lines of JSON, or length-prefixed protobuf messages. */
export function splitFrames(bytes: Buffer, isProtobuf: boolean): { frames: Buffer[]; rest: Buffer } {
  const frames: Buffer[] = [];
  for (let rest = bytes; ;) {
    const length = isProtobuf ? 4 + (rest.length < 4 ? 0 : rest.readUInt32BE(0)) : rest.indexOf('\n') + 1;
    if (length === 0 || length > rest.length) return { frames, rest };
    frames.push(rest.subarray(0, length));
    rest = rest.subarray(length);
  }
}
