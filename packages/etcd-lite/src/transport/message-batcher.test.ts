import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { FakeClock } from '@kubelab/component-base/testing';
import { confOf, type Message, type ProgressStatus, type Status } from 'raft-consensus';
import { MessageBatcher, neededForQuorum } from './message-batcher.ts';

const append = (to: string, index: number, count = 1): Message => ({
  type: 'append',
  from: 'a',
  to,
  term: 1,
  prevIndex: index - 1,
  prevTerm: 1,
  commit: 0,
  entries: Array.from({ length: count }, (_, i) => ({
    index: index + i,
    term: 1,
    type: 'normal' as const,
    data: Uint8Array.of(1),
  })),
});
const commit = (to: string, index: number): Message => ({
  type: 'commit',
  from: 'a',
  to,
  term: 1,
  commit: index,
});
const heartbeat = (to: string): Message => ({
  type: 'heartbeat',
  from: 'a',
  to,
  term: 1,
  commit: 0,
  round: 1,
});
const propose = (from: string): Message => {
  return { type: 'propose', from, to: 'a', term: 1, entryType: 'normal', data: Uint8Array.of(1) };
};

function progress(match: number, state: ProgressStatus['state'] = 'replicate'): ProgressStatus {
  return {
    match,
    next: match + 1,
    state,
    isLearner: false,
    isRecentlyActive: true,
    isPaused: false,
    pendingSnapshot: 0,
    inflightMessages: 0,
  };
}

type What = Pick<Status, 'id' | 'conf' | 'progress'>;

/** The leader `a` of three members, where `b` has more of the log than `c`. */
const STATUS: What = {
  id: 'a',
  conf: confOf(['a', 'b', 'c']),
  progress: { a: progress(9), b: progress(8), c: progress(7) },
};

function bag(status: What = STATUS) {
  const sent: string[] = [];
  const clock = new FakeClock();
  const describeMessage = (message: Message): string =>
    `${message.type} ${message.to}${message.type === 'append' ? ` ${message.entries[0]?.index}` : ''}`;
  const peers = {
    send: (messages: readonly Message[]) => void sent.push(messages.map(describeMessage).join(', ')),
  };
  const batcher = new MessageBatcher(peers, { status: () => status }, clock);
  return { batcher, clock, sent };
}

describe('message batching', () => {
  test('a single entry is sent at once to the followers needed for a quorum, and batched for the others', async () => {
    const { batcher, clock, sent } = bag();
    batcher.send([append('b', 9), append('c', 9)]);
    batcher.send([append('b', 10), append('c', 10)]);
    assert.deepEqual(sent, ['append b 9', 'append b 10']);
    await clock.advance(5);
    assert.deepEqual(sent.slice(2), ['append c 9, append c 10']);
    await clock.advance(100);
    assert.equal(sent.length, 3);
  });

  test('a batch of entries is sent to all followers, after any held messages', async () => {
    const { batcher, clock, sent } = bag();
    batcher.send([append('b', 9), append('c', 9)]);
    batcher.send([append('b', 10, 2), append('c', 10, 2)]);
    assert.deepEqual(sent, ['append b 9', 'append b 10, append c 9, append c 10']);
    await clock.advance(5);
    assert.equal(sent.length, 2);
  });

  test('a delayed commit message is dropped if the next append carries the commit index', async () => {
    const { batcher, clock, sent } = bag();
    batcher.send([commit('b', 8), commit('c', 8)]);
    batcher.send([append('b', 9), append('c', 9)]);
    assert.deepEqual(sent, ['append b 9']);
    await clock.advance(5);
    assert.deepEqual(sent.slice(1), ['append c 9']);
  });

  test('a held commit message is sent by itself after 5 ms', async () => {
    const { batcher, clock, sent } = bag();
    batcher.send([commit('b', 8)]);
    await clock.advance(4);
    assert.deepEqual(sent, []);
    await clock.advance(1);
    assert.deepEqual(sent, ['commit b']);
  });

  test('other messages are sent immediately, in order with held messages', () => {
    const { batcher, sent } = bag();
    batcher.send([append('b', 9), append('c', 9)]);
    batcher.send([heartbeat('b'), heartbeat('c')]);
    assert.deepEqual(sent, ['append b 9', 'heartbeat b, append c 9, heartbeat c']);
  });

  test('when a follower sends a proposal, its queued messages are flushed and its batching is off for one second', async () => {
    const { batcher, clock, sent } = bag();
    batcher.send([append('b', 9), append('c', 9)]);
    batcher.received([propose('c')]);
    batcher.send([append('b', 10), append('c', 10)]);
    batcher.send([commit('b', 10), commit('c', 10)]);
    assert.deepEqual(sent, ['append b 9', 'append c 9', 'append b 10, append c 10', 'commit c']);
    await clock.advance(1000);
    batcher.send([append('b', 11), append('c', 11)]);
    assert.equal(sent.at(-1), 'append b 11');
  });

  test('messages are sent without delay for one second after a member becomes leader', async () => {
    const { batcher, clock, sent } = bag();
    batcher.leads();
    batcher.send([append('b', 9), append('c', 9), commit('b', 8)]);
    assert.deepEqual(sent, ['append b 9, append c 9, commit b']);
    await clock.advance(1000);
    batcher.send([commit('b', 9)]);
    assert.equal(sent.length, 1);
  });

  test('nothing is sent after the batcher is stopped', async () => {
    const { batcher, clock, sent } = bag();
    batcher.send([commit('b', 8)]);
    batcher.stop();
    await clock.advance(100);
    assert.deepEqual(sent, []);
  });
});

describe('choosing the followers needed for a quorum', () => {
  const five = { a: progress(9), b: progress(5), c: progress(8), d: progress(7, 'probe'), e: progress(6) };
  const cases: [string, What, string[]][] = [
    ['with three members, the follower with the longest log', STATUS, ['b']],
    [
      'with five members, two active followers',
      { id: 'a', conf: confOf(['a', 'b', 'c', 'd', 'e']), progress: five },
      ['c', 'e'],
    ],
    [
      'all followers if too few are active',
      { ...STATUS, progress: { a: progress(9), b: progress(8, 'probe'), c: progress(0, 'snapshot') } },
      ['a', 'b', 'c'],
    ],
    ['never a learner', { ...STATUS, conf: confOf(['a', 'c'], ['b']) }, ['c']],
    [
      'a quorum without the leader if it is being removed',
      { ...STATUS, conf: confOf(['b', 'c']) },
      ['b', 'c'],
    ],
    [
      'all followers during a joint configuration',
      { ...STATUS, conf: { ...confOf(['a', 'b', 'c']), votersOutgoing: ['a', 'b'] } },
      ['a', 'b', 'c'],
    ],
    ['alone, nobody', { id: 'a', conf: confOf(['a']), progress: { a: progress(9) } }, []],
  ];
  for (const [title, status, needed] of cases) {
    test(title, () => assert.deepEqual(neededForQuorum(status), needed));
  }
});
