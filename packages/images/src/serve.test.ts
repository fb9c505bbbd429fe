import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { after, afterEach, before, suite, test } from 'node:test';
import { ImageStore } from '@kubelab/lab/images';
import { pack } from 'tar-stream';
import { serveImages } from './serve.ts';
import { TOOLBOX_IMAGE } from './toolbox.ts';

const NAME = 'kubelab-test/serve:1';
const ONLY_NAME = /\[\{"RepoTags":\["kubelab-test\/serve:1"\]\}\]/;

function tarOf(name: string, content: object): Promise<Buffer> {
  const archive = pack();
  archive.entry({ name }, JSON.stringify(content));
  archive.finalize();
  return buffer(archive);
}

suite('image server', () => {
  /** The engine's image, or the status code with which it fails. */
  let onHost: object | number = 404;
  let saves = 0;
  const engine = createServer(({ url = '' }, response) => {
    if (typeof onHost === 'number') return void response.writeHead(onHost).end();
    if (!url.endsWith('/get')) return void response.end(JSON.stringify(onHost));
    saves++;
    const annotations = { 'containerd.io/distribution.source.docker.io': 'library/nginx,team/pulled' };
    void tarOf('index.json', { manifests: [{ annotations }] }).then((tar) => response.end(tar));
  });
  let folder = '';
  let identity = 'system:node:node-1';
  const server = createServer(
    (request, response) => void serveImages(new ImageStore(folder))(identity, request, response),
  );
  const get = (path: string) => fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}${path}`);

  const idOf = async (name: string) =>
    ((await (await get(`/v1/images/inspect?name=${name}`)).json()) as { id: string }).id;
  afterEach(() => void (onHost = 404));

  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'kubelab-serve-'));
    process.env.DOCKER_HOST = `unix://${folder}/sock`;
    await new Promise<void>((resolve) => engine.listen(`${folder}/sock`, resolve));
    await writeFile(
      join(folder, 'a.tar'),
      await tarOf('manifest.json', [{ RepoTags: ['db:1'] }, { RepoTags: [NAME, 'web:1'] }]),
    );
    await writeFile(
      join(folder, 'index.json'),
      JSON.stringify({ [`docker.io/${NAME}`]: { id: 'sha256:ab', file: 'a.tar', overrides: 'sha256:old' } }),
    );
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  });
  after(async () => {
    server.close();
    engine.close();
    await rm(folder, { recursive: true });
  });

  test('a node can fetch the ID and the archive of a stored image', async () => {
    assert.equal(await idOf(NAME), 'sha256:ab');
    assert.match(await (await get(`/v1/images/save?name=${NAME}`)).text(), ONLY_NAME);
  });

  test('reports the id "any" for the toolbox image, so that a node can use whichever copy it already has', async () => {
    assert.equal(await idOf(TOOLBOX_IMAGE), 'any');
  });

  test('with scope=loaded, serves only images that were loaded into the lab', async () => {
    assert.match(await (await get(`/v1/images/save?name=${NAME}&scope=loaded`)).text(), ONLY_NAME);
    assert.equal((await get(`/v1/images/inspect?name=${TOOLBOX_IMAGE}&scope=loaded`)).status, 404);
  });

  test('returns 404 for unknown images, and rejects invalid requests', async () => {
    assert.equal((await get('/v1/images/inspect?name=kubelab-test/none:1')).status, 404);
    assert.equal((await get('/v1/images/save?name=kubelab-test/none:1')).status, 404);
    assert.equal((await get('/v1/images/inspect')).status, 400);
    assert.equal((await get('/v1/other?name=x')).status, 404);
  });

  test("a loaded archive overrides the host's image until that changes", async () => {
    onHost = { Id: 'sha256:old' };
    assert.equal(await idOf(NAME), 'sha256:ab');
    onHost = { Id: 'sha256:rebuilt' };
    assert.equal(await idOf(NAME), 'sha256:rebuilt');
  });

  test('a failing engine is reported, and loaded images stay available', async () => {
    onHost = 500;
    assert.equal((await get('/v1/images/inspect?name=other')).status, 500);
    assert.match(
      await (await get(`/v1/images/inspect?name=${NAME}`)).text(),
      /sha256:ab.*responded with 500/,
    );
  });

  test('tells pulled images from local builds, and reads the archive only if necessary', async () => {
    for (const [name, digest, isFromRegistry, reads] of [
      ['team/classic', 'team/classic@sha256:2', true, 0],
      ['team/retagged', 'nginx@sha256:2', false, 0],
      ['app', 'app@sha256:1', false, 0],
      ['nginx', 'nginx@sha256:1', true, 1],
      ['team/pulled', 'team/pulled@sha256:1', true, 1],
      ['team/built', 'team/built@sha256:1', false, 1],
    ] as const) {
      saves = 0;
      onHost = { Id: 'sha256:1', RepoDigests: [digest], Manifests: [{ Available: name !== 'nginx' }] };
      assert.deepEqual(
        [await (await get(`/v1/images/origin?name=${name}`)).json(), saves],
        [{ isFromRegistry }, reads],
        name,
      );
    }
  });

  test('IMG-1 returns 403 to clients that are not nodes', async () => {
    identity = 'system:kube-proxy';
    assert.equal((await get(`/v1/images/save?name=${NAME}`)).status, 403);
    identity = 'system:node:node-1';
  });
});
