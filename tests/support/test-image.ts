import { createHash, randomBytes } from 'node:crypto';
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { basename } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { pack } from 'tar-stream';

/**
 * The name of a test image with a web server on port 8080, which responds with its pod's name and the
 * client's address. The image is built from this machine's static BusyBox, without a container engine, in the
 * `docker save` format.
 */
export const TEST_IMAGE = 'kubelab-test/web:1';

const BUSYBOX_PLACES = ['/bin/busybox', '/usr/bin/busybox'];

export function findBusybox(): string | undefined {
  return BUSYBOX_PLACES.find((path) => existsSync(path) && isStatic(path));
}

function isStatic(path: string): boolean {
  try {
    return /not a dynamic executable|statically linked/.test(
      execFileSync('sh', ['-c', `ldd ${path} 2>&1 || true`], { encoding: 'utf8' }),
    );
  } catch {
    return false;
  }
}

/** The shell runs as PID 1, so it only exits on SIGTERM if it installs a handler. */
const SERVE = 'trap "exit 0" TERM; httpd -f -p 0.0.0.0:8080 -h /www & wait';
const WHO = '#!/bin/sh\nprintf "Content-Type: text/plain\\r\\n\\r\\n%s %s\\n" "$(hostname)" "$REMOTE_ADDR"\n';

export interface TestImageOptions {
  readonly name?: string;
  /** Random bytes that make the image bigger. */
  readonly fillBytes?: number;
  /** The relative paths of more files, each of which contains its path. */
  readonly files?: readonly string[];
  /** Programs of this machine to put into `/bin`, along with their libraries. */
  readonly programs?: readonly string[];
}

export async function writeTestImage(
  path: string,
  busybox: string,
  { name = TEST_IMAGE, fillBytes = 0, files = [], programs = [] }: TestImageOptions = {},
): Promise<void> {
  const layer = await layerOf(busybox, fillBytes, files, programs);
  const config = configOf(layer);
  const configName = `${sha256(config)}.json`;
  const archive = pack();
  archive.entry({ name: configName }, config);
  archive.entry({ name: 'layer/layer.tar' }, layer);
  archive.entry(
    { name: 'manifest.json' },
    JSON.stringify([{ Config: configName, RepoTags: [name], Layers: ['layer/layer.tar'] }]),
  );
  archive.finalize();
  await writeFile(path, await buffer(archive));
}

/** Uploads a test image as `<repository>:1` to the registry on this loopback port, without an engine. */
export async function pushTestImage(
  port: number,
  repository: string,
  busybox: string,
  fillBytes: number,
): Promise<void> {
  const send = async (method: string, path: string, type: string, body: Buffer<ArrayBuffer>) => {
    const url = new URL(path, `http://127.0.0.1:${port}/v2/${repository}/`).href;
    // Do not reuse connections, because the registry may close an idle one while this process is hashing a
    // large layer.
    const response = await fetch(url, {
      method,
      headers: { 'content-type': type, connection: 'close' },
      body,
    });
    const text = await response.text();
    if (!response.ok) throw new Error(`${method} ${url}: ${response.status} ${text}`);
    return response.headers.get('location') ?? '';
  };
  const upload = async (mediaType: string, bytes: Buffer<ArrayBuffer>) => {
    const digest = `sha256:${sha256(bytes)}`;
    const location = await send('POST', 'blobs/uploads/', 'application/octet-stream', Buffer.alloc(0));
    const target = `${location}${location.includes('?') ? '&' : '?'}digest=${digest}`;
    await send('PUT', target, 'application/octet-stream', bytes);
    return { mediaType, digest, size: bytes.length };
  };
  const layer = await layerOf(busybox, fillBytes);
  const config = await upload('application/vnd.oci.image.config.v1+json', Buffer.from(configOf(layer)));
  // Level 0 skips compression, which would not make random bytes any smaller.
  const layers = [await upload('application/vnd.oci.image.layer.v1.tar+gzip', gzipSync(layer, { level: 0 }))];
  const mediaType = 'application/vnd.oci.image.manifest.v1+json';
  const manifest = JSON.stringify({ schemaVersion: 2, mediaType, config, layers });
  await send('PUT', 'manifests/1', mediaType, Buffer.from(manifest));
}

export function configOf(layer: Buffer): string {
  const diffId = `sha256:${sha256(layer)}`;
  return JSON.stringify({
    architecture: process.arch === 'arm64' ? 'arm64' : 'amd64',
    os: 'linux',
    config: { Cmd: ['sh', '-c', SERVE], Env: ['PATH=/bin'], WorkingDir: '/' },
    rootfs: { type: 'layers', diff_ids: [diffId] },
    history: [{ created: '2026-01-01T00:00:00Z' }],
    created: '2026-01-01T00:00:00Z',
  });
}

export function layerOf(
  busybox: string,
  fillBytes: number,
  files: readonly string[] = [],
  programs: readonly string[] = [],
): Promise<Buffer> {
  const layer = pack();
  for (const folder of ['bin', 'www', 'www/cgi-bin', 'tmp', 'etc', 'root'])
    layer.entry({ name: `${folder}/`, type: 'directory', mode: 0o755 });
  layer.entry({ name: 'bin/busybox', mode: 0o755 }, readFileSync(busybox));
  const applets = execFileSync(busybox, ['--list'], { encoding: 'utf8' }).trim().split('\n');
  for (const applet of applets) {
    if (applet !== 'busybox') layer.entry({ name: `bin/${applet}`, type: 'symlink', linkname: 'busybox' });
  }
  layer.entry({ name: 'www/index.html' }, 'kubelab\n');
  layer.entry({ name: 'www/cgi-bin/who', mode: 0o755 }, WHO);
  layer.entry({ name: 'etc/passwd' }, 'root:x:0:0:root:/root:/bin/sh\nada:x:4321:4321::/tmp:/bin/sh\n');
  layer.entry({ name: 'etc/group' }, 'staff:x:5000:ada\n');
  for (const name of files) layer.entry({ name }, `${name}\n`);
  for (const program of programs) {
    layer.entry({ name: `bin/${basename(program)}`, mode: 0o755 }, readFileSync(program));
    for (const library of execFileSync('ldd', [program], { encoding: 'utf8' }).match(/\/\S+/g) ?? [])
      layer.entry({ name: library.slice(1), mode: 0o755 }, readFileSync(library));
  }
  if (fillBytes > 0) layer.entry({ name: 'fill' }, randomBytes(fillBytes));
  layer.finalize();
  return buffer(layer);
}

export function sha256(data: string | Buffer): string {
  return createHash('sha256').update(data).digest('hex');
}
