import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { must, realDisk } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import { MemoryDisk } from '../testing/memory-disk.ts';
import type { WireEntry } from '../wire.ts';
import { crc32c } from './crc32c.ts';
import { frameLength } from './frame.ts';
import { Wal } from './wal.ts';

const identity = { clusterId: 7, raftId: 'a' };
const SEGMENT_BYTES = 4096;
const FIRST = '/wal/0000000000000000-0000000000000000.wal';

const open = (disk: MemoryDisk, segmentBytes = SEGMENT_BYTES) =>
  Wal.open({ disk, folder: '/wal', identity, segmentBytes });
const entry = (index: number, term = 1, size = 20): WireEntry => ({
  index,
  term,
  isConfChange: false,
  // Fill with non-zero bytes, so that an unwritten sector can be distinguished from data.
  data: Buffer.alloc(size, 1 + (index % 200)),
});

async function written(entries: readonly WireEntry[], segmentBytes = SEGMENT_BYTES): Promise<MemoryDisk> {
  const disk = new MemoryDisk();
  const { wal } = await open(disk, segmentBytes);
  for (const each of entries) await wal.append({ entries: [each] });
  await wal.close();
  return disk;
}

async function indexes(disk: MemoryDisk, segmentBytes = SEGMENT_BYTES): Promise<number[]> {
  const { contents } = await open(disk, segmentBytes);
  return contents?.entries.map(({ index }) => index) ?? [];
}

/** Returns the offset at which the data in the first segment ends, rounded up to a multiple of 8. */
async function endOfData(disk: MemoryDisk): Promise<number> {
  const file = must(disk.files.get(FIRST));
  let end = file.length;
  while (end > 0 && file[end - 1] === 0) end--;
  return Promise.resolve(Math.ceil(end / 8) * 8);
}

test('the checksum is CRC-32C', () => {
  assert.equal(crc32c(Buffer.from('123456789')), 0xe3069283);
  assert.equal(crc32c(Buffer.from('6789'), crc32c(Buffer.from('12345'))), 0xe3069283);
});

