import { createHash } from 'node:crypto';
import { createReadStream, createWriteStream } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import https from 'node:https';
import { text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { getCACertificates } from 'node:tls';
import { createGunzip } from 'node:zlib';
import { errorMessage, harmless } from '@kubelab/component-base';
import { http } from '@kubelab/component-base/http';

const SILENCE_MS = 30_000;
const REDIRECTS_MAX = 5;

/** Downloads `url` to `path`, and throws if the file's SHA-256 does not match the published `.sha256` file. */
export async function download(url: string, path: string, env: NodeJS.ProcessEnv): Promise<void> {
  const proxyEnv = proxiesOf(env);
  const hash = createHash('sha256');
  let published: string | undefined;
  try {
    published = /^[0-9a-f]{64}\b/i.exec((await text(await get(`${url}.sha256`, proxyEnv))).trim())?.[0];
    if (published === undefined) throw new Error('the checksum file contains no SHA-256 hash');
    const body = (await get(url, proxyEnv)).on('data', (chunk: Buffer) => hash.update(chunk));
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

/**
 * Reads the proxy environment variables. Adds `http://` to proxy URLs that have no scheme, because Node.js requires a scheme, although curl
 * and Go do not.
 */
function proxiesOf(env: NodeJS.ProcessEnv): Record<string, string> {
  const read = (name: string) => env[name] || env[name.toUpperCase()] || '';
  const url = (proxy: string) => (proxy === '' || proxy.includes('://') ? proxy : `http://${proxy}`);
  return {
    http_proxy: url(read('http_proxy')),
    https_proxy: url(read('https_proxy')),
    no_proxy: read('no_proxy'),
  };
}

async function get(start: string, proxyEnv: Record<string, string>): Promise<IncomingMessage> {
  let url = new URL(start);
  for (let redirects = 0; redirects <= REDIRECTS_MAX; redirects++) {
    const response = await send(url, proxyEnv);
    const { statusCode = 0, headers } = response;
    if (statusCode === 200) return response;
    response.destroy();
    if (headers.location === undefined) throw new Error(`${url.host} returned ${statusCode}`);
    const next = new URL(headers.location, url);
    if (url.protocol === 'https:' && next.protocol !== 'https:')
      throw new Error(`${url.host} redirects to an address without TLS`);
    url = next;
  }
  throw new Error(`${url.host} redirects more than ${REDIRECTS_MAX} times`);
}

function send(url: URL, proxyEnv: Record<string, string>): Promise<IncomingMessage> {
  const isTls = url.protocol === 'https:';
  const options = { proxyEnv, timeout: SILENCE_MS };
  // Also trust the system's CAs, because a corporate proxy's CA is usually only in the system trust store.
  const agent = isTls
    ? new https.Agent({ ...options, ca: [...getCACertificates(), ...getCACertificates('system')] })
    : new http.Agent(options);
  return new Promise((resolve, reject) => {
    const request = (isTls ? https : http).get(url, { agent }, resolve).on('error', reject);
    request.once('timeout', () =>
      request.destroy(new Error(`${url.host} did not respond for ${SILENCE_MS / 1000} s`)),
    );
  });
}
