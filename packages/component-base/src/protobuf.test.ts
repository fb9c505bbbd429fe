import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  bytesFieldSize,
  numberFieldSize,
  varintSize,
  writeBytesField,
  writeNumberField,
  writeVarint,
} from './protobuf.ts';

const VARINTS: readonly (readonly [number | bigint, string])[] = [
  [0, '00'],
  [127, '7f'],
  [300, 'ac02'],
  [2 ** 32, '8080808010'],
  [Number.MAX_SAFE_INTEGER, 'ffffffffffffff0f'],
  [2n ** 63n, '80808080808080808001'],
  [-1, 'ffffffffffffffffff01'],
];

test('a varint is encoded as seven bits per byte, lowest first, and a negative value takes ten bytes', () => {
  for (const [value, hex] of VARINTS) {
    const target = Buffer.alloc(varintSize(value));
    assert.equal(writeVarint(target, 0, value), target.length);
    assert.equal(target.toString('hex'), hex);
  }
});

test('a field starts with its tag, and is left out if it is zero or empty', () => {
  const target = Buffer.alloc(
    numberFieldSize(150) + numberFieldSize(0) + bytesFieldSize(2) + bytesFieldSize(0),
  );
  let at = writeNumberField(target, 0, 0x08, 150);
  at = writeNumberField(target, at, 0x10, 0);
  at = writeBytesField(target, at, 0x1a, Buffer.from('hi'));
  at = writeBytesField(target, at, 0x22, Buffer.alloc(0));
  assert.equal(at, target.length);
  assert.equal(target.toString('hex'), '0896011a026869');
});
