import assert from 'node:assert/strict';
import { createReadStream, createWriteStream } from 'node:fs';
import { mkdtemp, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { after, before, suite, test } from 'node:test';
import { pack } from 'tar-stream';
import { gzipSync, zstdCompressSync } from 'node:zlib';
import { readArchive } from './archive.ts';
import { entriesOf, plainArchive } from './plain-archive.ts';
import { isOtherImage, normalizeImage } from './reference.ts';
import { ImageStore } from './store.ts';

const ID = 'a'.repeat(64);
const BOM = '\u{feff}';

type Entries = Readonly<Record<string, string>>;

async function writeTar(path: string, entries: Entries): Promise<void> {
  const archive = pack();
  for (const [name, content] of Object.entries(entries)) archive.entry({ name }, content);
  archive.finalize();
  await pipeline(archive, createWriteStream(path));
}

function saved(tags: readonly string[] | null): Entries {
  return {
    'layer.tar': 'bytes',
    'manifest.json': JSON.stringify([{ Config: `${ID}.json`, RepoTags: tags, Layers: ['layer.tar'] }]),
  };
}

/** An OCI layout for two platforms, as buildx writes it. */
function layout(name: string): Entries {
  const blob = (letter: string) => `blobs/sha256/${letter.repeat(64)}`;
  const descriptor = (letter: string, more = {}) => ({ digest: `sha256:${letter.repeat(64)}`, ...more });
  const platform = (architecture: string) => ({ platform: { os: 'linux', architecture } });
  const image = { config: descriptor('a'), layers: [descriptor('d')] };
  return {
    'oci-layout': '{"imageLayoutVersion":"1.0.0"}',
    'index.json': JSON.stringify({
      manifests: [descriptor('b', { annotations: { 'io.containerd.image.name': name } })],
    }),
    [blob('b')]: JSON.stringify({
      manifests: [
        descriptor('e', platform('s390x')),
        descriptor('c', platform(process.arch === 'x64' ? 'amd64' : 'arm64')),
      ],
    }),
    [blob('c')]: JSON.stringify(image),
    [blob('a')]: '{}',
    [blob('d')]: 'bytes',
  };
}

suite('images', () => {
  let folder = '';
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'kubelab-images-'));
  });
  after(() => rm(folder, { recursive: true }));
  const read = async (path: string, name?: string) =>
    readArchive(path, await mkdtemp(join(folder, 'scratch-')), name);

  const cases: readonly (readonly [string, string])[] = [
    ['busybox', 'docker.io/library/busybox:latest'],
    ['me/app:1', 'docker.io/me/app:1'],
    ['localhost:5000/app', 'localhost:5000/app:latest'],
    ['quay.io/x/y@sha256:ab', 'quay.io/x/y@sha256:ab'],
    ['docker.io/library/busybox:latest', 'docker.io/library/busybox:latest'],
  ];
  for (const [given, want] of cases) {
    test(`the image name ${given} is normalized to ${want}`, () => assert.equal(normalizeImage(given), want));
  }

  test('finds an archive by every form of its name, and returns the image id', async () => {
    const store = new ImageStore(join(folder, 'store'));
    const path = join(folder, 'web.tar');
    await writeTar(path, saved(['web:1', 'docker.io/library/web:latest']));
    const archive = await read(path);
    assert.equal(archive.path, path, 'an archive that engines accept is not rewritten');
    assert.deepEqual(await store.add(archive), ['web:1', 'docker.io/library/web:latest']);
    const found = await store.find('web');
    assert.equal(found?.id, `sha256:${ID}`);
    assert.ok(found && (await readFile(store.path(found))).length > 0);
    assert.equal(await store.find('web:2'), undefined);
  });

  test('archives that are added at the same time are all kept', async () => {
    const store = new ImageStore(join(folder, 'busy'));
    const path = join(folder, 'same.tar');
    await writeTar(path, saved(['web:1']));
    const names = ['a', 'b', 'c', 'd'];
    await Promise.all(names.map((name) => store.add({ path, images: [{ id: name, tags: [name] }] })));
    assert.deepEqual(await Promise.all(names.map(async (name) => (await store.find(name))?.id)), names);
  });

  async function newStore() {
    const home = await mkdtemp(join(folder, 'store-'));
    const store = new ImageStore(home);
    const add = async (id: string, ...tags: string[]) => {
      await writeFile(`${home}.tar`, `${id} as ${tags.join()}`);
      await store.add({ path: `${home}.tar`, images: [{ id, tags }] });
    };
    return { home, store, add };
  }

  test('100 loads of a tag leave only the archives in use, and do not disturb a download', async () => {
    const { home, store, add } = await newStore();
    await add('shared', 'web', 'db');
    await add('first', 'web');
    const download = await store.open('web');
    for (const name of ['0123456789abcdef.tar.new', 'mine.tar']) await writeFile(join(home, name), '');
    for (let build = 1; build <= 100; build++) await add(`build ${build}`, 'web');
    const needed = [(await store.find('web'))?.file, (await store.find('db'))?.file];
    assert.deepEqual(new Set(await readdir(home)), new Set([...needed, 'index.json', 'mine.tar']));
    assert.equal(await text(download), 'first as web');
    assert.equal(await text(await store.open('web')), 'build 100 as web');
  });

  test('loading an image under a second name keeps the archive of the first', async () => {
    const { store, add } = await newStore();
    for (const tag of ['web:1', 'web:2']) await add('same', tag);
    assert.equal(await text(await store.open('web:1')), 'same as web:1');
  });

  test('a load changes nothing if the index is damaged or unreadable', async () => {
    const { home, add } = await newStore();
    await add('first', 'web');
    const [files, index] = [await readdir(home), join(home, 'index.json')];
    await writeFile(index, '{');
    await assert.rejects(add('second', 'db'), /index\.json is damaged/);
    await rm(index);
    await symlink(index, index);
    await assert.rejects(add('second', 'db'), /ELOOP/);
    assert.deepEqual(await readdir(home), files);
  });

  test('drops the OCI index, which containerd would prefer to the manifest', async () => {
    await writeTar(join(folder, 'both.tar'), { ...layout('web:1'), ...saved(['web:1']) });
    const { path } = await read(join(folder, 'both.tar'));
    const names = [];
    for await (const { name } of entriesOf(createReadStream(path))) names.push(name);
    assert.deepEqual(
      names.filter((name) => !name.startsWith('blobs/')),
      ['layer.tar', 'manifest.json'],
    );
  });

  test('a copy fails if its source is truncated, and closes the source if its reader leaves', async () => {
    const path = join(folder, 'large.tar');
    const large = 'x'.repeat(1 << 20);
    await writeTar(path, { 'index.json': large, 'layer.tar': large });
    for (const end of [100, 500_000, 1_500_000])
      await assert.rejects(text(plainArchive(createReadStream(path, { end }), () => [])));
    const source = createReadStream(path);
    const copy = plainArchive(source, () => []);
    copy.once('data', () => copy.destroy());
    await new Promise<void>((resolve) => source.once('close', resolve));
    assert.equal(source.readableEnded, false);
  });

  const others: readonly (readonly [string, Entries, ((tar: Buffer) => Buffer)?])[] = [
    [
      'with names that begin with ./',
      { './manifest.json': saved(['web:1'])['manifest.json'] ?? '', './layer.tar': '' },
    ],
    [
      'with a byte-order mark',
      { ...saved(['web:1']), 'manifest.json': BOM + saved(['web:1'])['manifest.json'] },
    ],
    ['packed with gzip', saved(['web:1']), gzipSync],
    ['packed with zstd', saved(['web:1']), zstdCompressSync],
    ['as an OCI layout', layout('web:1')],
  ];
  for (const [title, entries, packed] of others) {
    test(`converts an archive ${title} into one that every engine can load`, async () => {
      const path = join(folder, 'other.tar');
      await writeTar(path, entries);
      if (packed !== undefined) await writeFile(path, packed(await readFile(path)));
      const archive = await read(path);
      assert.deepEqual(archive.images, [{ id: `sha256:${ID}`, tags: ['web:1'] }]);
      // Reading the resulting archive again returns the same file, because it needs no further conversion.
      assert.equal((await read(archive.path)).path, archive.path);
    });
  }

  test('gives an unnamed image the requested name', async () => {
    await writeTar(join(folder, 'nameless.tar'), saved(null));
    await assert.rejects(read(join(folder, 'nameless.tar')), /no image names/);
    const { images } = await read(join(folder, 'nameless.tar'), 'web:2');
    assert.deepEqual(images, [{ id: `sha256:${ID}`, tags: ['web:2'] }]);
  });

  test('rejects a file that is not an image archive, and says why', async () => {
    const path = join(folder, 'wrong.tar');
    await writeFile(path, 'not a tar at all, though it is longer than nothing'.repeat(20));
    await assert.rejects(read(path), /wrong\.tar is (not an image archive|truncated)/);
    await writeTar(path, { 'notes.txt': 'hello' });
    await assert.rejects(read(path), /neither a manifest\.json nor an index\.json/);
    await writeTar(path, { ...saved(['web:1']), 'big.bin': 'x'.repeat(10_000) });
    await writeFile(path, (await readFile(path)).subarray(0, 5000));
    await assert.rejects(read(path), /is truncated/);
    await assert.rejects(read(folder), /is a folder/);
  });
});

test("podman's localhost/web:1 does not match a pod's image name web:1", () => {
  assert.equal(isOtherImage('web:1', ['localhost/web:1']), true);
  assert.equal(isOtherImage('web:1', ['localhost/web:1', 'docker.io/library/web:1']), false);
  assert.equal(isOtherImage('web', ['web:latest']), false);
  assert.equal(isOtherImage(`web@sha256:${'a'.repeat(64)}`, ['other:1']), false);
});
