import { deepEqual } from 'node:assert/strict';
import { test } from 'node:test';
import { Gzip } from './gzip.ts';

test("every compressed piece ends with the empty block that makes Go's client deliver it", async () => {
  const gzip = new Gzip();
  for (const bytes of [10, 100_000])
    deepEqual([...(await gzip.encode(Buffer.alloc(bytes, 'a'))).subarray(-4)], [0, 0, 0xff, 0xff]);
});
