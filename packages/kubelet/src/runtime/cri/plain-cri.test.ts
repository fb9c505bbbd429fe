import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempDisposable, readdir } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough, Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { test, type TestContext } from 'node:test';
import { gzipSync } from 'node:zlib';
import { realClock } from '@kubelab/component-base';
import { acceptPortForward, type DialPort, PortForwardError, SpdyConnection } from '@kubelab/streams';
import { pack } from 'tar-stream';
import { imageNameProblem } from '../../core/image-names.ts';
import { serveArchive } from './archive-registry.ts';
import type { CriClient } from './client.ts';
import { ALIAS_PREFIX, aliasOf, withoutAlias } from './image-alias.ts';
import { pulledImages } from './images.ts';
import { forwardPort } from './streams.ts';

const DIGEST = `sha256:${'a'.repeat(64)}`;

for (const [name, full] of [
  ['web', 'docker.io/library/web:latest'],
  ['docker.io/web:1', 'docker.io/library/web:1'],
  ['team/a__b:1', 'docker.io/team/a__b:1'],
  ['localhost:5000/a__b', 'localhost:5000/a__b:latest'],
  [`quay.io/web:1@${DIGEST}`, `kubelab.dev/by-digest:${DIGEST.replace(':', '-')}`],
] as const)
  test(`the alias of ${name} is a valid image name, and withoutAlias converts it back`, () => {
    assert.equal(imageNameProblem(aliasOf(name)), undefined);
    assert.equal(withoutAlias(aliasOf(name)), full);
    assert.equal(withoutAlias(name), name);
  });

const PACKED = gzipSync('second layer');

function archive(layers: readonly string[]): Readable {
  const tar = pack();
  tar.entry({ name: './config.json' }, '{}');
  tar.entry({ name: 'a/layer.tar' }, 'first layer');
  tar.entry({ name: 'b/layer.tar', type: 'symlink', linkname: '../a/layer.tar' });
  tar.entry({ name: '../packed' }, PACKED);
  tar.entry(
    { name: 'manifest.json' },
    JSON.stringify([{ Config: 'config.json', RepoTags: ['web:1'], Layers: layers }]),
  );
  tar.finalize();
  return Readable.from(tar);
}

test('serveArchive waits for its port, serves an image archive as a registry, and then removes its temporary files', async () => {
  await using scratch = await mkdtempDisposable(join(tmpdir(), 'kubelet-archive-'));
  const holder = createServer().listen(0, '127.0.0.1');
  await once(holder, 'listening');
  const address = { host: '127.0.0.1', port: (holder.address() as AddressInfo).port };
  const clock = { monotonic: () => 0, sleep: async () => void (await once(holder.close(), 'close')) };
  const options = { name: `web@${DIGEST}`, scratch: scratch.path, clock, address };
  const get = (path: string) => fetch(`http://127.0.0.1:${address.port}/v2/${path}`);
  const pulled: string[] = [];
  await serveArchive(archive(['b/layer.tar', '../packed']), options, async (alias) => {
    const [repository, tag] = alias.slice(ALIAS_PREFIX.length).split(':');
    const { layers } = (await (await get(`${repository}/manifests/${tag}`)).json()) as {
      layers: { mediaType: string; digest: string; size: number }[];
    };
    const type = 'application/vnd.oci.image.layer.v1.tar';
    assert.deepEqual(layers, [
      { mediaType: type, digest: `sha256:${hash('sha256', 'first layer')}`, size: 11 },
      { mediaType: `${type}+gzip`, digest: `sha256:${hash('sha256', PACKED)}`, size: PACKED.length },
    ]);
    assert.equal(await (await get(`${repository}/blobs/${layers[0]?.digest}`)).text(), 'first layer');
    assert.equal((await get(`${repository}/manifests/other`)).status, 404);
    pulled.push(alias);
  });
  assert.deepEqual(pulled, [aliasOf('web:1'), aliasOf(options.name)]);
  await assert.rejects(
    serveArchive(archive(['none']), options, assert.fail),
    /the image archive has no none/,
  );
  await assert.rejects(
    serveArchive(Readable.from([Buffer.from('short')]), options, assert.fail),
    /end of data/,
  );
  assert.deepEqual(await readdir(scratch.path), []);
});

test('a locally loaded image is used until the same name is pulled, and its internal alias cannot be pulled', async () => {
  const stored = new Set(['web:1', aliasOf('web:1')]);
  const callImages = async (rpc: string, { image: { image: id } }: { image: { image: string } }) => {
    if (rpc === 'RemoveImage') stored.delete(id);
    return { image: stored.has(id) ? { id, repoTags: [id], repoDigests: [], size: 1, uid: null } : null };
  };
  const images = pulledImages({ callImages } as unknown as CriClient, '/none', realClock);
  const loaded = await images.imageStatus('web:1');
  assert.deepEqual([loaded?.reference, loaded?.names], [aliasOf('web:1'), ['docker.io/library/web:1']]);
  await images.pullImage('web:1', undefined);
  assert.equal((await images.imageStatus('web:1'))?.id, 'web:1');
  await assert.rejects(images.pullImage(aliasOf('web:1'), undefined), /reserved for loaded images/);
});

/** Starts a server that forwards ports as a kubelet or a runtime does, and returns its URL. */
async function streamingServer(t: TestContext, dial: DialPort): Promise<string> {
  const server = createServer().on('upgrade', (request, socket: Socket, head) => {
    t.after(() => socket.destroy());
    void acceptPortForward(request, socket, head, { ports: [], dial });
  });
  t.after(() => server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

test("port-forward passes data and the runtime's error on to the kubelet's client", async (t) => {
  const runtime = await streamingServer(t, async (port) => {
    if (port !== 80) throw new Error('connection refused');
    return new PassThrough();
  });
  const kubelet = await streamingServer(t, (port) => forwardPort(runtime, port));
  assert.equal(await text((await forwardPort(kubelet, 80)).end('hello')), 'hello');
  await assert.rejects(text(await forwardPort(kubelet, 81)), new PortForwardError('connection refused'));
});

test("port-forward reports the runtime's error message even if the runtime then resets the SPDY streams", async (t) => {
  const server = createServer().on('upgrade', (_request, socket: Socket, head) => {
    t.after(() => socket.destroy());
    socket.write('HTTP/1.1 101 Switching Protocols\r\nconnection: Upgrade\r\nupgrade: SPDY/3.1\r\n\r\n');
    const connection = new SpdyConnection(socket, {
      role: 'server',
      head,
      onStream(stream) {
        if (stream.headers['streamtype'] === 'error') stream.write('connection refused');
        setTimeout(() => stream.destroy(), 50);
      },
    });
    t.after(() => connection.destroy());
  });
  t.after(() => server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const forwarded = await forwardPort(`http://127.0.0.1:${(server.address() as AddressInfo).port}`, 81);
  await assert.rejects(text(forwarded), new PortForwardError('connection refused'));
});
