import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { must } from '@kubelab/component-base';
import { Lab } from './testing/lab.ts';

describe('a leadership transfer', () => {
  test('delays a write by only two election timeouts if the target is unreachable', () =>
    Lab.run(
      async (lab) => {
        const { leader } = lab;
        const [transferee] = lab.followers;
        await lab.put(leader, 'a', '1');
        lab.isolate(must(transferee));
        const targetID = Number.parseInt(must(transferee).id, 16);
        const moved = lab.begin(leader, ({ maintenance }) => maintenance.moveLeader({ targetID }));
        await lab.pass(5);
        const startMs = lab.timeline.nowMs;
        assert.equal(await lab.put(leader, 'a', '2'), 3);
        assert.ok(lab.timeline.nowMs - startMs < 1500, `${lab.timeline.nowMs - startMs} ms`);
        await lab.until('the transfer to be over', () => moved.state !== 'pending');
        assert.equal(moved.state, 'failed');
      },
      { electionMs: 500 },
    ));

  test('to a member that a follower has never heard of also brings that follower up to date', () =>
    Lab.run(async (lab) => {
      // Choose a follower that the joining member does not contact.
      const behind = must(lab.followers.at(-1));
      lab.isolate(behind);
      const added = await lab.join('n4');
      await lab.put(lab.leader, 'a', '1');
      const targetID = Number.parseInt(added.id, 16);
      await lab.ask(lab.leader, ({ maintenance }) => maintenance.moveLeader({ targetID }));
      lab.heal();
      await lab.untilSame();
      assert.equal(lab.leader.name, 'n4');
    }));

  test('delays a membership change, and that change fails cleanly when the leader stops', () =>
    Lab.run(async (lab) => {
      const { leader } = lab;
      const transferee = must(lab.followers[0]);
      lab.isolate(transferee);
      const targetID = Number.parseInt(transferee.id, 16);
      lab.begin(leader, ({ maintenance }) => maintenance.moveLeader({ targetID }));
      const request = { peerURLs: ['http://n9:2380'], isLearner: true, autoPromote: false, replaces: 0 };
      const added = lab.begin(leader, ({ cluster }) => cluster.add(request));
      await lab.pass(5);
      assert.equal(added.state, 'pending');
      lab.begin(leader, ({ member }) => member.stop());
      await lab.pass(200);
      assert.equal(added.state, 'failed');
    }));

  test('to a running member completes immediately and loses nothing', () =>
    Lab.run(async (lab) => {
      const { leader } = lab;
      const [transferee] = lab.followers;
      const targetID = Number.parseInt(must(transferee).id, 16);
      const moved = lab.begin(leader, ({ maintenance }) => maintenance.moveLeader({ targetID }));
      const put = lab.beginPut(leader, 'a', '1');
      await lab.until('both', () => moved.state !== 'pending' && put.state !== 'pending');
      assert.deepEqual([moved.state, put.state, lab.leader.name], ['ok', 'ok', must(transferee).name]);
      await lab.untilSame();
    }));
});
