import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { test } from 'node:test';
import { pack } from 'tar-stream';
import { withoutInitLayer } from './without-init-layer.ts';

function archiveOf(names: string): Promise<Buffer> {
  const tar = pack();
  for (const name of names.split(' '))
    if (name.endsWith('/')) tar.entry({ name, type: 'directory' });
    else tar.entry({ name }, Buffer.alloc(100_000));
  tar.finalize();
  return buffer(tar);
}

const filtered = (archive: Buffer) => buffer(withoutInitLayer(Readable.from(archive)));

test("a folder that Docker adds stays only if it has one of the image's files", async () => {
  const names = '.dockerenv dev/ dev/console dev/pts/ etc/ etc/hosts etc/passwd etc/z file proc/ sys/';
  const input = await filtered(await archiveOf(names));
  assert.equal(execFileSync('tar', ['-t'], { input, encoding: 'utf8' }), 'etc/\netc/passwd\netc/z\nfile\n');
});

test('a truncated export is an error', async () => {
  for (const name of ['file', 'etc/hosts'])
    await assert.rejects(filtered((await archiveOf(name)).subarray(0, 50_000)));
});