describe('the write-ahead log', () => {
  test('appended records are present after reopening', async () => {
    const disk = await written([entry(1), entry(2), entry(3)]);
    const { wal, contents } = await open(disk);
    assert.deepEqual(
      contents?.entries,
      [entry(1), entry(2), entry(3)].map((e) => ({ ...e, data: Buffer.from(e.data) })),
    );
    await wal.append({ entries: [entry(4)], hardState: { term: 2, vote: 'b', commit: 3 } });
    await wal.close();
    const again = await open(disk);
    assert.deepEqual({ ...again.contents?.hardState }, { term: 2, vote: 'b', commit: 3 });
    assert.equal(again.contents?.entries.length, 4);
  });

  test('writing an entry at an existing index replaces that entry and discards all later ones', async () => {
    const disk = await written([entry(1), entry(2), entry(3), entry(2, 5)]);
    const { contents } = await open(disk);
    assert.deepEqual(
      contents?.entries.map(({ index, term }) => [index, term]),
      [
        [1, 1],
        [2, 5],
      ],
    );
  });

  test('entries written before a snapshot record are discarded when the log is reopened', async () => {
    const disk = await written([entry(1), entry(2)]);
    const { wal } = await open(disk);
    await wal.append({ snapshot: { index: 50, term: 3, conf: null } });
    await wal.append({ entries: [entry(51, 3)] });
    await wal.close();
    const { contents } = await open(disk);
    assert.deepEqual([contents?.snapshot?.index, contents?.entries.map(({ index }) => index)], [50, [51]]);
  });

  test('WAL-2 the log can span any number of segments, and segments that are no longer needed are deleted', async () => {
    const all = Array.from({ length: 100 }, (_, i) => entry(i + 1, 1, 200));
    const disk = await written(all);
    const segments = (await disk.list('/wal')).filter((name) => name.endsWith('.wal'));
    assert.ok(segments.length > 4);
    assert.deepEqual(
      await indexes(disk),
      all.map(({ index }) => index),
    );
    const { wal } = await open(disk);
    await wal.release(60);
    await wal.close();
    const left = await indexes(disk);
    assert.ok((left[0] ?? 0) > 1 && (left[0] ?? 0) <= 60, `starts at ${left[0]}`);
    assert.equal(left.at(-1), 100);
  });

  test('WAL-3 unwritten sectors in the last record are treated as a torn write', async () => {
    const short = await endOfData(await written([entry(1)]));
    const disk = await written([entry(1), entry(2, 1, 2000)]);
    for (let sector = Math.ceil(short / 512); sector * 512 + 512 <= short + 2000; sector++) {
      const crashed = disk.clone();
      must(crashed.files.get(FIRST)).fill(0, sector * 512, sector * 512 + 512);
      assert.deepEqual(await indexes(crashed), [1], `sector ${sector}`);
    }
  });

  test('WAL-3 a changed byte in any record except the last is reported as damage, with the file, offset and advice', async () => {
    const disk = await written([entry(1), entry(2), entry(3)]);
    const end = await endOfData(await written([entry(1), entry(2)]));
    for (let at = 0; at < end; at++) {
      const flipped = disk.clone();
      const file = must(flipped.files.get(FIRST));
      file[at] = (file[at] ?? 0) ^ 0x10;
      const outcome = await open(flipped).then(
        ({ contents }) => contents?.entries.length,
        (error: unknown) => error,
      );
      // If all three entries were read, the flipped bit was in the padding, which holds no data and is not
      // covered by the checksum.
      if (outcome === 3) continue;
      assert.ok(outcome instanceof Error, `byte ${at} gave ${String(outcome)} entries`);
      assert.match(outcome.message, /damaged: \/wal\/.* at offset \d+: .*empty its data directory/);
    }
  });

  test('WAL-3 records appended after a torn write are not corrupted by its leftover bytes', async () => {
    const short = await endOfData(await written([entry(1)]));
    const disk = await written([entry(1), entry(2, 1, 2000)]);
    must(disk.files.get(FIRST)).fill(0, short, Math.ceil(short / 512) * 512);
    // Later records overwrite the remains of the torn record.
    for (let index = 2; index < 20; index++) {
      const { wal, contents } = await open(disk);
      assert.equal(contents?.entries.at(-1)?.index, index - 1);
      await wal.append({ entries: [entry(index, 1, 100)] });
      await wal.close();
    }
  });

  test('WAL-3 if a crash loses the first record in a new segment, the previous commit index and entries are restored', async () => {
    const disk = await written([entry(1), entry(2)]);
    const { wal } = await open(disk);
    await wal.append({ hardState: { term: 1, vote: 'b', commit: 1 } });
    // This record does not fit in the current segment, so it starts a new one. It both overwrites entry 2 and
    // commits it.
    await wal.append({
      entries: [entry(2, 3, SEGMENT_BYTES - 100)],
      hardState: { term: 3, vote: 'c', commit: 2 },
    });
    await wal.close();
    const path = must([...disk.files.keys()].findLast((file) => file.endsWith('.wal')));
    assert.notEqual(path, FIRST);
    const segment = must(disk.files.get(path));
    const firstRecordEnd = frameLength(segment.readUInt32LE(4));
    segment.fill(0, firstRecordEnd);
    const { contents } = await open(disk);
    assert.deepEqual({ ...contents?.hardState }, { term: 1, vote: 'b', commit: 1 });
    assert.deepEqual(
      contents?.entries.map(({ index, term }) => [index, term]),
      [
        [1, 1],
        [2, 1],
      ],
    );
  });

  test('WAL-3 a changed byte in the last record is reported as damage, not treated as a torn write', async () => {
    const start = await endOfData(await written([entry(1)]));
    const disk = await written([entry(1), entry(2)]);
    const file = must(disk.files.get(FIRST));
    file[start + 40] = (file[start + 40] ?? 0) ^ 1;
    await assert.rejects(open(disk), { name: 'WalDamagedError' });
  });

  test('WAL-3 a missing segment in the middle of the log is reported as damage', async () => {
    const disk = await written(Array.from({ length: 60 }, (_, i) => entry(i + 1, 1, 200)));
    const segments = (await disk.list('/wal')).filter((name) => name.endsWith('.wal'));
    await disk.remove(`/wal/${segments[1]}`);
    await assert.rejects(open(disk), { name: 'WalDamagedError' });
  });

  test('if the next segment cannot be preallocated, appends succeed until the current segment is full', async () => {
    const disk = new MemoryDisk();
    const { wal } = await open(disk);
    const openFile = disk.open.bind(disk);
    disk.open = (path, options) =>
      path.endsWith('spare.tmp') ? Promise.reject(new Error('ENOSPC')) : openFile(path, options);
    for (let index = 1; index <= 6; index++) await wal.append({ entries: [entry(index, 1, 500)] });
    await assert.rejects(must(wal.append({ entries: [entry(7, 1, 1000)] })), /ENOSPC/);
  });

  test('WAL-1 on a full disk, a record waits for space and is then rewritten completely', async () => {
    const disk = await written([entry(1)]);
    const pauses: (() => void)[] = [];
    const pauseWhileFull = (): Promise<void> => new Promise((resolve) => pauses.push(resolve));
    const folder = '/wal';
    const { wal } = await Wal.open({ disk, folder, identity, segmentBytes: SEGMENT_BYTES, pauseWhileFull });
    const told: boolean[] = [];
    wal.onFull = (isFull) => told.push(isFull);
    let isDone = false;
    disk.isFull = disk.isFullWithin = true;
    const appended = must(wal.append({ entries: [entry(2, 1, 1500)] })).then(() => (isDone = true));
    for (let tries = 0; tries < 3; tries++) {
      await eventually('another pause', () => pauses.length > tries);
      assert.ok(wal.isFull && wal.isWaiting && !isDone);
      assert.deepEqual(await indexes(disk.clone()), [1], 'a crash at this point discards the partial record');
      if (tries === 2) disk.isFull = false;
      must(pauses[tries])();
    }
    await appended;
    assert.deepEqual(told, [true, false]);
    assert.deepEqual(await indexes(disk), [1, 2]);
  });

  test('a segment that cannot be allocated on a full disk is closed', async (t) => {
    const disk = new MemoryDisk();
    disk.isFull = true;
    const opening = t.mock.method(disk, 'open');
    const close = t.mock.fn(() => Promise.resolve());
    opening.mock.mockImplementation(async (...args) => ({
      ...(await MemoryDisk.prototype.open.apply(disk, args)),
      close,
    }));

    await assert.rejects(open(disk), { code: 'ENOSPC' });

    assert.deepEqual([opening.mock.callCount(), close.mock.callCount()], [1, 1]);
  });

  test('WAL-1 a failed sync fails the append', async () => {
    const disk = await written([entry(1)]);
    const { wal } = await open(disk);
    disk.syncError = new Error('EIO');
    await assert.rejects(must(wal.append({ entries: [entry(2)] })), { message: 'EIO' });
  });

  test('WAL-1 a blocking append is durable when it returns, or throws immediately', async () => {
    const disk = await written([entry(1)]);
    const { wal } = await open(disk);
    disk.blocks = true;
    assert.equal(wal.append({ entries: [entry(2)] }, true), undefined);
    assert.deepEqual(await indexes(disk.clone()), [1, 2]);
    disk.syncError = new Error('EIO');
    assert.throws(() => wal.append({ entries: [entry(3)] }, true), { message: 'EIO' });
  });
});

