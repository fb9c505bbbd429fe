import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { must } from '@kubelab/component-base';
import type { Member } from '@kubelab/etcd-lite';
import { bytesOf, PermissionType } from '@kubelab/rpc/etcd';
import { txnRequest } from '../clients/call.ts';
import { Lab } from '../testing/lab.ts';

type Body = Parameters<Member['propose']>[0];

const get = (key: string) => ({ type: 'get', key, end: undefined, serializable: true }) as const;

/**
 * Regression tests for etcd bugs that made members diverge or let a deposed leader act. Each test would fail
 * if etcd-lite had the same bug.
 */
describe('consistency regressions', () => {
  // etcd's bug: users and roles from a snapshot were written to the store but not to the permission cache.
  // The member then rejected entries that other members applied.
  test('etcd 14571: a member enforces users and roles that it received in a snapshot', () =>
    Lab.run(
      async (lab) => {
        const away = must(lab.followers[0]);
        // The rejected `early` put below fills the permission cache of `away` before that member is isolated.
        const propose = (node: typeof away, body: Body): Promise<unknown> =>
          lab.ask(node, ({ member }) => member.propose(body));
        const auth = (change: NonNullable<Body['auth']>): Promise<unknown> =>
          propose(lab.leader, { auth: change });
        const options = { noPassword: true };
        await auth({ userAdd: { name: 'root', options, hashedPassword: '' } });
        await auth({ roleAdd: { name: 'root' } });
        await auth({ userGrantRole: { user: 'root', role: 'root' } });
        await auth({ userAdd: { name: 'alice', options, hashedPassword: '' } });
        await auth({ roleAdd: { name: 'writer' } });
        await auth({ userGrantRole: { user: 'alice', role: 'writer' } });
        await auth({ enable: {} });
        await lab.untilSame();
        const putAs = (value: string): Promise<unknown> => {
          const { revision } = must(lab.leader.running).member.auth.store;
          const put = { key: bytesOf('k'), value: bytesOf(value), lease: 0 };
          return propose(lab.leader, { put, header: { username: 'alice', authRevision: revision } });
        };
        await assert.rejects(putAs('early'), /permission denied/);
        await lab.untilSame();

        lab.isolate(away);
        const header = {
          username: 'root',
          authRevision: must(lab.leader.running).member.auth.store.revision,
        };
        const perm = { permType: PermissionType.READWRITE, key: bytesOf('k'), rangeEnd: bytesOf('l') };
        await propose(lab.leader, { auth: { roleGrantPermission: { name: 'writer', perm } }, header });
        for (let i = 0; i < 30; i++) await putAs(`v${i}`);
        lab.heal();
        await lab.untilSame();
        // If only one member rejected this put, its state would permanently diverge from the other members.
        await putAs('last');
        await lab.untilSame();
        const values = lab.nodes.map(({ running }) => must(running).member.machine.store.revision);
        assert.deepEqual(new Set(values).size, 1);
        await lab.restart(away);
        await putAs('after a restart');
        await lab.untilSame();
      },
      { snapshotCount: 5 },
    ));

  // etcd's bug: only the member that received a transaction validated its reads. That member could then
  // reject a transaction that the others applied.
  test('etcd 18667: a transaction that reads a compacted revision is rejected by all members or by none', () =>
    Lab.run(async (lab) => {
      const { leader } = lab;
      let revision = 0;
      for (let i = 0; i < 10; i++) revision = await lab.put(leader, 'k', String(i));
      const txn = (readRevision: number) =>
        txnRequest({
          success: [
            { requestPut: { key: bytesOf('written'), value: bytesOf('x') } },
            { requestRange: { key: bytesOf('k'), revision: readRevision } },
          ],
        });
      let refused = 0;
      // Send the compaction and the transactions at the same moment, so that the revision still exists when
      // the transactions are accepted.
      for (const node of [...lab.nodes, ...lab.nodes]) {
        const readRevision = revision - 2;
        const compact = lab.begin(leader, ({ kv }) => kv.compact({ revision: revision - 1, physical: true }));
        const reading = lab.begin(node, ({ kv }) => kv.txn(txn(readRevision)));
        await lab.until('answers', () => compact.state !== 'pending' && reading.state !== 'pending');
        if (reading.state === 'failed') refused++;
        await lab.untilSame();
        for (let i = 0; i < 3; i++) revision = await lab.put(leader, 'k', `${node.name}${i}`);
      }
      await lab.untilSame();
      assert.ok(refused > 0, 'some came too late');
    }));

  const leased = async (lab: Lab): Promise<{ lease: number; old: typeof lab.leader }> => {
    const lease = 77;
    await lab.request(lab.leader, { type: 'grant', lease, ttlSeconds: 2 });
    await lab.put(lab.leader, 'k', 'v', lease);
    await lab.untilSame();
    return { lease, old: lab.leader };
  };

  /** Renews the lease on the new leader that has taken over from `old`. */
  const renewElsewhere = async (
    lab: Lab,
    lease: number,
    old: typeof lab.leader,
    ms: number,
  ): Promise<void> => {
    const isOther = (node: typeof old): boolean =>
      node !== old && node.running?.member.leadership.isLeader === true;
    await lab.until('another leader', () => lab.nodes.some(isOther));
    const leader = must(lab.nodes.find(isOther));
    for (let passedMs = 0; passedMs < ms; passedMs += 500) {
      await lab.request(leader, { type: 'keep-alive', lease });
      await lab.pass(500);
    }
  };

  // The bug in etcd was that the new leader accepted lease revocations from any member, including the deposed
  // leader.
  test('etcd 15247, 12528: a leader that was deposed while paused does not revoke a lease that the new leader has renewed', () =>
    Lab.run(async (lab) => {
      const { lease, old } = await leased(lab);
      old.run.pausedUntilMs = lab.timeline.nowMs + 4000;
      await renewElsewhere(lab, lease, old, 4500);
      for (let i = 0; i < 4; i++) {
        await lab.request(must(lab.nodes.find((node) => node !== old)), { type: 'keep-alive', lease });
        await lab.pass(500);
      }
      await lab.untilSame();
      for (const node of lab.nodes) {
        const { found } = await lab.request(node, get('k'));
        assert.equal(found?.length, 1, `the key is still at ${node.name}`);
      }
    }));

  test('etcd 15247, 12528: a leader that was deposed while its disk was stalled does not revoke a renewed lease', () =>
    Lab.run(async (lab) => {
      const { lease, old } = await leased(lab);
      // Make the disk sync take several seconds, during which the member does nothing else.
      old.disk.behaviour.slowness = 9000;
      lab.beginPut(old, 'stuck', 'x');
      await lab.pass(10);
      old.disk.behaviour.slowness = 1;
      lab.isolate(old);
      await renewElsewhere(lab, lease, old, 500);
      // The old leader can communicate again as soon as it resumes.
      lab.heal();
      await renewElsewhere(lab, lease, old, 8000);
      await lab.untilSame();
      for (const node of lab.nodes) {
        const { found } = await lab.request(node, get('k'));
        assert.equal(found?.length, 1, `the key is still at ${node.name}`);
      }
    }));

  test('etcd 15247, 12528: a deposed leader does not forward its uncommitted revocation to the new leader', () =>
    Lab.run(async (lab) => {
      const { lease, old } = await leased(lab);
      // Isolate the old leader just as it sends the revocation. It retries the revocation as soon as it can.
      lab.onSent = (message) => {
        const isRevocation = message.type === 'append' && message.entries.length > 0;
        if (isRevocation && message.from === old.id) lab.isolate(old);
      };
      await renewElsewhere(lab, lease, old, 500);
      lab.onSent = () => undefined;
      lab.heal();
      await renewElsewhere(lab, lease, old, 3000);
      await lab.untilSame();
      for (const node of lab.nodes) {
        const { found } = await lab.request(node, get('k'));
        assert.equal(found?.length, 1, `the key is still at ${node.name}`);
      }
    }));
});
