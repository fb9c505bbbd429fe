import { createHash } from 'node:crypto';
import { createReadStream, createWriteStream } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { createGunzip } from 'node:zlib';
import { errorMessage, harmless } from '@kubelab/component-base';
import {
  createAgent,
  followRedirects,
  proxyUrl,
  send,
  trustedAuthorities,
} from '@kubelab/component-base/download';

const SILENCE_MS = 30_000;

/**
 * Downloads `url` to `path`, and throws if the file's SHA-256 does not match the published `.sha256` file.
 */
export async function download(url: string, path: string, env: NodeJS.ProcessEnv): Promise<void> {
  const hash = createHash('sha256');
  let published: string | undefined;
  try {
    published = /^[0-9a-f]{64}\b/i.exec((await text(await get(`${url}.sha256`, env))).trim())?.[0];
    if (published === undefined) throw new Error('the checksum file contains no SHA-256 hash');
    const body = (await get(url, env)).on('data', (chunk: Buffer) => hash.update(chunk));
    await pipeline(body, createWriteStream(path));
  } catch (error) {
    throw new Error(`cannot download ${url}: ${errorMessage(error)}`, { cause: error });
  }
  const actual = hash.digest('hex');
  if (actual !== published.toLowerCase())
    throw new Error(`checksum mismatch for ${url}: its SHA-256 is ${actual}, expected ${published}`);
}

/** Writes one file of a `.tar.gz` archive to `target`. Returns false if the archive has no such file. */
export async function unpackEntry(archive: string, name: string, target: string): Promise<boolean> {
  const entries = (await import('tar-stream')).extract();
  pipeline(createReadStream(archive), createGunzip(), entries).catch(
    harmless('the loop below throws the same error'),
  );
  for await (const entry of entries) {
    if (entry.header.name === name && entry.header.type === 'file') {
      await pipeline(entry, createWriteStream(target));
      return true;
    }
    entry.resume();
  }
  return false;
}

async function get(start: string, env: NodeJS.ProcessEnv): Promise<IncomingMessage> {
  const read = (name: string) => env[name] || env[name.toUpperCase()] || '';
  const proxyEnv = {
    http_proxy: proxyUrl(read('http_proxy')),
    https_proxy: proxyUrl(read('https_proxy')),
    no_proxy: read('no_proxy'),
  };
  const options = { proxyEnv, ca: trustedAuthorities(), keepAlive: false };

  const { url, response } = await followRedirects(new URL(start), (next) =>
    send(next, { agent: createAgent(next, options) }, SILENCE_MS),
  );
  if (response.statusCode === 200) return response;
  response.destroy();
  throw new Error(`${url.host} returned ${response.statusCode}`);
}
