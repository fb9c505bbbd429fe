/** Routes that transfer container files, for `docker cp` and `docker export`. */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { lstat, mkdtemp, readlink, rmdir } from 'node:fs/promises';
import { basename, dirname, join, posix } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { promisify } from 'node:util';
import { expecting, harmless } from '@kubelab/component-base/errors';
import { HttpError } from '../../http-error.ts';
import type { Exchange, Route } from './server.ts';

const run = promisify(execFile);
const LINKS_MAX = 40;
const TAR = 'application/x-tar';

export const archiveRoutes: readonly Route[] = [
  {
    on: 'HEAD /containers/{id}/archive',
    handle: withFiles(async (exchange, root, path) => {
      exchange.response.setHeader('X-Docker-Container-Path-Stat', await statHeader(root, path));
      exchange.reply(200);
    }),
  },
  {
    on: 'GET /containers/{id}/archive',
    handle: withFiles(async (exchange, root, path) => {
      exchange.response.setHeader('X-Docker-Container-Path-Stat', await statHeader(root, path));
      const place = join(await resolveWithin(root, dirname(path)), basename(path));
      const isFolder = /\/\.?$/.test(exchange.query.get('path') ?? '') && path !== '/';
      // For a symlink with a trailing slash, the target is archived under the link's name.
      const source = isFolder ? await resolveWithin(root, path) : place;
      const rename = `s|^${escaped(basename(source))}|${basename(path) || '.'}|`;
      const words =
        path === '/'
          ? ['-C', root, '.']
          : [`--transform=${rename};`, '-C', dirname(source), basename(source)];
      await send(exchange, ['--create', '--one-file-system', ...words]);
    }),
  },
  {
    on: 'PUT /containers/{id}/archive',
    handle: withFiles(async (exchange, root, path) => {
      const folder = await resolveWithin(root, path);
      if (!(await lstat(folder)).isDirectory())
        throw new HttpError(400, `extraction point is not a directory: ${path}`);
      const tar = spawn('tar', ['--extract', '--no-same-owner', '-C', folder], {
        stdio: ['pipe', 'ignore', 'pipe'],
      });
      let problem = '';
      tar.stderr.on('data', (chunk: Buffer) => (problem += chunk.toString('utf8')));
      const ended = new Promise<number | null>((resolve) => tar.once('close', resolve));
      await pipeline(exchange.request, tar.stdin).catch(harmless('tar reports an archive that ends early'));
      if ((await ended) !== 0) throw new HttpError(500, problem.trim() || 'failed to extract the archive');
      exchange.reply(200);
    }),
  },
  {
    on: 'GET /containers/{id}/export',
    handle: withFiles((exchange, root) => send(exchange, ['--create', '--one-file-system', '-C', root, '.'])),
  },
];

async function send({ stream, signal }: Exchange, words: readonly string[]): Promise<void> {
  const tar = spawn('tar', words, { stdio: ['ignore', 'pipe', 'ignore'], signal });
  await Promise.all([once(tar, 'close'), pipeline(tar.stdout, stream(TAR))]);
}

/** Calls `use` with the container's root folder and the path inside the container. */
function withFiles(use: (exchange: Exchange, root: string, path: string) => Promise<void>): Route['handle'] {
  return async (exchange) => {
    const { engine, parts, query } = exchange;
    const container = await engine.find(parts['id'] ?? '');
    const path = posix.resolve('/', query.get('path') ?? '/');
    if (container.pid !== 0) return use(exchange, `/proc/${container.pid}/root`, path);
    const folder = await mkdtemp(join(engine.folder, 'files-'));
    const [command = 'mount', ...words] = await engine.ctr.mountCommand(container.snapshot, folder);
    await run(command, words);
    try {
      await use(exchange, folder, path);
    } finally {
      await run('umount', [folder]);
      await rmdir(folder);
    }
  };
}

/**
 * Resolves symlinks as the container would: absolute links start at its root, and no link can escape the
 * root.
 */
export async function resolveWithin(root: string, path: string): Promise<string> {
  let links = 0;
  let place = '/';
  const rest = path.split('/');
  for (let part = rest.shift(); part !== undefined; part = rest.shift()) {
    const next = posix.resolve('/', place, part);
    const info = await lstat(join(root, next)).catch(expecting('ENOENT', 'ENOTDIR'));
    if (info === undefined) throw new HttpError(404, `Could not find the file ${path} in container`);
    if (!info.isSymbolicLink()) {
      place = next;
      continue;
    }
    if (++links > LINKS_MAX) throw new HttpError(400, `${path} has too many levels of symbolic links`);
    const target = await readlink(join(root, next));
    rest.unshift(...target.split('/'));
    if (target.startsWith('/')) place = '/';
  }
  return join(root, place);
}

/** The file type bits of Go's `fs.FileMode`, which Docker clients expect. */
const GO_MODE = { folder: 2 ** 31, link: 2 ** 27 } as const;

async function statHeader(root: string, path: string): Promise<string> {
  const place = join(await resolveWithin(root, dirname(path)), basename(path));
  const info = await lstat(place).catch(expecting('ENOENT', 'ENOTDIR'));
  if (info === undefined) throw new HttpError(404, `Could not find the file ${path} in container`);
  const isLink = info.isSymbolicLink();
  const kind = info.isDirectory() ? GO_MODE.folder : isLink ? GO_MODE.link : 0;
  const stat = {
    name: basename(path) || '/',
    size: info.size,
    mode: kind + (info.mode & 0o777),
    mtime: info.mtime.toISOString(),
    linkTarget: isLink ? posix.resolve(dirname(path), await readlink(place)) : '',
  };
  return Buffer.from(JSON.stringify(stat)).toString('base64');
}

function escaped(text: string): string {
  return text.replaceAll(/[.*[\]^$\\|]/g, '\\$&');
}
