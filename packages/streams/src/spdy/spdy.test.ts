import assert from 'node:assert/strict';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { buffer, text } from 'node:stream/consumers';
import { test, type TestContext } from 'node:test';
import { createDeflate } from 'node:zlib';
import { seededRandom } from '@kubelab/component-base';
import { SpdyConnection, type SpdyStream } from './connection.ts';
import { HEADER_DICTIONARY } from './dictionary.ts';
import { dataFrame, type Frame, FrameReader, pingFrame, SpdyError, synStreamFrame } from './frames.ts';
import { HeaderDecoder, HeaderEncoder, parseHeaders } from './header-block.ts';

/** Opens a loopback TCP connection and returns both ends. */
async function pair(t: TestContext): Promise<[Socket, Socket]> {
  const server = createServer({ allowHalfOpen: true });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const accepted = new Promise<Socket>((resolve) => server.once('connection', resolve));
  const client = connect({ port: (server.address() as AddressInfo).port, allowHalfOpen: true });
  const other = await accepted;
  t.after(() => {
    client.destroy();
    other.destroy();
    server.close();
  });
  return [client, other];
}

function serve(socket: Socket, onStream: (stream: SpdyStream) => void): SpdyConnection {
  return new SpdyConnection(socket, { role: 'server', onStream });
}

async function connections(t: TestContext, onStream: (stream: SpdyStream) => void): Promise<SpdyConnection> {
  const [client, server] = await pair(t);
  serve(server, onStream);
  return new SpdyConnection(client, { role: 'client' });
}

test('decodes consecutive header blocks of one zlib stream that uses the SPDY dictionary', async () => {
  const deflate = createDeflate({ dictionary: HEADER_DICTIONARY });
  const out: Buffer[] = [];
  deflate.on('data', (chunk: Buffer) => out.push(chunk));
  const compress = (block: Buffer) =>
    new Promise<Buffer>((resolve) => {
      deflate.write(block);
      deflate.flush(() => resolve(Buffer.concat(out.splice(0))));
    });
  const blockOf = (...texts: string[]) => {
    const parts = texts.flatMap((one) => [Buffer.from([0, 0, 0, one.length]), Buffer.from(one)]);
    return Buffer.concat([Buffer.from([0, 0, 0, texts.length / 2]), ...parts]);
  };
  const decoder = new HeaderDecoder();
  for (const type of ['error', 'stdin', 'stdout']) {
    const block = await compress(blockOf('Streamtype', type, 'port', `80\0${type}`));
    assert.deepEqual({ ...(await decoder.decode(block)) }, { streamtype: type, port: '80' });
  }
  await assert.rejects(decoder.decode(Buffer.from('no zlib')), SpdyError);
});

test('headers survive an encode and decode round trip', async () => {
  const encoder = new HeaderEncoder();
  const decoder = new HeaderDecoder();
  for (const headers of [{}, { port: '80', streamtype: 'data' }, { a: 'x'.repeat(30_000) }]) {
    assert.deepEqual({ ...(await decoder.decode(encoder.encode(headers))) }, headers);
  }
  decoder.close();
});

test('SPDY-1 streams carry megabytes in both directions at once, complete and in order, and then end', async (t) => {
  const client = await connections(t, (stream) => stream.pipe(stream));
  const sent = [1, 2, 3, 4, 5].map((seed) => {
    const random = seededRandom(seed);
    return Buffer.from(random.bytes(700_000 + seed));
  });
  const back = await Promise.all(
    sent.map((bytes, index) => {
      const stream = client.open({ streamtype: String(index) });
      stream.end(bytes);
      return buffer(stream);
    }),
  );
  for (const [index, bytes] of sent.entries()) assert.ok(bytes.equals(back[index] ?? Buffer.alloc(0)));
});

