import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { must } from '@kubelab/component-base';
import { eventsOf, Lab } from '../testing/lab.ts';
import type { Tearing } from '../world/inode.ts';
import type { SimNode } from '../world/sim-node.ts';

/** A cluster of one member that writes a checkpoint after every second entry. */
const ALONE = { nodeCount: 1, snapshotCount: 2 };
const TEARINGS: readonly Tearing[] = ['all-lost', 'some-lost', 'none-lost'];

/**
 * Writes `count` consecutive numbers to the key `n`, starting at `first`. Stops early if the machine crashes.
 * Returns the numbers whose writes were acknowledged.
 */
async function putUntilCrash(lab: Lab, node: SimNode, first: number, count: number): Promise<number[]> {
  const acknowledged: number[] = [];
  for (let n = first; n < first + count; n++) {
    const put = lab.beginPut(node, 'n', String(n));
    await lab.until('an answer or the crash', () => put.state !== 'pending' || !node.isUp);
    if (put.state === 'ok') acknowledged.push(n);
    if (!node.isUp) break;
  }
  return acknowledged;
}

/** Lets `operation` more disk operations run, and crashes the machine at the start of the next one. */
function crashAt(lab: Lab, node: SimNode, operation: number, tearing: Tearing): void {
  let left = operation;
  node.disk.behaviour.onOperation = () => {
    if (left-- !== 0) return;
    lab.timeline.at(0, node.run, { event: 'crash' }, () => node.crash(tearing));
  };
}

/** Returns every value that the key `n` has ever had, by watching from revision 1. */
async function valuesOf(lab: Lab, node: SimNode): Promise<number[]> {
  const watch = lab.watch(node, { key: 'n', from: 1 });
  await lab.pass(20);
  return eventsOf(watch.received).map((event) => Number(/=(\d+)@/.exec(event)?.[1]));
}

/**
 * Regression tests for etcd's crash recovery bugs. Each scenario would fail with the bug that it is named
 * after.
 */
describe('durability regressions', () => {
  // etcd's bug: the applied index was not stored together with its data, so entries were skipped or applied
  // twice.
  test('etcd issue 13766: after a crash at any disk operation, each write is applied exactly once', async () => {
    for (let operation = 0; operation < 45; operation++) {
      const tearing = TEARINGS[operation % 3] ?? 'all-lost';
      await Lab.run(
        async (lab) => {
          const [node] = lab.nodes;
          const first = must(node);
          crashAt(lab, first, operation, tearing);
          const acknowledged = await putUntilCrash(lab, first, 1, 8);
          await lab.restart(first, tearing);
          await lab.until('it leads', () => first.running?.member.leadership.isLeader === true);
          acknowledged.push(...(await putUntilCrash(lab, first, 100, 3)));
          const values = await valuesOf(lab, first);
          const at = `crash at ${operation}, ${tearing}`;
          assert.deepEqual(
            values,
            [...new Set(values)].toSorted((a, b) => a - b),
            `${at}: each once, in order`,
          );
          assert.deepEqual(
            acknowledged.filter((n) => !values.includes(n)),
            [],
            `${at}: nothing acknowledged is lost`,
          );
          assert.equal(lab.revisionAt(first), 1 + values.length, at);
        },
        ALONE,
        operation + 1,
      );
    }
  });

  // The bug in etcd: a single-member cluster responded as soon as Raft had committed the entry, before the
  // log was synced to disk.
  test('etcd 14370: a single member acknowledges nothing before it is durable', () =>
    Lab.run(
      async (lab) => {
        const node = must(lab.nodes[0]);
        let syncs = 0;
        for (let n = 0; n < 10; n++) {
          const put = lab.beginPut(node, 'k', String(n));
          // Slow down the disk, so that the sync is still in progress when the member is restarted.
          node.disk.behaviour.slowness = 2000;
          node.disk.behaviour.onOperation = (operation) => {
            if (operation === 'sync') syncs++;
          };
          const before = syncs;
          await lab.until('a sync', () => syncs > before);
          await lab.pass(300);
          assert.equal(put.state, 'pending', 'not before the sync is done');
          await lab.restart(node);
          await lab.until('it leads', () => node.running?.member.leadership.isLeader === true);
          const { found } = await lab.request(node, {
            type: 'get',
            key: 'k',
            end: undefined,
            serializable: false,
          });
          assert.deepEqual(found, []);
        }
      },
      { nodeCount: 1 },
    ));

  // etcd's bug: defragmentation committed the data but not the applied index, so entries were applied a
  // second time after a crash.
  test('etcd 14685: a crash during defragmentation applies nothing twice', async () => {
    for (let operation = 0; operation < 12; operation++) {
      await Lab.run(
        async (lab) => {
          const { leader } = lab;
          await putUntilCrash(lab, leader, 1, 6);
          const node = must(lab.followers[0]);
          crashAt(lab, node, operation, 'none-lost');
          const defragment = lab.begin(node, async ({ maintenance }) => await maintenance.defragment());
          const writes = putUntilCrash(lab, leader, 10, 6);
          await writes;
          await lab.until('an answer or the crash', () => defragment.state !== 'pending' || !node.isUp);
          await lab.restart(node, 'none-lost');
          await lab.untilSame();
          const [one, ...others] = lab.nodes.map((each) => lab.revisionAt(each));
          assert.ok(others.every((revision) => revision === one));
          assert.deepEqual(await valuesOf(lab, node), [1, 2, 3, 4, 5, 6, 10, 11, 12, 13, 14, 15]);
        },
        { snapshotCount: 3 },
        operation + 1,
      );
    }
  });

  // etcd's bug: compaction removed the newest revision from disk if that revision was a deletion. After a
  // crash, etcd then reused the revision number.
  test('etcd 17780: the revision never decreases after a crash while compacting a deletion', async () => {
    for (let operation = 0; operation < 40; operation++) {
      const tearing = TEARINGS[operation % 3] ?? 'all-lost';
      await Lab.run(
        async (lab) => {
          const node = must(lab.nodes[0]);
          await lab.put(node, 'k', '1');
          const { revision } = await lab.request(node, { type: 'delete', key: 'k', end: undefined });
          crashAt(lab, node, operation, tearing);
          const compact = lab.begin(node, ({ kv }) => kv.compact({ revision, physical: true }));
          await lab.until('an answer or the crash', () => compact.state !== 'pending' || !node.isUp);
          // Compact again to cause more checkpoints, which no longer contain the deletion.
          for (let i = 0; i < 4 && node.isUp; i++) {
            const more = lab.begin(node, ({ kv }) => kv.compact({ revision, physical: true }));
            await lab.until('an answer or the crash', () => more.state !== 'pending' || !node.isUp);
          }
          await lab.restart(node, tearing);
          await lab.until('it leads', () => node.running?.member.leadership.isLeader === true);
          await lab.ask(node, ({ member }) => member.linearize());
          assert.equal(lab.revisionAt(node), revision, `crash at ${operation}, ${tearing}`);
          assert.equal(await lab.put(node, 'k', '2'), revision + 1);
        },
        { nodeCount: 1, snapshotCount: 1 },
        operation + 1,
      );
    }
  });
});
