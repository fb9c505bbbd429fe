import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import { JsonBody } from './body.ts';

test('a user name or password is not changed if the network splits one of its characters', async () => {
  const bytes = Buffer.from('{"password": "grüß"}');
  const read = (pieces: Uint8Array[]) => new JsonBody(Readable.from(pieces), 100).one();
  assert.deepEqual(await read([...bytes].map((byte) => Uint8Array.of(byte))), await read([bytes]));
});
