import { createHash } from 'node:crypto';
import { setImmediate } from 'node:timers/promises';
import { promisify } from 'node:util';
import { gzip, type ZlibOptions } from 'node:zlib';
import { must } from '@kubelab/component-base';
import type { OpenapiIndex, RemoteDocument } from '@kubelab/api/server';
import type { Aggregator } from '../aggregation/aggregator.ts';
import type { Served } from '../objects/served.ts';
import type { BodyResponse } from '../request/messages.ts';
import { body, jsonBody, withHeaders } from '../respond/body.ts';
import type { NonResourceRoute } from './handler.ts';
import { versionDocument } from './version.ts';

const IMMUTABLE_SECONDS = 31_536_000;

/**
 * Returns the routes for `/openapi/v3` (an index, and one document per group version) and `/openapi/v2` (a
 * single document).
 */
export function openapiRoutes(
  clock: { now(): number },
  served: Served,
  aggregator: Aggregator,
): NonResourceRoute[] {
  const documents = new KnownDocuments(served, aggregator);
  return [
    {
      path: '/openapi/v2',
      handle: async ({ headers }) => {
        const { V2_PROTOBUF, writeOpenapiV2 } = await import('@kubelab/api/server');
        // kubectl still sends the old form of this media type, with `v2@v1` instead of `v2.v1`. An `@` is not
        // valid in a media type.
        const isProtobuf = headers.accept?.replace('v2@v1', 'v2.v1').includes(V2_PROTOBUF) === true;
        const form = isProtobuf ? 'protobuf' : 'json';
        const contentType = isProtobuf ? V2_PROTOBUF : 'application/json';
        const answer = (code: number, etag: string, bytes: Buffer, encoding = {}): BodyResponse =>
          withHeaders(body(code, contentType, bytes), { etag, vary: 'Accept-Encoding, Accept', ...encoding });
        const isZipped = headers['accept-encoding']?.includes('gzip') === true;
        const known = documents.get(form);
        if (known !== undefined && headers['if-none-match'] === known.etag)
          return answer(304, known.etag, NOTHING);
        if (isZipped && known?.zipped !== undefined) return answer(200, known.etag, known.zipped, ZIPPED);
        let state = documents.state();
        const write = async () =>
          must(await written(served, (all) => writeOpenapiV2(form, all, state.documents)), 'a document');
        let document = await write();
        // The first build is slow, so an aggregated server may have been added meanwhile. A second build
        // reuses the cached parts.
        if (!documents.isCurrent(state)) {
          state = documents.state();
          document = await write();
        }
        const isSame = known !== undefined && documents.isCurrent(state);
        const etag = isSame ? known.etag : `"${await digest(document)}"`;
        if (headers['if-none-match'] === etag) return answer(304, etag, NOTHING);
        const zipped = isZipped ? await zip(document, FAST) : undefined;
        documents.set(form, state, { etag, zipped });
        return zipped === undefined ? answer(200, etag, document) : answer(200, etag, zipped, ZIPPED);
      },
    },
    {
      path: '/openapi/v3',
      below: true,
      handle: async (request, info) => {
        const { openapiV3Hash, openapiV3Index, writeOpenapiV3 } = await import('@kubelab/api/server');
        if (info.path === '/openapi/v3') {
          const index = jsonBody(200, withOtherDocuments(openapiV3Index(served.all), aggregator));
          const etag = `"${await digest(index.body)}"`;
          const isKnown = request.headers['if-none-match'] === etag;
          return withHeaders(isKnown ? { ...index, code: 304, body: NOTHING } : index, { etag });
        }
        const path = info.path.slice('/openapi/v3/'.length);
        if (path === 'version') return jsonBody(200, versionDocument());
        const converted = aggregator.convertedDocument(path);
        if (converted !== undefined) return body(200, 'application/json', Buffer.from(converted));
        let hash = openapiV3Hash(path, served.all);
        if (request.headers['if-none-match'] === `"${hash}"`)
          return withHeaders(body(304, 'application/json', NOTHING), { etag: `"${hash}"`, vary: 'Accept' });
        const document = await written(served, (all) => {
          hash = openapiV3Hash(path, all);
          return writeOpenapiV3(path, all);
        });
        if (document === undefined) return undefined;
        const response = body(200, 'application/json', document);
        const etag = `"${hash}"`;
        // A client that requests a document by its hash may cache it forever.
        const isPinned = request.query.get('hash') === hash;
        const expires = new Date(clock.now() + IMMUTABLE_SECONDS * 1000).toUTCString();
        const caching = isPinned ? { 'cache-control': 'public, immutable', expires } : {};
        return withHeaders(response, { etag, vary: 'Accept', ...caching });
      },
    },
  ];
}

