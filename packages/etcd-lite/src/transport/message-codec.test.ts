import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Message } from 'raft-consensus';
import { messageFromWire, messageToWire } from './message-codec.ts';

test('a change of members that a follower forwards to the leader does not become an ordinary write', () => {
  for (const entryType of ['conf-change', 'normal'] as const) {
    const message: Message = {
      type: 'propose',
      from: 'a',
      to: 'b',
      term: 0,
      entryType,
      data: Buffer.from('x'),
    };
    assert.deepEqual(
      messageFromWire(messageToWire(message) as Parameters<typeof messageFromWire>[0]),
      message,
    );
  }
});
