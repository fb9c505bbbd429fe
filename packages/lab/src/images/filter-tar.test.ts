import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { test } from 'node:test';
import { extract, pack } from 'tar-stream';
import { filterTar, type Selector, type TarFile } from './filter-tar.ts';

/** The second name needs the header's prefix field, and the last two need a PAX header. */
const FILES = ['a', `${'d'.repeat(90)}/${'e'.repeat(90)}`, 'n'.repeat(300), 'gr\u00fc\u00df\ne'];

function archiveOf(files: readonly string[]): Promise<Buffer> {
  const archive = pack();
  const mtime = new Date(0);
  archive.entry({ name: './folder/', type: 'directory', mtime });
  for (const name of files) archive.entry({ name, mtime }, name.repeat(7));
  archive.finalize();
  return buffer(archive);
}

function filtered(archive: Buffer, select: Selector, files?: Map<string, TarFile>): Promise<Buffer> {
  const count = Math.ceil(archive.length / 100);
  const parts = Array.from({ length: count }, (_, index) => archive.subarray(index * 100, index * 100 + 100));
  return buffer(filterTar(Readable.from(parts), select, files));
}

test('the selected entries are passed on byte for byte', async () => {
  for (const file of FILES)
    assert.deepEqual(
      await filtered(
        await archiveOf(FILES),
        ({ path, isFolder }) => path === (isFolder ? '/folder' : `/${file}`),
      ),
      await archiveOf([file]),
    );
});

test('an archive that ends early is an error, even between two entries', async () => {
  const archive = await archiveOf(FILES);
  for (const length of [0, 512, 1030, archive.length - 1024])
    await assert.rejects(
      filtered(archive.subarray(0, length), () => true),
      /incomplete/,
    );
});

test('an entry can get another path of any length', async () => {
  // Around these lengths, the length of the PAX record gains a digit.
  for (const length of [1, 2, 89, 90, 91, 92, 989, 990, 991]) {
    const name = 'r'.repeat(length);
    const reader = extract();
    reader.end(await filtered(await archiveOf(FILES), ({ path }) => path === `/${FILES[2]}` && `/${name}`));

    const entries = [];
    for await (const entry of reader) entries.push([entry.header.name, String(await buffer(entry))]);
    assert.deepEqual(entries, [[name, FILES[2]?.repeat(7)]]);
  }
});

test('a fingerprint covers the content, mode and owner, and a hard link has that of its file', async () => {
  const archive = pack();
  archive.entry({ name: 'first' }, 'a');
  archive.entry({ name: 'same' }, 'a');
  archive.entry({ name: 'link', type: 'link', linkname: 'first' });
  archive.entry({ name: 'content' }, 'b');
  for (const change of [{ mode: 0o600 }, { uid: 1 }, { gid: 1 }])
    archive.entry({ name: Object.keys(change).join(), ...change }, 'a');
  archive.finalize();

  const files = new Map<string, TarFile>();
  await filtered(await buffer(archive), () => false, files);
  const groups = Map.groupBy(files.keys(), (key) => files.get(key)?.fingerprint);
  assert.deepEqual([...groups.values()].map(String), [
    '/first,/same,/link',
    '/content',
    '/mode',
    '/uid',
    '/gid',
  ]);
});
