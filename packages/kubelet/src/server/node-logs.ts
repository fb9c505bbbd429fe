/** Serves `/logs/…`: the files below /var/log, as in upstream's kubelet, and a service's log with `?query=`. */
import { createReadStream } from 'node:fs';
import { readdir, readFile, realpath, stat } from 'node:fs/promises';
import type { ServerResponse } from 'node:http';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { listRemovedLogs } from '../logs/removed-logs.ts';
import { contains } from '../volumes/host-path.ts';
import { HttpError } from '../http-error.ts';

export interface NodeLogPlaces {
  /** `/var/log` */
  readonly folder: string;
  /** `/var/log/removed-pods` */
  readonly removedPods: string;
}

const LINES_MAX = 100_000;
const SERVICE = /^[\w.@-]{1,256}$/;

export async function serveNodeLogs(
  places: NodeLogPlaces,
  url: URL,
  response: ServerResponse,
): Promise<void> {
  const services = url.searchParams.getAll('query');
  if (services.length > 0) return serveService(places, services, url.searchParams, response);
  const path = decodeURIComponent(url.pathname.replace(/^\/logs\/?/, ''));
  if (path === 'removed-pods.json') {
    response.writeHead(200, { 'Content-Type': 'application/json' });
    response.end(JSON.stringify(await listRemovedLogs(places.removedPods)));
    return;
  }
  const real = await within(places.folder, path);
  const info = await stat(real);
  if (info.isFile()) {
    response.writeHead(200, { 'Content-Type': 'text/plain; charset=utf-8' });
    await pipeline(createReadStream(real), response);
    return;
  }
  const entries = await readdir(real, { withFileTypes: true });
  const names = entries.map((entry) => `${entry.name}${entry.isDirectory() ? '/' : ''}`).toSorted();
  response.writeHead(200, { 'Content-Type': 'text/html; charset=utf-8' });
  response.end(
    `<pre>\n${names.map((name) => `<a href="${encodeURI(name)}">${text(name)}</a>\n`).join('')}</pre>\n`,
  );
}

/** Resolves a request path to a real path in `folder`. Throws a 404 error if it does not exist or a symlink leads outside the folder. */
async function within(folder: string, path: string): Promise<string> {
  const [root, real] = await Promise.all([
    realpath(folder).catch(() => folder),
    realpath(join(folder, path)).catch(() => undefined),
  ]);
  if (real === undefined || !contains(root, real)) throw new HttpError(404, '404 page not found');
  return real;
}

/** Searches `<service>.log`, `<service>/<service>.log` or `<service>` below /var/log, as upstream does for services without a journal. */
async function serveService(
  { folder }: NodeLogPlaces,
  services: readonly string[],
  query: URLSearchParams,
  response: ServerResponse,
): Promise<void> {
  const tail = Number(query.get('tailLines') ?? LINES_MAX);
  if (!Number.isInteger(tail) || tail < 0 || tail > LINES_MAX)
    throw new HttpError(400, `tailLines must be a number from 0 to ${LINES_MAX}`);
  const pattern = query.get('pattern');
  const texts: string[] = [];
  for (const service of services) {
    if (!SERVICE.test(service)) throw new HttpError(400, `invalid query "${service}"`);
    const names = [`${service}.log`, `${service}/${service}.log`, service];
    const found = await Promise.all(names.map((name) => within(folder, name).catch(() => undefined)));
    const file = found.find((path) => path !== undefined);
    if (file === undefined) throw new HttpError(404, `log of "${service}" not found on the node`);
    const lines = (await readFile(file, 'utf8')).trimEnd().split('\n');
    const wanted = pattern === null ? lines : lines.filter((line) => line.includes(pattern));
    texts.push(...wanted.slice(tail === 0 ? wanted.length : -tail));
  }
  response.writeHead(200, { 'Content-Type': 'text/plain; charset=utf-8' });
  response.end(texts.map((line) => `${line}\n`).join(''));
}

function text(name: string): string {
  return name.replace(/&/g, '&amp;').replace(/</g, '&lt;');
}