test('SPDY-2 an unread stream blocks its writer, but not the other streams', async (t) => {
  const held: SpdyStream[] = [];
  const client = await connections(t, (stream) => {
    if (stream.headers['streamtype'] === 'held') held.push(stream);
    else stream.pipe(stream);
  });
  const slow = client.open({ streamtype: 'held' });
  // More data than the kernel's send and receive buffers and the stream's buffer can hold together.
  const bytes = Buffer.alloc(16_000_000, 1);
  slow.end(bytes);
  const quick = client.open({ streamtype: 'quick' });
  quick.end('through');
  assert.equal(await text(quick), 'through');
  assert.equal(slow.writableFinished, false);
  assert.equal((await buffer(held[0] ?? new Duplex())).length, bytes.length);
});

test('a fully received stream can still be read after its SPDY connection closes', async (t) => {
  const client = await connections(t, (stream) => stream.end('x'.repeat(30_000)));
  const stream = client.open({});
  stream.end();
  await new Promise((resolve) => stream.once('readable', resolve));
  client.destroy();
  await client.closed;
  assert.equal((await text(stream)).length, 30_000);
});

test('the server serves a client that ignores flow control, as Go’s does, and responds to its pings', async (t) => {
  const [raw, other] = await pair(t);
  const bytes = 300_000;
  serve(other, (stream) => stream.end(Buffer.alloc(bytes)));
  raw.write(pingFrame(1));
  raw.write(synStreamFrame(1, new HeaderEncoder().encode({ streamtype: 'stdout' })));
  const reader = new FrameReader();
  const seen: Frame[] = [];
  for await (const chunk of raw) {
    seen.push(...reader.push(chunk as Buffer));
    const last = seen.at(-1);
    if (last?.type === 'data' && last.isLast) break;
  }
  assert.deepEqual(seen[0], { type: 'ping', id: 1 });
  assert.equal(seen[1]?.type, 'syn-reply');
  const data = seen.flatMap((frame) => (frame.type === 'data' ? [frame.payload.length] : []));
  assert.equal(
    data.reduce((sum, length) => sum + length, 0),
    bytes,
  );
});

test('frames are parsed the same way however the bytes are split', () => {
  const whole = Buffer.concat([
    synStreamFrame(1, Buffer.from('block')),
    dataFrame(1, Buffer.from('hello')),
    dataFrame(1, Buffer.alloc(0), true),
    pingFrame(7),
  ]);
  const read = (cuts: () => number) => {
    const reader = new FrameReader();
    const frames: Frame[] = [];
    for (let at = 0; at < whole.length;) {
      const length = cuts();
      frames.push(...reader.push(whole.subarray(at, at + length)));
      at += length;
    }
    const data = frames.flatMap((frame) => (frame.type === 'data' ? [frame] : []));
    const control = frames.filter(({ type }) => type !== 'data');
    return {
      control,
      data: Buffer.concat(data.map(({ payload }) => payload)).toString(),
      ends: data.at(-1)?.isLast,
    };
  };
  const want = read(() => whole.length);
  assert.equal(want.data, 'hello');
  assert.equal(want.ends, true);
  for (let seed = 1; seed <= 50; seed++) {
    const random = seededRandom(seed);
    assert.deepEqual(
      read(() => 1 + random.int(9)),
      want,
      `seed ${seed}`,
    );
  }
});

test('invalid SPDY closes the connection and never crashes the process', async (t) => {
  for (let seed = 1; seed <= 60; seed++) {
    const random = seededRandom(seed);
    const [raw, other] = await pair(t);
    const server = new SpdyConnection(other, { role: 'server', onStream: (stream) => stream.pipe(stream) });
    raw.on('error', () => undefined);
    raw.resume();
    const good = synStreamFrame(1, new HeaderEncoder().encode({ streamtype: 'data', port: '80' }));
    const bytes = Buffer.concat([good, dataFrame(1, Buffer.from('hello')), pingFrame(3), good]);
    for (let changes = 0; changes < 4; changes++) bytes[random.int(bytes.length)] = random.int(256);
    raw.end(bytes);
    await server.closed;
  }
  for (const broken of ['', '\0\0\0\u0001', '\0\0\0\u0001\0\0\0\u0009x', '\u00ff\0\0\0']) {
    assert.throws(() => parseHeaders(Buffer.from(broken, 'latin1')), SpdyError);
  }
});
