/**
 * Serves `/logs/…`: the files below /var/log, as in upstream's kubelet, and a service's log with `?query=`.
 */
import { createReadStream } from 'node:fs';
import { readdir, readFile, realpath, stat } from 'node:fs/promises';
import type { ServerResponse } from 'node:http';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { expecting, ifMissing } from '@kubelab/component-base/errors';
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
  if (real === undefined) throw new HttpError(404, '404 page not found');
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

/**
 * Resolves a request path to a real path in `folder`, unless it does not exist or a symlink leads outside.
 */
async function within(folder: string, path: string): Promise<string | undefined> {
  const ifNoFile = expecting('ENOENT', 'ENOTDIR', 'ELOOP', 'ENAMETOOLONG', 'ERR_INVALID_ARG_VALUE');
  const real = await realpath(join(folder, path)).catch(ifNoFile);
  const root = (await realpath(folder).catch(ifMissing)) ?? folder;
  return real !== undefined && contains(root, real) ? real : undefined;
}

/** Serves the services' journal entries, or else their log files. */
async function serveServices(
  places: NodeLogPlaces,
  query: LogQuery,
  response: ServerResponse,
): Promise<void> {
  if (places.hasJournal === true && (await isInJournal(query.services)))
    return sendJournal(query, response.writeHead(200, TEXT));
  const texts = await Promise.all(query.services.map((service) => fileLog(places, service, query)));
  response.writeHead(200, TEXT).end(texts.join(''));
}

/**
 * Reads `<service>.log`, `<service>/<service>.log` or `<service>`. As upstream, a problem is reported in the
 * text, because kubectl does not show the body of an error response.
 */
async function fileLog(
  { folder, hasJournal }: NodeLogPlaces,
  service: string,
  query: LogQuery,
): Promise<string> {
  const names = [`${service}.log`, `${service}/${service}.log`, service];
  const found = await Promise.all(names.map((name) => within(folder, name)));
  const file = found.find((path) => path !== undefined);
  if (file === undefined || !(await stat(file)).isFile()) {
    const advice = 'This node has no journal: use "kubelab logs", or create the lab with --init systemd.\n';
    return `\nlog not found for ${service}\n${hasJournal === true ? '' : advice}`;
  }
  if ((query.boot ?? query.sinceMs ?? query.untilMs) !== undefined)
    return `\n${service} logs to a file, to which boot, sinceTime and untilTime do not apply\n`;
  const { pattern = '', tailLines = Infinity } = query;
  const lines = (await readFile(file, 'utf8'))
    .trimEnd()
    .split('\n')
    .filter((line) => line.includes(pattern));
  return lines
    .slice(Math.max(0, lines.length - tailLines))
    .map((line) => `${line}\n`)
    .join('');
}

function text(name: string): string {
  return name.replace(/&/g, '&amp;').replace(/</g, '&lt;');
}
