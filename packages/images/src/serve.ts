import { createReadStream } from 'node:fs';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { type ImageStore, inspectInEngine, saveFromEngine } from '@kubelab/lab/images';
import { openToolbox, TOOLBOX_IMAGE } from './toolbox.ts';

/**
 * The placeholder id reported for the toolbox image. Kubelets treat it as matching any image. The real id is only known after the image is
 * packed, which may take longer than a kubelet waits for a response.
 */
const UNKNOWN_ID = { id: 'any' };

/**
 * Serves images to nodes. `GET /v1/images/inspect?name=` returns `{id}`, and `GET /v1/images/save?name=` returns a `docker save` archive.
 * Both return 404 for an unknown image. IMG-1: only nodes (`system:node:…`) are served.
 *
 * The host's container engine is asked first, because it has the latest build of an image. The toolbox image is built on demand if the user
 * has no image of that name. With `&scope=loaded`, only images that were loaded into the lab are served.
 */
export function serveImages(store: ImageStore) {
  return async (identity: string, request: IncomingMessage, response: ServerResponse): Promise<void> => {
    if (!identity.startsWith('system:node:'))
      return void response.writeHead(403).end('only nodes are served\n');
    const url = new URL(request.url ?? '/', 'https://images');
    const name = url.searchParams.get('name') ?? '';
    if (request.method !== 'GET' || name === '')
      return void response.writeHead(400).end('GET with ?name= is expected\n');
    const isLoadedOnly = url.searchParams.get('scope') === 'loaded';
    switch (url.pathname) {
      case '/v1/images/inspect':
        return inspect(name, isLoadedOnly, response);
      case '/v1/images/save':
        return save(name, isLoadedOnly, response);
      default:
        response.writeHead(404).end();
    }
  };

  async function inspect(name: string, isLoadedOnly: boolean, response: ServerResponse): Promise<void> {
    const own = name === TOOLBOX_IMAGE ? UNKNOWN_ID : undefined;
    const found = isLoadedOnly
      ? await store.find(name)
      : ((await inspectInEngine(name)) ?? (await store.find(name)) ?? own);
    if (found === undefined) response.writeHead(404).end();
    else
      response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify({ id: found.id }));
  }

  async function save(name: string, isLoadedOnly: boolean, response: ServerResponse): Promise<void> {
    const archive = await (isLoadedOnly ? openStored(name) : open(name));
    if (archive === undefined) return void response.writeHead(404).end();
    response.writeHead(200, { 'content-type': 'application/x-tar' });
    await pipeline(archive, response);
  }

  async function open(name: string): Promise<Readable | undefined> {
    const fromEngine = (await inspectInEngine(name)) === undefined ? undefined : await saveFromEngine(name);
    if (fromEngine !== undefined) return fromEngine;
    return (await openStored(name)) ?? (name === TOOLBOX_IMAGE ? openToolbox() : undefined);
  }

  async function openStored(name: string): Promise<Readable | undefined> {
    const stored = await store.find(name);
    return stored === undefined ? undefined : createReadStream(store.path(stored));
  }
}
