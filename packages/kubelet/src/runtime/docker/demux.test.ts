import assert from 'node:assert/strict';
import { PassThrough, Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { test } from 'node:test';
import { demuxer, type DemuxOptions } from './demux.ts';

function frame(stream: number, payload: string): Buffer {
  const head = Buffer.alloc(8);
  head[0] = stream;
  head.writeUInt32BE(payload.length, 4);
  return Buffer.concat([head, Buffer.from(payload)]);
}

async function taken(
  frames: Buffer[],
  chunkBytes: number,
  options?: DemuxOptions,
): Promise<[string, string]> {
  const whole = Buffer.concat(frames);
  const chunks = Array.from({ length: Math.ceil(whole.length / chunkBytes) }, (_, index) =>
    whole.subarray(index * chunkBytes, (index + 1) * chunkBytes),
  );
  const [stdout, stderr] = [new PassThrough(), new PassThrough()];
  const read = Promise.all([text(stdout), text(stderr)]);
  await pipeline(Readable.from(chunks), demuxer(stdout, stderr, options));
  stdout.end();
  stderr.end();
  return read;
}

test('Docker’s output is demultiplexed regardless of chunk boundaries', async () => {
  const frames = [frame(1, 'out 1\n'), frame(2, 'oops\n'), frame(1, ''), frame(1, 'out 2\n')];
  for (const bytes of [1, 3, 9, 1000]) {
    assert.deepEqual(await taken(frames, bytes), ['out 1\nout 2\n', 'oops\n']);
  }
});

test('a long line that spans several chunks has one timestamp', async () => {
  const at = (second: number) => `2026-01-01T00:00:0${second}.000000000Z `;
  const frames = [
    frame(1, `${at(1)}long `),
    frame(2, `${at(2)}oops\n`),
    frame(1, `${at(3)}line\n`),
    frame(1, `${at(4)}next\n`),
  ];
  for (const bytes of [1, 7, 1000]) {
    const [stdout, stderr] = await taken(frames, bytes, { hasTimestamps: true });
    assert.equal(stdout, `${at(1)}long line\n${at(4)}next\n`);
    assert.equal(stderr, `${at(2)}oops\n`);
  }
});
