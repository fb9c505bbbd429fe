import assert from 'node:assert/strict';
import { before, describe } from 'node:test';
import { longTest, test } from '@kubelab/component-base/testing';
import { must } from '@kubelab/component-base';
import { MemoryDisk } from '../testing/memory-disk.ts';
import { readWal } from './recovery.ts';
import { Wal } from './wal.ts';

const identity = { clusterId: 7, raftId: 'a' };
const SEGMENT_BYTES = 16 * 1024;
const FIRST = '/wal/0000000000000000-0000000000000000.wal';
/** The error has to name the file and the offset, and say what to do. */
const NAMED_DAMAGE = /write-ahead log damaged: \/wal\/[\w-]+\.wal at offset \d+: .*empty its data directory/;

type Outcome = 'damage' | 'same' | 'different';

async function writeLog(entryCount: number, entryBytes: number): Promise<MemoryDisk> {
  const disk = new MemoryDisk();
  const { wal } = await Wal.open({ disk, folder: '/wal', identity, segmentBytes: SEGMENT_BYTES });
  for (let index = 1; index <= entryCount; index++) {
    // The data bytes are never zero, so that an unwritten sector can be distinguished from data.
    const data = Buffer.alloc(entryBytes, 1 + (index % 200));
    const entries = [{ index, term: 1, isConfChange: false, data }];
    await wal.append({ entries, hardState: { term: 1, vote: 'a', commit: index } });
  }
  await wal.close();
  return disk;
}

function textOf(contents: unknown): string {
  return JSON.stringify(contents);
}

describe('detecting damage in a single-segment log', () => {
  let disk: MemoryDisk;
  let good: Buffer;
  let truth: string;
  before(async () => {
    disk = await writeLog(15, 1000);
    good = Buffer.from(must(disk.files.get(FIRST)));
    assert.equal(good.length, SEGMENT_BYTES);
    truth = textOf(must(await read()).contents);
  });

  const read = () => readWal(disk, '/wal', SEGMENT_BYTES);

  async function outcome(): Promise<Outcome> {
    try {
      return textOf(must(await read()).contents) === truth ? 'same' : 'different';
    } catch (error) {
      assert.match((error as Error).message, NAMED_DAMAGE);
      return 'damage';
    }
  }

  test(`WAL-3 truncating a segment at any of its ${SEGMENT_BYTES} bytes is detected as damage`, async () => {
    for (let cut = 0; cut < SEGMENT_BYTES; cut++) {
      disk.files.set(FIRST, good.subarray(0, cut));
      assert.equal(await outcome(), 'damage', `cut at ${cut}`);
    }
    disk.files.set(FIRST, good);
  });

  test('WAL-3 a single flipped bit is detected unless it is in unused space (tested for every seventh bit)', () =>
    flipBits(7));

  longTest('WAL-3 flipping any bit is detected, unless the bit is in unused space', () => flipBits(1));

  async function flipBits(step: number): Promise<void> {
    const file = Buffer.from(good);
    disk.files.set(FIRST, file);
    const counts = { damage: 0, same: 0, different: 0 };
    for (let bit = 0; bit < SEGMENT_BYTES * 8; bit += step) {
      const at = bit >> 3;
      file[at] = must(good[at]) ^ (1 << (bit & 7));
      const seen = await outcome();
      counts[seen]++;
      assert.notEqual(seen, 'different', `bit ${bit & 7} of byte ${at}`);
      file[at] = must(good[at]);
    }
    disk.files.set(FIRST, good);
    const writtenBits = 8 * good.findLastIndex((byte) => byte !== 0);
    assert.ok(
      counts.damage * step > writtenBits * 0.99,
      `${counts.damage} of ${writtenBits} bits that were written`,
    );
  }

  test('WAL-3 a zeroed sector is detected as damage, unless it is in the last record', async () => {
    const lastRecord = good.lastIndexOf(good.subarray(0, 4));
    for (let start = 0; start < SEGMENT_BYTES; start += 512) {
      const file = Buffer.from(good);
      file.fill(0, start, start + 512);
      disk.files.set(FIRST, file);
      const seen = await outcome();
      const isTail = start + 512 > lastRecord;
      if (!isTail) assert.equal(seen, 'damage', `sector at ${start}`);
      // Damage to the last record may be indistinguishable from a write that a crash interrupted. Dropping
      // the record is then acceptable, because an interrupted write is never acknowledged.
      if (isTail && seen === 'different') {
        const { contents } = must(await read());
        assert.equal(contents.entries.length, 14, `sector at ${start}`);
      }
    }
    disk.files.set(FIRST, good);
  });
});

describe('detecting damage in a multi-segment log', () => {
  const open = (disk: MemoryDisk) => readWal(disk, '/wal', SEGMENT_BYTES);
  const segmentsOf = (disk: MemoryDisk): string[] =>
    [...disk.files.keys()].filter((path) => path.endsWith('.wal')).toSorted();

  const cases: readonly [string, (disk: MemoryDisk, paths: readonly string[]) => unknown][] = [
    ['a middle segment is missing', (disk, paths) => disk.files.delete(must(paths[2]))],
    [
      'two segments are swapped',
      (disk, paths) => {
        const [a, b] = [must(paths[1]), must(paths[2])];
        const content = must(disk.files.get(a));
        disk.files.set(a, must(disk.files.get(b)));
        disk.files.set(b, content);
      },
    ],
    [
      'a segment is duplicated',
      (disk, paths) => disk.files.set(must(paths[2]), must(disk.files.get(must(paths[1])))),
    ],
    ['a middle segment is all zeroes', (disk, paths) => must(disk.files.get(must(paths[2]))).fill(0)],
    [
      'a middle segment is truncated',
      (disk, paths) => disk.files.set(must(paths[1]), must(disk.files.get(must(paths[1]))).subarray(0, -1)),
    ],
    ['a middle segment is empty', (disk, paths) => disk.files.set(must(paths[1]), Buffer.alloc(0))],
    ['the last segment is truncated', (disk, paths) => disk.files.set(must(paths.at(-1)), Buffer.alloc(100))],
    [
      'a segment belongs to another log',
      (disk, paths) => {
        const content = must(disk.files.get(must(paths[1])));
        disk.files.set(must(paths[2]), Buffer.concat([content.subarray(0, 64), content.subarray(128)]));
      },
    ],
  ];
  for (const [name, damage] of cases) {
    test(`WAL-3 ${name}`, async () => {
      const disk = await writeLog(70, 1000);
      const paths = segmentsOf(disk);
      assert.ok(paths.length >= 5);
      assert.equal(must(await open(disk)).contents.entries.length, 70);
      damage(disk, paths);
      await assert.rejects(open(disk), NAMED_DAMAGE);
    });
  }
});
