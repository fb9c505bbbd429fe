import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { OUTPUT_BYTES_MAX, parseBody, parseHead } from './http-response.ts';

fc.configureGlobal({ seed: 1 });

function parse(text: string, isClosed = false): string | undefined {
  const head = parseHead(text);
  return head && parseBody(head, isClosed);
}

test('a response that is cut anywhere is either incomplete or has its whole body', async () => {
  const chunks = fc.array(fc.string({ minLength: 1, unit: 'binary-ascii' }));
  const property = fc.property(chunks, fc.boolean(), fc.nat(), (parts, isChunked, cut) => {
    const body = parts.join('');
    const framed = [...parts, ''].map((part) => `${part.length.toString(16)}\r\n${part}\r\n`).join('');
    const rest = isChunked
      ? `Transfer-Encoding: chunked\r\n\r\n${framed}`
      : `Content-Length: ${body.length}\r\n\r\n${body}`;
    const text = `HTTP/1.1 200 OK\r\n${rest}`;
    assert.equal(parse(text), body);
    assert.equal(parse(text.slice(0, cut % text.length)) ?? body, body);
  });
  await fc.assert(property, { numRuns: 500 });
});

test('any input gives a limited body or one of the known errors', async () => {
  const words = [
    'HTTP/1.1 100\n\n',
    'Transfer-Encoding: chunked\n\n',
    'Content-Length:',
    '\r\n',
    '\n',
    '-1',
    'ffff',
  ];
  const piece = fc.oneof(fc.constantFrom(...words, 'f'.repeat(20_000)), fc.string({ unit: 'binary-ascii' }));
  const first = fc.constantFrom('', 'HTTP/1.1 200\n');
  const property = fc.property(first, fc.array(piece), fc.boolean(), (line, pieces, isClosed) => {
    try {
      return (parse(line + pieces.join(''), isClosed) ?? '').length <= OUTPUT_BYTES_MAX;
    } catch (error) {
      return /^Error: (net\/http: [ -~]*|invalid byte in chunk length)$/.test(String(error));
    }
  });
  await fc.assert(property, { numRuns: 500 });
});
