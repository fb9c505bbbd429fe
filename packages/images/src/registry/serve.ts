import type { IncomingMessage, ServerResponse } from 'node:http';
import { pipeline } from 'node:stream/promises';
import { readAtMost } from '@kubelab/component-base';
import { freeChunks } from '@kubelab/component-base/free-chunks';
import { RegistryStore } from './store.ts';

const MANIFEST_BYTES_MAX = 4 << 20;
const PATH = /^\/v2\/(.+?)\/(blobs\/uploads|blobs|manifests|tags)\/([^/]*)$/;
/** There is no DELETE: images are only removed together with the lab. */
const METHODS: Readonly<Record<string, readonly string[]>> = {
  'blobs/uploads': ['POST', 'PATCH', 'PUT', 'GET'],
  blobs: ['GET', 'HEAD'],
  manifests: ['GET', 'HEAD', 'PUT'],
  tags: ['GET', 'HEAD'],
};

/**
 * Serves `docker push` and `docker pull` according to the OCI distribution specification. Supports monolithic
 * and chunked blob uploads, and manifests by tag or digest.
 */
export function serveRegistry(store: RegistryStore) {
  return async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const url = new URL(request.url ?? '/', 'http://registry');
    response.setHeader('docker-distribution-api-version', 'registry/2.0');
    if (url.pathname === '/v2/' || url.pathname === '/v2') return void response.end('{}');
    if (url.pathname === '/v2/_catalog') return json(response, { repositories: await store.repositories() });
    const [, repository = '', kind, rest = ''] = PATH.exec(url.pathname) ?? [];
    // This 404 also tells clients that the registry has no OCI referrers API, so they store signatures under
    // tags instead.
    if (kind === undefined) return refuse(response, 404, 'UNSUPPORTED', 'the registry has no such path');
    if (!RegistryStore.isName(repository))
      return refuse(response, 400, 'NAME_INVALID', 'invalid repository name');
    if (!METHODS[kind]?.includes(request.method ?? ''))
      return refuse(response, 405, 'UNSUPPORTED', `method ${request.method} is not allowed for this path`);
    switch (kind) {
      case 'tags': {
        const tags = await store.tags(repository);
        return tags === undefined
          ? refuse(response, 404, 'NAME_UNKNOWN', 'repository not known to registry')
          : json(response, { name: repository, tags });
      }
      case 'manifests':
        return manifests(request, response, repository, rest);
      case 'blobs':
        return blob(request, response, rest);
      default:
        return upload(request, response, repository, rest, url);
    }
  };

  async function manifests(
    request: IncomingMessage,
    response: ServerResponse,
    repository: string,
    reference: string,
  ): Promise<void> {
    if (!RegistryStore.isReference(reference)) return refuse(response, 400, 'TAG_INVALID', 'invalid tag');
    if (request.method === 'PUT') {
      const content = await readAtMost(request, MANIFEST_BYTES_MAX);
      if (content === undefined) return refuse(response, 413, 'SIZE_INVALID', 'the manifest is too large');
      const mediaType = request.headers['content-type'] ?? 'application/vnd.oci.image.manifest.v1+json';
      const digest = await store.putManifest(repository, reference, mediaType, content);
      if (digest === undefined)
        return refuse(response, 400, 'DIGEST_INVALID', 'the manifest does not match the digest');
      return created(response, `/v2/${repository}/manifests/${digest}`, digest);
    }
    const found = await store.manifest(repository, reference);
    if (found === undefined) return refuse(response, 404, 'MANIFEST_UNKNOWN', 'manifest unknown');
    response.writeHead(200, {
      'content-type': found.mediaType,
      'content-length': found.content.length,
      'docker-content-digest': found.digest,
    });
    response.end(request.method === 'HEAD' ? undefined : found.content);
  }

  async function blob(request: IncomingMessage, response: ServerResponse, digest: string): Promise<void> {
    const size = RegistryStore.isDigest(digest) ? await store.blobSize(digest) : undefined;
    if (size === undefined) return refuse(response, 404, 'BLOB_UNKNOWN', 'blob unknown to registry');
    response.writeHead(200, {
      'content-type': 'application/octet-stream',
      'content-length': size,
      'docker-content-digest': digest,
    });
    if (request.method === 'HEAD') response.end();
    else await pipeline(store.readBlob(digest), freeChunks, response);
  }

  async function upload(
    request: IncomingMessage,
    response: ServerResponse,
    repository: string,
    given: string,
    url: URL,
  ): Promise<void> {
    const id = given === '' ? await store.begin() : given;
    const size = await store.append(id, request);
    if (size === undefined) return refuse(response, 404, 'BLOB_UPLOAD_UNKNOWN', 'no such upload');
    const digest = url.searchParams.get('digest');
    if (digest === null) {
      response.writeHead(202, {
        location: `/v2/${repository}/blobs/uploads/${id}`,
        range: `0-${Math.max(0, size - 1)}`,
        'docker-upload-uuid': id,
      });
      return void response.end();
    }
    if (!RegistryStore.isDigest(digest) || !(await store.finish(id, digest)))
      return refuse(response, 400, 'DIGEST_INVALID', 'the content does not match the digest');
    created(response, `/v2/${repository}/blobs/${digest}`, digest);
  }
}

export function json(response: ServerResponse, body: unknown): void {
  response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(body));
}

function created(response: ServerResponse, location: string, digest: string): void {
  response.writeHead(201, { location, 'docker-content-digest': digest }).end();
}

export function refuse(response: ServerResponse, status: number, code: string, message: string): void {
  response.writeHead(status, { 'content-type': 'application/json' });
  response.end(JSON.stringify({ errors: [{ code, message }] }));
}
