import { PassThrough, type Readable } from 'node:stream';
import type { Target, Upstream } from './core/routes.ts';
import type { Forwarder, Outgoing } from './forward.ts';
import type { Request } from './request-facts.ts';

/** How far a slow mirror may fall behind, in bytes. */
const MIRROR_BYTES_MAX = 1024 * 1024;

/** A backend that receives copies of requests. */
export interface Mirror {
  readonly upstream: Upstream;
  readonly targets: readonly Target[];
}

/**
 * Sends a copy of a request to each mirror and discards the answers. Returns the body for the real backend.
 */
export function mirrorRequest(
  request: Request,
  outgoing: Omit<Outgoing, 'body' | 'signal'>,
  mirrors: readonly Mirror[],
  forwarder: Forwarder,
): Readable {
  if (mirrors.length === 0) return request;
  const own = new PassThrough();
  request.pipe(own);
  for (const { upstream, targets } of mirrors) {
    // The backend and the mirror each read at their own speed. A mirror that falls too far behind is aborted,
    // so that it does not slow down the client.
    const copy = new PassThrough({ highWaterMark: MIRROR_BYTES_MAX });
    request.pipe(copy);
    request.on('data', () => {
      if (copy.writableNeedDrain) copy.destroy();
    });
    const signal = AbortSignal.timeout(outgoing.options.readTimeoutMs);
    forwarder
      .send(targets, { ...outgoing, body: copy, signal, tls: upstream.tls })
      .then((answer) => (answer === undefined ? copy.destroy() : answer.response.resume()))
      .catch(() => {
        // A failed mirror must not affect the original request.
        copy.destroy();
      });
  }
  return own;
}
