import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { serveRegistry } from './serve.ts';
import { RegistryStore } from './store.ts';

const digestOf = (text: string) => `sha256:${createHash('sha256').update(text).digest('hex')}`;
const MEDIA_TYPE = 'application/vnd.docker.distribution.manifest.v2+json';

suite("the lab's registry", () => {
  let folder = '';
  let origin = '';
  const server = createServer((request, response) => {
    void serveRegistry(new RegistryStore(folder))(request, response);
  });
  const call = (path: string, method = 'GET', body?: string, headers = {}) =>
    fetch(`${origin}${path}`, { method, headers, ...(body === undefined ? {} : { body }) });

  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'kubelab-registry-'));
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  });
  after(async () => {
    server.closeAllConnections();
    server.close();
    await rm(folder, { recursive: true });
  });

  test('an image pushed in chunks can be pulled by tag and by digest', async () => {
    const begun = await call('/v2/team/web/blobs/uploads/', 'POST');
    assert.equal(begun.status, 202);
    const place = begun.headers.get('location') ?? '';
    assert.equal((await call(place, 'PATCH', 'layer ')).headers.get('range'), '0-5');
    const digest = digestOf('layer bytes');
    assert.equal((await call(`${place}?digest=${digest}`, 'PUT', 'bytes')).status, 201);
    assert.equal(await (await call(`/v2/team/web/blobs/${digest}`)).text(), 'layer bytes');

    const manifest = JSON.stringify({ layers: [{ digest }] });
    const put = await call('/v2/team/web/manifests/1.0', 'PUT', manifest, { 'content-type': MEDIA_TYPE });
    assert.equal(put.headers.get('docker-content-digest'), digestOf(manifest));
    for (const reference of ['1.0', digestOf(manifest)]) {
      const answer = await call(`/v2/team/web/manifests/${reference}`);
      assert.equal(answer.headers.get('content-type'), MEDIA_TYPE);
      assert.equal(await answer.text(), manifest);
    }
    assert.deepEqual(await (await call('/v2/team/web/tags/list')).json(), {
      name: 'team/web',
      tags: ['1.0'],
    });
    assert.deepEqual(await (await call('/v2/_catalog')).json(), { repositories: ['team/web'] });
  });

  test('rejects content that does not match its digest, and reports missing content as unknown', async () => {
    const place = (await call('/v2/web/blobs/uploads/', 'POST')).headers.get('location') ?? '';
    assert.equal((await call(`${place}?digest=${digestOf('a')}`, 'PUT', 'b')).status, 400);
    assert.equal((await call(`/v2/web/blobs/${digestOf('a')}`)).status, 404);
    assert.equal((await call('/v2/web/manifests/none')).status, 404);
    assert.equal((await call('/v2/..%2f/manifests/x')).status, 400);
  });

  test('signatures are stored under sha256-<digest> tags, and an image cannot be overwritten or deleted by digest', async () => {
    const [digest, at] = [digestOf('image'), '/v2/team/tags/signed'];
    const tag = digest.replace(':', '-');
    await call(`${at}/manifests/1`, 'PUT', 'image');
    assert.equal((await call(`${at}/referrers/${digest}`)).status, 404);
    for (const name of [tag, `${tag}.sig`]) await call(`${at}/manifests/${name}`, 'PUT', 'signatures');
    assert.equal((await call(`${at}/manifests/${digest}`, 'PUT', 'other')).status, 400);
    for (const kind of ['manifests', 'blobs'])
      assert.equal((await call(`${at}/${kind}/${digest}`, 'DELETE')).status, 405);
    assert.equal(await (await call(`${at}/manifests/${digest}`)).text(), 'image');
    assert.equal(await (await call(`${at}/manifests/${tag}`)).text(), 'signatures');
    const { tags } = (await (await call(`${at}/tags/list`)).json()) as { tags: string[] };
    assert.deepEqual(tags, ['1', tag, `${tag}.sig`]);
  });
});
