import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { hash } from 'node:crypto';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { promisify } from 'node:util';
import { zstdDecompressSync } from 'node:zlib';
import { readArchive } from '@kubelab/lab/images';
import { findProgram, run } from '@kubelab/lab/processes';
import { openToolbox, TOOLBOX_IMAGE } from './toolbox.ts';
import { toolboxLayer } from './toolbox-layer.ts';

const skip =
  process.platform === 'linux' && process.getuid?.() === 0 ? false : 'needs root on Linux for chroot';

const blobIn = (folder: string, digest: string) => join(folder, 'blobs', digest.replace(':', '/'));
const digestOf = (bytes: Buffer) => `sha256:${hash('sha256', bytes)}`;

test('without BusyBox, the toolbox is still a valid image whose programs have all their libraries', {
  skip,
}, async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'kubelab-toolbox-'));
  t.after(() => rm(folder, { recursive: true }));
  const [archive, programs, root] = [
    join(folder, 'toolbox.tar'),
    join(folder, 'programs'),
    join(folder, 'root'),
  ];
  await Promise.all([mkdir(programs), mkdir(root)]);
  for (const name of ['ldd', 'sh', 'cat'])
    await symlink((await findProgram(name)) ?? '', join(programs, name));
  const { PATH } = process.env;
  process.env.PATH = programs;
  await writeFile(archive, await openToolbox().finally(() => (process.env.PATH = PATH)));

  const [image] = (await readArchive(archive, folder)).images;
  assert.deepEqual(image?.tags, [TOOLBOX_IMAGE]);
  await run(['tar', '-xf', archive, '-C', folder]);
  const text = await readFile(blobIn(folder, image.id), 'utf8');
  const { rootfs, config } = JSON.parse(text) as {
    rootfs: { diff_ids: string[] };
    config: { Env: string[] };
  };
  const layer = blobIn(folder, rootfs.diff_ids[0] ?? '');
  assert.deepEqual(rootfs.diff_ids, [digestOf(await readFile(layer))]);

  await run(['tar', '-xf', layer, '-C', root]);
  assert.ok(!existsSync(join(root, 'bin/busybox')));
  await writeFile(join(root, 'etc/hosts'), '127.0.0.7 counter\n');
  const script = `node -e 'dns.lookup("counter", (_, found) => console.log(process.version, found))' | cat`;
  const chroot = (await findProgram('chroot')) ?? '';
  const said = await run(['env', '-i', ...config.Env, chroot, root, 'sh', '-c', script]);
  assert.equal(said, `${process.version} 127.0.0.7\n`);
});

test('the compressed toolbox is an OCI layout whose digests and sizes match its files', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'kubelab-toolbox-'));
  t.after(() => rm(folder, { recursive: true }));
  await writeFile(join(folder, 'toolbox.tar'), await openToolbox('zstd'));
  await run(['tar', '-xf', join(folder, 'toolbox.tar'), '-C', folder]);
  const read = async ({ digest, size }: { digest: string; size: number }) => {
    const bytes = await readFile(blobIn(folder, digest));
    assert.deepEqual([digestOf(bytes), bytes.length], [digest, size]);
    return bytes;
  };

  const { manifests } = JSON.parse(await readFile(join(folder, 'index.json'), 'utf8'));
  const { config, layers } = JSON.parse(String(await read(manifests[0])));
  const { rootfs } = JSON.parse(String(await read(config)));
  assert.equal(layers[0].mediaType, 'application/vnd.oci.image.layer.v1.tar+zstd');
  assert.deepEqual(rootfs.diff_ids, [digestOf(zstdDecompressSync(await read(layers[0])))]);
});

test('wget -T completes slow downloads, and times out on a server that does not respond', {
  skip: skip || ((await findProgram('busybox')) === undefined && 'busybox is not installed'),
}, async (t) => {
  const root = await mkdtemp(join(tmpdir(), 'kubelab-toolbox-'));
  const respond = async ({ url }: IncomingMessage, response: ServerResponse) => {
    if (url === '/silent') return;
    if (url === '/slow') for (let count = 0; count < 10; count++) await delay(300, response.write('.'));
    response.end('ok\n');
  };
  const server = createServer((request, response) => void respond(request, response)).listen(0, '127.0.0.1');
  t.after(() => server.close().closeAllConnections());
  t.after(() => rm(root, { recursive: true }));
  await once(server, 'listening');
  await writeFile(join(root, 'layer.tar'), (await toolboxLayer()).layer);
  await run(['sh', '-c', 'cd "$0" && tar -xf layer.tar && mkdir proc dev && : >dev/null', root]);
  const script = `
    wget -T 2 -qO- $0/; wget -qT2 -O - $0/; wget -q -U -T --timeout=2 -O- $0/; timeout 20 wget -qO- $0/ -T 2; busybox wget -qO- $0/
    wget -T 2 -qO- $0/slow
    wget -T 1 -qO- $0/silent 2>&1; echo $?`;
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const words = [
    '--pid',
    '--fork',
    '--mount',
    'sh',
    '-c',
    'mount -t proc proc "$0/proc" && exec chroot "$0" "$@"',
    root,
    '/bin/env',
    'PATH=/bin',
    'sh',
    '-c',
    script,
    url,
  ];
  const { stdout } = await promisify(execFile)('unshare', words);
  assert.equal(stdout, `${'ok\n'.repeat(5)}..........ok\nwget: download timed out\n1\n`);
});
