import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { must } from '@kubelab/component-base';
import { MemoryDisk } from '../../testing/memory-disk.ts';
import { FoundingDamagedError, foundingOf, readFounding, writeFounding } from './founding.ts';
import { parseInitialCluster } from './initial-cluster.ts';

describe("a member's bootstrap record (founding.json)", () => {
  const founding = foundingOf(parseInitialCluster(['a=http://a:2380', 'b=http://b:2380'], 'a', 't'));
  const path = '/data/member/founding.json';

  test('the record is unchanged after it is written and read back', async () => {
    const disk = new MemoryDisk();
    assert.equal(await readFounding(disk, '/data/member'), undefined);
    await writeFounding(disk, '/data/member', founding);
    assert.deepEqual({ vote: undefined, ...(await readFounding(disk, '/data/member')) }, founding);
  });

  test('stores the incarnation under the JSON key "life", for compatibility with the first release', async () => {
    const disk = new MemoryDisk();
    await writeFounding(disk, '/data/member', { ...founding, incarnation: 'first' });
    const text = Buffer.from(must(disk.files.get(path))).toString();
    assert.ok(text.includes('"life": "first"') && !text.includes('incarnation'));
    assert.equal((await readFounding(disk, '/data/member'))?.incarnation, 'first');
  });

  test('founding.json is reported as damaged after any bit flip that changes its content', async () => {
    const disk = new MemoryDisk();
    await writeFounding(disk, '/data/member', founding);
    const file = Buffer.from(must(disk.files.get(path)));
    disk.files.set(path, file);
    for (let bit = 0; bit < 8 * file.length; bit++) {
      const at = bit >> 3;
      file[at] = must(file[at]) ^ (1 << (bit & 7));
      try {
        const read = await readFounding(disk, '/data/member');
        assert.deepEqual({ vote: undefined, ...read }, founding, `bit ${bit & 7} of byte ${at}`);
      } catch (error) {
        assert.ok(error instanceof FoundingDamagedError, `${String(error)} at byte ${at}`);
      }
      file[at] = must(file[at]) ^ (1 << (bit & 7));
    }
  });
});
