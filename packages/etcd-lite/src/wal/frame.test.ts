import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { encodeFrame, frameAt } from './frame.ts';

describe('a record whose header spans two sectors', () => {
  // The length field is in the unwritten sector, so it reads as 0. If the real length is 64, the two values
  // differ in only one bit, but this torn write must not be mistaken for a bit flip.
  for (const length of [64, 100, 700]) {
    test(`WAL-3 a record counts as torn if only the second of its header's two sectors was written (${length} bytes)`, () => {
      const first = encodeFrame(Buffer.alloc(488, 1), 0);
      assert.equal(first.bytes.length, 504);
      const second = encodeFrame(Buffer.alloc(length, 2), first.checksum);
      const file = Buffer.concat([first.bytes, second.bytes, Buffer.alloc(2048)]);
      assert.equal(frameAt(file, 504, first.checksum).type, 'record');
      file.fill(0, 504, 512);
      assert.deepEqual(frameAt(file, 504, first.checksum), { type: 'torn' });
    });
  }
});
