import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { LargeBody } from './large-body.ts';

fc.configureGlobal({ seed: 1 });

test('a large body is split into full-size chunks that add up to the whole body', async () => {
  const parts = fc.array(fc.uint8Array({ maxLength: 20 }));
  await fc.assert(
    fc.property(parts, fc.integer({ min: 1, max: 30 }), (given, pieceBytes) => {
      const body = new LargeBody(given);
      const pieces = Array.from(body.pieces(pieceBytes), (piece) => Buffer.from(piece));
      assert.deepEqual(Buffer.concat(pieces), Buffer.concat(given));
      assert.deepEqual(body.whole(), Buffer.concat(given));
      assert.equal(pieces.length, Math.ceil(body.length / pieceBytes));
    }),
  );
});
