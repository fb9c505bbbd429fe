import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { test } from 'node:test';
import { pack } from 'tar-stream';
import { filterTar, type TarEntry } from './filter-tar.ts';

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

function filtered(archive: Buffer, isWanted: (entry: TarEntry) => boolean): Promise<Buffer> {
  const count = Math.ceil(archive.length / 100);
  const parts = Array.from({ length: count }, (_, index) => archive.subarray(index * 100, index * 100 + 100));
  return buffer(filterTar(Readable.from(parts), isWanted));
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
