import assert from 'node:assert/strict';
import { createReadStream, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { eachDiskFault } from './each-disk-fault.ts';

const root = realpathSync(mkdtempSync(join(tmpdir(), 'kubelab-faults-')));
after(() => rmSync(root, { recursive: true }));
const file = join(root, 'file');
const prepare = () => writeFileSync(file, 'old');

test('fails each step of promises, streams and synchronous calls', async () => {
  const failed = new Set<string | undefined>();
  await eachDiskFault({
    root,
    prepare,
    async run() {
      await writeFile(file, 'new', { flush: true });
      await createReadStream(file).toArray();
      readFileSync(file, 'utf8');
      await rm(file);
    },
    check: ({ output }, call) => output.startsWith('EIO') && failed.add(call?.replace(' file #', '')),
  });
  for (const call of ['create1', 'write1', 'fsync1', 'open1', 'read1', 'read2', 'read3', 'rm1'])
    assert.ok(failed.has(call), call);
});

test('finds that a killed process loses a file that it overwrites in place', async () => {
  const run = { args: ['--eval', 'fs.writeFileSync(process.argv[1], "new")', file] };
  const check = () => assert.match(readFileSync(file, 'utf8'), /old|new/);
  await assert.rejects(
    eachDiskFault({ root, effect: 'kill', prepare, run, check }),
    /write file #1 \(killed\)/,
  );
});
