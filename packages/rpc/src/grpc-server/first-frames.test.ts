import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { FirstFrames, type Verdict } from './first-frames.ts';
import { ACK, END_HEADERS, FrameType, rawFrame } from './testing/raw-frames.ts';

/** Some letters in HPACK's Huffman code (RFC 7541, appendix B). */
const CODES: Readonly<Record<string, string>> = {
  h: '100111',
  t: '01001',
  p: '101011',
  s: '01000',
  '/': '011000',
  '-': '010110',
  '.': '010111',
  ':': '1011100',
  0: '00000',
  1: '00001',
  2: '00010',
  3: '011001',
  7: '011101',
  9: '011111',
};

function huffman(text: string): Buffer {
  const bits = Array.from(text, (letter) => CODES[letter]).join('');
  const padded = bits.padEnd(Math.ceil(bits.length / 8) * 8, '1');
  return Buffer.from(padded.match(/.{8}/g)?.map((byte) => Number.parseInt(byte, 2)) ?? []);
}

/**
 * Builds a HEADERS frame as Go does: the method and scheme are fully indexed, and the path and authority use
 * an indexed name.
 */
function goHeaders(authority: Buffer, isHuffman: boolean): Buffer {
  const path = Buffer.from('/etcdserverpb.Maintenance/Status');
  return rawFrame(
    FrameType.HEADERS,
    END_HEADERS,
    1,
    Buffer.concat([
      Buffer.of(0x83, 0x86, 0x44, path.length),
      path,
      Buffer.of(0x41, authority.length | (isHuffman ? 0x80 : 0)),
      authority,
      Buffer.of(0x40, 2),
      Buffer.from('te'),
      Buffer.of(8),
      Buffer.from('trailers'),
    ]),
  );
}

const SETTINGS = rawFrame(FrameType.SETTINGS, 0, 0);
const ACKNOWLEDGED = rawFrame(FrameType.SETTINGS, ACK, 0);
const URL_SENT = 'http://127.0.0.1:2379';
const URL_READ = 'http:--127.0.0.1:2379';

/** Returns the bytes that would be passed to nghttp2. */
function read(verdict: Verdict): Buffer {
  assert.equal(verdict.kind, 'go');
  return verdict.kind === 'go' ? Buffer.from(verdict.bytes) : Buffer.alloc(0);
}

describe('the first frames of a connection', () => {
  test('an :authority that is a URL is rewritten so that nghttp2 accepts it', () => {
    for (const [write, isHuffman] of [
      [huffman, true],
      [(text: string) => Buffer.from(text), false],
    ] as const) {
      const frames = new FirstFrames();
      assert.deepEqual(frames.next(SETTINGS), { kind: 'greet', bytes: SETTINGS });
      assert.deepEqual(frames.next(ACKNOWLEDGED), { kind: 'wait' });
      assert.deepEqual(
        read(frames.next(goHeaders(write(URL_SENT), isHuffman))),
        Buffer.concat([SETTINGS, goHeaders(write(URL_READ), isHuffman)]),
      );
    }
  });

  test('the HTTP/2 handshake is parsed even if it arrives byte by byte and the SETTINGS ACK follows HEADERS', () => {
    const frames = new FirstFrames();
    const headers = goHeaders(huffman(URL_SENT), true);
    for (const byte of SETTINGS.subarray(0, -1)) assert.equal(frames.next(Buffer.of(byte)).kind, 'wait');
    assert.equal(frames.next(SETTINGS.subarray(-1)).kind, 'greet');
    const rest = Buffer.concat([headers, ACKNOWLEDGED]);
    for (const byte of rest.subarray(0, -1)) assert.equal(frames.next(Buffer.of(byte)).kind, 'wait');
    assert.deepEqual(
      read(frames.next(rest.subarray(-1))),
      Buffer.concat([SETTINGS, goHeaders(huffman(URL_READ), true)]),
    );
  });

  test('an :authority that is not a URL is passed on unchanged', () => {
    for (const name of ['127.0.0.1:2379', 'https:1', 'http:', 'h', '']) {
      const frames = new FirstFrames();
      const headers = goHeaders(huffman(name), true);
      frames.next(SETTINGS);
      frames.next(ACKNOWLEDGED);
      assert.deepEqual(read(frames.next(headers)), Buffer.concat([SETTINGS, headers]));
    }
  });

  test("frames are forwarded without delay if the client's first frames differ from those of a Go client", () => {
    const window = rawFrame(FrameType.SETTINGS, 0, 0, Buffer.from([0, 4, 0, 1, 0, 0]));
    assert.deepEqual(read(new FirstFrames().next(window)), window);
    const atOnce = Buffer.concat([SETTINGS, goHeaders(huffman('127.0.0.1:2379'), true)]);
    assert.deepEqual(read(new FirstFrames().next(atOnce)), atOnce);
    const ping = rawFrame(FrameType.PING, 0, 0, Buffer.alloc(8));
    const frames = new FirstFrames();
    frames.next(SETTINGS);
    frames.next(ACKNOWLEDGED);
    assert.deepEqual(read(frames.next(ping)), Buffer.concat([SETTINGS, ping]));
  });

  test('a client that has sent no request by the handshake timeout is accepted only if it acknowledged SETTINGS', () => {
    const frames = new FirstFrames();
    frames.next(SETTINGS);
    assert.deepEqual(frames.end(), { kind: 'refuse' });
    frames.next(ACKNOWLEDGED);
    assert.deepEqual(read(frames.end()), SETTINGS);
  });

  test('FirstFrames passes truncated headers and invalid lengths on to nghttp2', () => {
    for (const block of [[0x41], [0x41, 0xff], [0x44, 0x7f, 0xff, 0xff], [0x00, 0x05, 1], [0x3f, 0x80], []]) {
      const frame = rawFrame(FrameType.HEADERS, END_HEADERS, 1, Buffer.from(block));
      const atOnce = Buffer.concat([SETTINGS, frame]);
      assert.deepEqual(read(new FirstFrames().next(atOnce)), atOnce);
    }
    const endless = new FirstFrames();
    endless.next(SETTINGS);
    assert.equal(endless.next(Buffer.alloc(200_000, 1)).kind, 'refuse');
    const long = new FirstFrames();
    long.next(SETTINGS);
    long.next(ACKNOWLEDGED);
    assert.equal(long.next(Buffer.from([255, 255, 255])).kind, 'wait');
    assert.equal(long.next(Buffer.alloc(200_000, 1)).kind, 'go');
  });
});
