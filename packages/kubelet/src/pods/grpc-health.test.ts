import assert from 'node:assert/strict';
import { createSecureServer, createServer, type Http2Server, type ServerHttp2Stream } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import { createAuthority, issueCertificate } from '@kubelab/pki';
import { frame, probeGrpc } from './grpc-health.ts';

/** Serves the health of the service `shop`, and returns the port. */
async function serve(context: TestContext, server: Pick<Http2Server, 'on' | 'listen' | 'close' | 'address'>) {
  server.on('stream', (stream: ServerHttp2Stream) => {
    const pieces: Buffer[] = [];
    stream.on('data', (chunk: Buffer) => pieces.push(chunk));
    stream.on('end', () => {
      const isKnown = Buffer.concat(pieces).equals(frame('shop'));
      stream.respond({ ':status': 200, 'content-type': 'application/grpc' }, { waitForTrailers: true });
      stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': isKnown ? '0' : '5' }));
      stream.end(isKnown ? Buffer.from([0, 0, 0, 0, 2, 0x08, 1]) : undefined);
    });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  context.after(() => server.close());
  return (server.address() as AddressInfo).port;
}

test('a gRPC probe checks the health of the named service', async (context) => {
  const port = await serve(context, createServer());
  assert.deepEqual(await probeGrpc('127.0.0.1', port, 'shop', 1_000), {
    ok: true,
    output: 'service healthy',
  });
  assert.match(
    (await probeGrpc('127.0.0.1', port, 'other', 1_000)).output,
    /^error: health rpc probe failed: rpc error: code = NotFound desc = $/,
  );
  assert.deepEqual(await probeGrpc('127.0.0.1', 1, '', 1_000), {
    ok: false,
    output:
      'error: failed to connect service at "127.0.0.1:1": connection error: ' +
      'desc = "transport: Error while dialing: dial tcp 127.0.0.1:1: connect: connection refused"',
  });
});

test('a gRPC probe with TLS accepts any certificate, and the mode must match the server', async (context) => {
  const now = Date.now();
  const pair = await issueCertificate(
    await createAuthority('ca', now),
    { commonName: 'other', usages: ['server'] },
    now,
  );
  const secure = await serve(context, createSecureServer(pair));
  const plain = await serve(context, createServer());
  const output = async (port: number, usesTls: boolean) =>
    (await probeGrpc('127.0.0.1', port, 'shop', 10_000, usesTls)).output;

  assert.equal(await output(secure, true), 'service healthy');
  assert.match(await output(secure, false), /^error: failed to connect service at /);
  assert.match(await output(plain, true), /^error: failed to connect .* authentication handshake failed/);
});
