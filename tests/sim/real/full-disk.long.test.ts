import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { ProcessCluster } from '@kubelab/etcd-lite/testing';
import { bytesOf } from '@kubelab/rpc/etcd';
import { ours, report } from '../testing/fault-targets.ts';
import { SmallDisk } from '../testing/small-disk.ts';
import type { Trial } from './trial.ts';

const BYTES = 80 * 1024 * 1024;
const NAMES = ['etcd-1', 'etcd-2', 'etcd-3'];
const EXIT_MS = 30_000;

const probe = SmallDisk.mount(BYTES);
const skip = probe === undefined && 'this process may not mount file systems';
probe?.[Symbol.dispose]();

test('with a full disk, etcd rejects writes and says why, still serves reads, and recovers once space is freed', {
  skip,
}, async () => {
  using disk = SmallDisk.mount(BYTES);
  assert.ok(disk !== undefined);
  const cluster = await ProcessCluster.startWith(1, { dataDir: () => `${disk.folder}/data` });
  const client = cluster.client();
  const value = Buffer.alloc(1024 * 1024, 1);
  let count = 0;
  const put = async (): Promise<void> => {
    await client.put({ key: bytesOf(`k${count}`), value });
    count++;
  };
  const stored = async (): Promise<number> => {
    const { kvs } = await client.range({ key: bytesOf('k'), rangeEnd: bytesOf('l'), keysOnly: true });
    return kvs.length;
  };
  try {
    await cluster.whole();
    for (let i = 0; i < 3; i++) await put();
    disk.fill();
    await assert.rejects(
      async () => {
        for (let i = 0; i < BYTES / value.length; i++) await put();
      },
      { details: /no space left on the disk of this member/ },
    );
    assert.equal(await stored(), count);
    assert.equal(cluster.members[0]?.child?.exitCode, null, 'it keeps running');
    // A restart must not need free space either.
    await cluster.end('etcd-1', 'SIGKILL');
    cluster.startMember('etcd-1');
    await eventually('it is back', async () => (await stored()) === count, EXIT_MS);
    disk.free();
    await eventually('writes are accepted again', () => put().then(() => true), EXIT_MS);
    assert.equal(await stored(), count);
  } finally {
    client.close();
    await cluster.stop();
  }
});

describe('three etcd processes whose disks fill up', { skip }, () => {
  const disks = new Map<string, SmallDisk>();
  let trial: Trial;
  before(async () => {
    for (const name of NAMES) {
      const disk = SmallDisk.mount(BYTES);
      if (disk !== undefined) disks.set(name, disk);
    }
    trial = await ours.start({ dataDir: (name) => `${disks.get(name)?.folder}/data` });
  });
  after(async () => {
    await trial.stop();
    for (const disk of disks.values()) disk[Symbol.dispose]();
  });

  test("the other etcd members keep serving while the leader's disk is full, and it recovers once space is freed", async (t) => {
    const sums = await trial.chapter(async () => {
      const leader = await trial.cluster.leader();
      disks.get(leader)?.fill();
      const before = trial.answeredCount;
      await eventually('the others continue', () => trial.answeredCount > before + 50, EXIT_MS);
      disks.get(leader)?.free();
      await trial.answers(leader);
    });
    report(t, sums);
  });

  test('with all disks full, no acknowledged write is lost, and all members recover when there is space', async (t) => {
    const sums = await trial.chapter(async () => {
      for (const disk of disks.values()) disk.fill();
      const before = trial.answeredCount;
      await eventually('reads are answered', () => trial.answeredCount > before + 50, EXIT_MS);
      for (const disk of disks.values()) disk.free();
      await Promise.all(NAMES.map((name) => trial.answers(name)));
    });
    report(t, sums);
  });
});
