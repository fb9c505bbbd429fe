import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seededRandom } from '@kubelab/component-base';
import { CompareResult, CompareTarget } from '@kubelab/rpc/etcd';
import { loneMember } from '../testing/lone-member.ts';
import { entriesOfRevisions } from './log-view.ts';

test('maps each revision to the log entry that created it, even if the log has failed transactions and duplicates', async (t) => {
  const member = await loneMember();
  t.after(() => member.stop());
  const random = seededRandom(3);
  const { store } = member.machine;
  const wanted: Record<number, readonly [number, number]> = {};
  const versions = new Map<string, number>();
  const proposed: Parameters<typeof member.propose>[0][] = [];
  for (let count = 0; count < 400; count++) {
    const name = `/key/${random.int(4)}`;
    const key = Buffer.from(name);
    const modRevision = random.int(5) === 0 ? 1 : (versions.get(name) ?? 0);
    const isDeletion = random.int(4) === 0;
    const success = [
      isDeletion
        ? { requestDeleteRange: { key } }
        : { requestPut: { key, value: Buffer.from(`${count}`.repeat(1500)) } },
    ];
    const request = {
      txn: {
        compare: [{ key, target: CompareTarget.MOD, result: CompareResult.EQUAL, modRevision }],
        success,
      },
    };
    const before = store.revision;
    await member.propose(request);
    if (store.revision > before) {
      wanted[store.revision] = [member.position.index, member.position.term];
      versions.set(name, isDeletion ? 0 : store.revision);
      if (modRevision > 0) proposed.push(request);
    }
    const copy = proposed.at(-1 - random.int(10));
    if (copy !== undefined && random.int(3) === 0) await member.propose(copy);
    if (random.int(10) === 0) await member.propose({ put: { key: Buffer.from('/other'), value: key } });
  }
  assert.ok(member.raft.status().firstIndex > 100, 'the first entries are only on the disk');
  assert.deepEqual(await entriesOfRevisions(member, 1), wanted);
  const since = (revision: number) =>
    Object.fromEntries(Object.entries(wanted).filter(([each]) => Number(each) >= revision));
  for (const revision of [100, 150, 200])
    assert.deepEqual(await entriesOfRevisions(member, revision), since(revision));
  await member.propose({ compaction: { revision: 120 } });
  await member.swept();
  assert.deepEqual(await entriesOfRevisions(member, 1), since(121));
});