test('with skipsSync, an append writes its record without calling fsync', async () => {
  const disk = new MemoryDisk();
  const { wal } = await Wal.open({
    disk,
    folder: '/wal',
    identity,
    segmentBytes: SEGMENT_BYTES,
    skipsSync: true,
  });
  disk.syncError = new Error('synced');
  await wal.append({ entries: [entry(1)] }, true);
  await wal.close();
  assert.deepEqual(await indexes(disk.clone()), [1]);
});

test('WAL-2 writes after a restart go to the last segment, so no earlier entry is lost', async () => {
  const entries = Array.from({ length: 10 }, (_, index) => entry(index + 1, 1, 1_000));
  const disk = await written(entries);
  const { wal } = await open(disk);
  await wal.append({ entries: [entry(11)] });
  await wal.close();
  assert.deepEqual(await indexes(disk), [...entries.map(({ index }) => index), 11]);
});

test('WAL-1 an acknowledged entry survives a power failure that undoes all unsynced renames', async (t) => {
  const disk = new MemoryDisk();
  let durableNames: string[] = [];
  t.mock.method(disk, 'syncFolder', async () => void (durableNames = [...disk.files.keys()]));
  const { wal } = await open(disk);

  for (let index = 1; index <= 10; index++) {
    await wal.append({ entries: [entry(index, 1, 1_000)] });
    const crashed = disk.clone();
    for (const name of disk.files.keys()) if (!durableNames.includes(name)) crashed.files.delete(name);
    assert.equal((await indexes(crashed)).at(-1), index);
  }
});

test('a new member creates the folder of its log', async () => {
  await using scratch = await mkdtempDisposable(join(tmpdir(), 'wal-'));
  const options = {
    disk: realDisk,
    folder: join(scratch.path, 'member/wal'),
    identity,
    segmentBytes: SEGMENT_BYTES,
  };
  await (await Wal.open(options)).wal.close();

  const { wal, contents } = await Wal.open(options);
  await wal.close();
  assert.equal(contents?.identity?.raftId, 'a');
});
