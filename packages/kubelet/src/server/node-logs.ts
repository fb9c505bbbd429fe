/** Serves `/logs/…`: the files below /var/log, as in upstream's kubelet, and a service's log with `?query=`. */
import { createReadStream } from 'node:fs';
import { readdir, readFile, realpath, stat } from 'node:fs/promises';
import type { ServerResponse } from 'node:http';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { listRemovedLogs } from '../logs/removed-logs.ts';
import { contains } from '../volumes/host-path.ts';
import { HttpError } from '../http-error.ts';
import { isInJournal, type LogQuery, parseLogQuery, sendJournal } from './log-query.ts';

export interface NodeLogPlaces {
  /** `/var/log` */
  readonly folder: string;
  /** `/var/log/removed-pods` */
  readonly removedPods: string;
  /** Whether the node runs journald. */
  readonly hasJournal?: boolean;
}

const TEXT = { 'Content-Type': 'text/plain; charset=utf-8' };

export async function serveNodeLogs(
  places: NodeLogPlaces,
  url: URL,
  response: ServerResponse,
): Promise<void> {
  const query = url.searchParams.get('query');
  const isFile = query?.includes('/') === true && url.searchParams.size === 1;
  if (query !== null && !isFile) return serveServices(places, parseLogQuery(url.searchParams), response);
  const path = query ?? decodeURIComponent(url.pathname.replace(/^\/logs\/?/, ''));
  if (path === 'removed-pods.json') {
    response.writeHead(200, { 'Content-Type': 'application/json' });
    response.end(JSON.stringify(await listRemovedLogs(places.removedPods)));
    return;
  }
  const real = await within(places.folder, path);
  const info = await stat(real);
  if (info.isFile()) {
    response.writeHead(200, TEXT);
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

/** Serves the services' journal entries. If the journal has none, searches `<service>.log`, `<service>/<service>.log` and `<service>`. */
async function serveServices(
  { folder, hasJournal }: NodeLogPlaces,
  query: LogQuery,
  response: ServerResponse,
): Promise<void> {
  const { services, pattern = '', tailLines = Infinity } = query;
  if (hasJournal === true && (await isInJournal(services)))
    return sendJournal(query, response.writeHead(200, TEXT));
  const texts: string[] = [];
  for (const service of services) {
    const names = [`${service}.log`, `${service}/${service}.log`, service];
    const found = await Promise.all(names.map((name) => within(folder, name).catch(() => undefined)));
    const file = found.find((path) => path !== undefined);
    const advice =
      hasJournal === true ? '' : ', which has no journal. Use "kubelab logs", or a lab with --init systemd';
    if (file === undefined) throw new HttpError(404, `log of "${service}" not found on the node${advice}`);
    const lines = (await readFile(file, 'utf8')).trimEnd().split('\n');
    const wanted = lines.filter((line) => line.includes(pattern));
    texts.push(
      wanted
        .slice(Math.max(0, wanted.length - tailLines))
        .map((line) => `${line}\n`)
        .join(''),
    );
  }
  if ((query.boot ?? query.sinceMs ?? query.untilMs) !== undefined)
    throw new HttpError(
      400,
      'boot, sinceTime and untilTime apply only to the journal, but the query resolved to log files',
    );
  response.writeHead(200, TEXT).end(texts.join(''));
}

function text(name: string): string {
  return name.replace(/&/g, '&amp;').replace(/</g, '&lt;');
}