const NOTHING = Buffer.alloc(0);
const ZIPPED = { 'content-encoding': 'gzip' };
const FAST = { level: 1 };
const zip = promisify<Buffer, ZlibOptions, Buffer>(gzip);

/** The inputs from which the OpenAPI v2 document is built. */
interface State {
  readonly version: number;
  readonly documents: readonly RemoteDocument[];
}

interface Known {
  readonly etag: string;
  /**
   * The compressed document, if a client has requested it. The uncompressed one is many times larger, so it
   * is not cached.
   */
  readonly zipped: Buffer | undefined;
}

/**
 * Caches the ETag and compressed form of each OpenAPI v2 document until something changes, so that
 * conditional requests are cheap.
 */
class KnownDocuments {
  readonly #served: Served;
  readonly #aggregator: Aggregator;
  readonly #known = new Map<string, State & Known>();

  constructor(served: Served, aggregator: Aggregator) {
    this.#served = served;
    this.#aggregator = aggregator;
  }

  state(): State {
    return { version: this.#served.version, documents: this.#aggregator.documents };
  }

  get(form: string): Known | undefined {
    const known = this.#known.get(form);
    return known !== undefined && this.isCurrent(known) ? known : undefined;
  }

  /**
   * Caches a document, unless the served resources or the aggregated documents have changed since `state` was
   * read.
   */
  set(form: string, state: State, { etag, zipped = this.get(form)?.zipped }: Known): void {
    if (this.isCurrent(state)) this.#known.set(form, { ...state, etag, zipped });
  }

  isCurrent({ version, documents }: State): boolean {
    const now = this.state();
    return (
      version === now.version &&
      documents.length === now.documents.length &&
      documents.every((document, i) => document === now.documents[i])
    );
  }
}

/**
 * Builds a document in chunks and lets other requests run in between, because building takes seconds if there
 * are many custom resources. Restarts if the served resources change meanwhile; only the changed chunks are
 * rebuilt.
 */
async function written(
  served: Served,
  write: (all: Served['all']) => Generator<void, Buffer[]> | undefined,
): Promise<Buffer | undefined> {
  for (;;) {
    const { version } = served;
    const work = write(served.all);
    if (work === undefined) return undefined;
    while (served.version === version) {
      const { done, value } = work.next();
      if (done === true) return joined(value);
      await setImmediate();
    }
  }
}

const PART_BYTES_MAX = 1 << 20;

/** Computes the SHA-512 hash in chunks, yielding to the event loop between them. */
async function digest(bytes: Uint8Array): Promise<string> {
  const hash = createHash('sha512');
  for (let at = 0; at < bytes.length; at += PART_BYTES_MAX) {
    hash.update(bytes.subarray(at, at + PART_BYTES_MAX));
    await setImmediate();
  }
  return hash.digest('hex').toUpperCase();
}

/**
 * Concatenates the buffers, yielding to the event loop periodically, because copying tens of megabytes is
 * slow.
 */
async function joined(parts: readonly Buffer[]): Promise<Buffer> {
  const all = Buffer.allocUnsafe(parts.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  let pauseAt = PART_BYTES_MAX;
  for (const part of parts) {
    if (at > pauseAt) {
      await setImmediate();
      pauseAt = at + PART_BYTES_MAX;
    }
    at += part.copy(all, at);
  }
  return all;
}

/**
 * Adds the documents of `/version` and of aggregated servers to the index. Requests for the latter are
 * forwarded.
 */
function withOtherDocuments(index: OpenapiIndex, { remote }: Aggregator): OpenapiIndex {
  const added = remote.flatMap(({ group, version, openapi }) =>
    openapi === undefined ? [] : [[`apis/${group}/${version}`, { serverRelativeURL: openapi }] as const],
  );
  const version = { serverRelativeURL: '/openapi/v3/version' };
  return { paths: { ...index.paths, ...Object.fromEntries(added), version } };
}
