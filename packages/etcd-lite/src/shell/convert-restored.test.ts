import assert from 'node:assert/strict';
import { test } from 'node:test';
import { must, seededRandom, silentLogger } from '@kubelab/component-base';
import { bucketOf, piecesOf, planDatabase } from '../bbolt/writer.ts';
import { BUCKETS, META_KEYS, uint64 } from '../schema/buckets.ts';
import { MemoryDisk } from '../testing/memory-disk.ts';
import { convertRestored } from './convert-restored.ts';
import { foundingOf, readFounding, writeFounding } from './membership/founding.ts';
import { parseInitialCluster } from './membership/initial-cluster.ts';

const cluster = parseInitialCluster(['a=http://a:2380', 'b=http://b:2380', 'c=http://c:2380'], 'b', 'token');

/**
 * Creates the files that a snapshot restore writes for `memberCount` members. `applied` is the index of the
 * last applied log entry.
 */
function restoredFor(memberCount: number, applied = memberCount) {
  const meta = bucketOf(BUCKETS.meta, [[Buffer.from(META_KEYS.consistentIndex), uint64(applied)]]);
  const planning = planDatabase([bucketOf(BUCKETS.key, []), meta]);
  let step = planning.next();
  while (step.done !== true) step = planning.next();
  const disk = new MemoryDisk();
  disk.files.set('/data/member/snap/db', Buffer.concat([...piecesOf(step.value, 32_768)]));
  disk.files.set(`/data/member/snap/0000000000000001-000000000000000${memberCount}.snap`, Buffer.alloc(1));
  disk.files.set('/data/member/wal/0000000000000000-0000000000000000.wal', Buffer.alloc(1));
  return { disk, log: silentLogger, random: seededRandom(1), dataDir: '/data', cluster };
}

test('a restored data directory is converted only if --initial-cluster has as many members as at restore time', async () => {
  for (const names of [['b'], ['a', 'b', 'c']]) {
    const given = restoredFor(names.length);
    await convertRestored(given);
    const { members } = must(await readFounding(given.disk, '/data/member'));
    assert.deepEqual(
      members.map(({ name }) => name),
      names,
    );
    assert.match((await given.disk.list('/data/member/snap')).join(), /^[\d-]+\.ckpt$/);
    assert.deepEqual(await given.disk.list('/data/member/wal'), []);
  }
  await assert.rejects(
    convertRestored(restoredFor(2)),
    /restored for 2 members, but --initial-cluster has 3/,
  );
});

test('a data directory is not converted if etcd or etcd-lite has already run in it', async () => {
  const overOwnData = restoredFor(1);
  await writeFounding(overOwnData.disk, '/data/member', { ...foundingOf(cluster), hasLog: true });
  for (const given of [restoredFor(1, 5), overOwnData]) {
    const before = new Map(given.disk.files);
    await convertRestored(given);
    assert.deepEqual(given.disk.files, before);
  }
});

test('a conversion that was interrupted by a crash succeeds on the next attempt', async (t) => {
  const given = restoredFor(1);
  const remove = given.disk.remove.bind(given.disk);
  const failing = t.mock.method(given.disk, 'remove', (path: string) =>
    path.endsWith('/db') ? Promise.reject(new Error('crash')) : remove(path),
  );
  await assert.rejects(convertRestored(given), /crash/);
  failing.mock.restore();
  await convertRestored(given);
  assert.match((await given.disk.list('/data/member/snap')).join(), /^[\d-]+\.ckpt$/);
});
