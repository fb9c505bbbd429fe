import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { realClock, seededRandom } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import { bytesOf, textOf } from '@kubelab/rpc/etcd';
import { authOptions } from '../auth/index.ts';
import { BEYOND_ALL_KEYS } from '../core/mvcc/keys.ts';
import { loneMember } from '../testing/lone-member.ts';
import { MemoryDisk } from '../testing/memory-disk.ts';
import type { Member, MemberOptions } from './member.ts';
import { foundingOf } from './membership/founding.ts';
import { parseInitialCluster } from './membership/initial-cluster.ts';

function start(disk: MemoryDisk, options: Partial<MemberOptions> = {}): Promise<Member> {
  return loneMember({ disk, snapshotCount: 50, ...options });
}

const put = (member: Member, key: string): Promise<unknown> =>
  member.propose({ put: { key: bytesOf(key), value: bytesOf('v') } });
const keys = (member: Member): string[] =>
  member.machine.store.range({ start: '', end: BEYOND_ALL_KEYS }, 0).kvs.map(({ key }) => textOf(key));

describe('a single member', () => {
  test('SM-4 after a crash at any time, every acknowledged write has been applied exactly once', async () => {
    let disk = new MemoryDisk();
    const acknowledged: string[] = [];
    for (let run = 0; run < 5; run++) {
      const member = await start(disk);
      await member.linearize();
      assert.equal(member.machine.store.revision, 1 + acknowledged.length);
      assert.deepEqual(new Set(keys(member)), new Set(acknowledged), `run ${run}`);
      await Promise.all(
        Array.from({ length: 40 }, async (_, i) => {
          await put(member, `k${run}-${i}`);
          acknowledged.push(`k${run}-${i}`);
        }),
      );
      // Simulates a crash: the next run only finds what is on the disk now.
      const left = disk.clone();
      await member.stop();
      disk = left;
    }
  });

  test('WAL-1 a failed sync stops the member, and writes that were not durable are not acknowledged', async () => {
    const disk = new MemoryDisk();
    let ended = '';
    const member = await start(disk, { fatal: (msg) => (ended = msg) });
    await put(member, 'a');
    disk.syncError = new Error('EIO');
    const refused = assert.rejects(put(member, 'b'), { details: 'etcdserver: server stopped' });
    await eventually('the end', () => ended !== '');
    await member.stop();
    await refused;
    assert.deepEqual(keys(member), ['a']);
  });

  test('on a full disk, writes are rejected with the reason, reads continue, and writes resume when there is space', async () => {
    const disk = new MemoryDisk();
    const options = { walSegmentBytes: 16_384, snapshotCount: 20 };
    const member = await start(disk, options);
    const acknowledged: string[] = [];
    const putNext = async (): Promise<void> => {
      const key = `k${acknowledged.length}`;
      await put(member, key);
      acknowledged.push(key);
    };
    for (let i = 0; i < 30; i++) await putNext();
    disk.isFull = true;
    await assert.rejects(async () => {
      for (;;) await putNext();
    }, /no space left on the disk of this member/);
    await member.linearize();
    assert.deepEqual(new Set(keys(member)), new Set(acknowledged));
    await member.propose({ deleteRange: { key: bytesOf('k0') } });
    const after = await start(disk.clone(), options);
    await after.linearize();
    assert.deepEqual(new Set(keys(after)), new Set(acknowledged.slice(1)), 'a crash loses nothing');
    await after.stop();
    disk.isFull = false;
    await eventually('writes are accepted again', () => putNext().then(() => true));
    await member.checkpoint();
    await member.stop();
  });

  test('CONF-5 CONF-8 a restarted member keeps its term, vote, incarnation and member list instead of joining again', async () => {
    const disk = new MemoryDisk();
    const two = parseInitialCluster(['one=http://127.0.0.1:1', 'two=http://127.0.0.1:9'], 'one', 't');
    const founding = { ...foundingOf(two), raftId: two.self.raftId, term: 7, vote: 'x' };
    const first = await start(disk, { join: () => Promise.resolve(founding) });
    const { own } = first.membershipManager.incarnations;
    assert.notEqual(own, '');
    assert.deepEqual([first.raft.status().term, first.raft.status().vote], [7, 'x']);
    await first.stop();
    const again = await start(disk, { join: () => assert.fail('the member already has data') });
    assert.deepEqual([again.raft.status().term, again.raft.status().vote], [7, 'x']);
    assert.equal(again.membershipManager.incarnations.own, own);
    assert.equal(again.clusterView.members.all().length, 2);
    await again.stop();
  });

  test('AUTH-4 an expired token stays invalid after a restart', async () => {
    const disk = new MemoryDisk();
    const auth = authOptions({ clock: realClock, random: seededRandom(2), ttlMs: 300_000, bcryptCost: 4 });
    const before = await start(disk, { auth });
    const hashedPassword = Buffer.from(await auth.passwords.hash('secret')).toString('base64');
    await before.propose({ auth: { userAdd: { name: 'root', hashedPassword } } });
    await before.propose({ auth: { userGrantRole: { user: 'root', role: 'root' } } });
    await before.propose({ auth: { enable: {} } });
    const { token = '' } = await before.auth.authenticate({ name: 'root', password: 'secret' });
    const call = { header: (name: string) => (name === 'token' ? token : undefined) };
    assert.equal((await before.auth.requireUser(call)).username, 'root');
    await before.stop();
    const after = await start(disk);
    await after.linearize();
    await assert.rejects(after.auth.requireUser(call), { reason: 'invalidAuthToken' });
    await after.stop();
  });

  test('WAL-3 refuses to start if its log is missing', async () => {
    const disk = new MemoryDisk();
    const member = await start(disk);
    await put(member, 'a');
    await member.checkpoint();
    await put(member, 'b');
    await member.stop();
    for (const path of [...disk.files.keys()]) if (path.includes('/wal/')) disk.files.delete(path);
    await assert.rejects(start(disk), { name: 'LogMissingError', message: /--wal-dir/ });
    await assert.rejects(start(disk), { name: 'LogMissingError' });
  });

  test("refuses to start from another member's data directory", async () => {
    const disk = new MemoryDisk();
    await (await start(disk)).stop();
    await assert.rejects(
      start(disk, { cluster: parseInitialCluster(['two=http://127.0.0.1:9'], 'two', 't') }),
      {
        name: 'ForeignDataError',
        message: /holds the data of/,
      },
    );
  });
});
