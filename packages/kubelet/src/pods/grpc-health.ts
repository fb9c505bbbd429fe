import { connect } from 'node:http2';
import { KUBERNETES_MINOR, TIMER_MS_MAX } from '@kubelab/component-base';
import { hostPort } from '@kubelab/component-base/ip';
import { percentDecoded } from '@kubelab/component-base/text';
import { goDuration } from '../core/backoff.ts';
import type { Outcome } from '../core/types.ts';
import { NOT_TLS, socketError } from './http-get.ts';

const STATUSES = ['UNKNOWN', 'SERVING', 'NOT_SERVING', 'SERVICE_UNKNOWN'];
const SERVING = 1;
const FRAME_HEADER_BYTES = 5;
const HANDSHAKE_FAILED =
  'authentication handshake failed: tls: first record does not look like a TLS handshake';

/**
 * Calls `grpc.health.v1.Health/Check` directly over HTTP/2. No gRPC library is needed, because the request
 * has just one string field and the response just one enum field.
 */
export function probeGrpc(
  host: string,
  port: number,
  service: string,
  timeoutMs: number,
  usesTls = false,
): Promise<Outcome> {
  return new Promise((resolve) => {
    const address = hostPort(host, port);
    // The certificates of pods are not verified, as in upstream.
    const session = connect(`${usesTls ? 'https' : 'http'}://${address}`, { rejectUnauthorized: false });
    const finish = (outcome: Outcome) => {
      clearTimeout(timer);
      session.destroy();
      resolve(outcome);
    };
    const fail = (output: string) => finish({ ok: false, output });
    const timer = setTimeout(
      () => fail(`timeout: health rpc did not complete within ${goDuration(timeoutMs)}`),
      Math.min(timeoutMs, TIMER_MS_MAX),
    );
    const noConnection = (error: Error) => {
      const why = socketError((error.cause ?? error) as Error, host, port);
      const detail =
        why === NOT_TLS ? HANDSHAKE_FAILED : why.startsWith('dial ') ? `Error while dialing: ${why}` : why;
      fail(
        `error: failed to connect service at "${address}": connection error: desc = "transport: ${detail}"`,
      );
    };
    session.on('error', noConnection);
    const stream = session.request({
      ':method': 'POST',
      ':path': '/grpc.health.v1.Health/Check',
      'content-type': 'application/grpc',
      'user-agent': `kube-probe/1.${KUBERNETES_MINOR}`,
      te: 'trailers',
    });
    let reply = Buffer.alloc(0);
    let code: string | undefined;
    let message = '';
    const readCode = (headers: { readonly [name: string]: unknown }) => {
      const { 'grpc-status': status, 'grpc-message': text } = headers;
      if (typeof status === 'string') code = status;
      // gRPC percent-encodes status messages, but some servers do not.
      if (typeof text === 'string') message = percentDecoded(text);
    };
    stream.on('response', readCode);
    stream.on('trailers', readCode);
    stream.on('data', (chunk: Buffer) => {
      reply = Buffer.concat([reply, chunk]);
    });
    stream.on('error', noConnection);
    stream.on('end', () => {
      if (code === undefined && reply.length === 0)
        noConnection(new Error('the server closed the connection'));
      else if (code === UNIMPLEMENTED)
        fail(
          `error: this server does not implement the grpc health protocol (grpc.health.v1.Health): ${message}`,
        );
      else if (code !== undefined && code !== '0')
        fail(`error: health rpc probe failed: ${rpcError(code, message)}`);
      else if (servingStatus(reply) === SERVING) finish({ ok: true, output: 'service healthy' });
      else
        fail(
          `service unhealthy (responded with "${STATUSES[servingStatus(reply)] ?? servingStatus(reply)}")`,
        );
    });
    stream.end(frame(service));
  });
}

/** The names of gRPC's status codes, in the order of their numbers. */
const CODES = (
  'OK Canceled Unknown InvalidArgument DeadlineExceeded NotFound AlreadyExists PermissionDenied ResourceExhausted ' +
  'FailedPrecondition Aborted OutOfRange Unimplemented Internal Unavailable DataLoss Unauthenticated'
).split(' ');
const UNIMPLEMENTED = '12';

function rpcError(code: string, message: string): string {
  return `rpc error: code = ${CODES[Number(code)] ?? `Code(${code})`} desc = ${message}`;
}

/**
 * Encodes a health check request as an uncompressed gRPC message, with the service name in field 1. An empty
 * name checks the whole server.
 */
export function frame(service: string): Buffer {
  const name = Buffer.from(service);
  const message = name.length === 0 ? name : Buffer.concat([Buffer.from([0x0a, name.length]), name]);
  const header = Buffer.alloc(FRAME_HEADER_BYTES);
  header.writeUInt32BE(message.length, 1);
  return Buffer.concat([header, message]);
}

/** Returns the serving status from field 1 of the reply, or 0 (UNKNOWN) if the field is missing. */
export function servingStatus(reply: Buffer): number {
  return reply[FRAME_HEADER_BYTES] === 0x08 ? (reply[FRAME_HEADER_BYTES + 1] ?? 0) : 0;
}
