import type { OutgoingHttpHeaders, ServerHttp2Stream } from 'node:http2';
import { nodeInternals } from './switch.ts';

/** The C++ object behind an HTTP/2 stream, which Node keeps private. */
interface Handle {
  /**
   * Takes the trailers as one string (name, zero byte, value, zero byte, flags byte, for each) and their number. Returns a negative
   * number if it refuses them.
   */
  readonly trailers: (list: readonly [string, number]) => number;
}

export const OK_TRAILERS: OutgoingHttpHeaders = { 'grpc-status': '0' };
const OK_LIST = ['grpc-status\u00000\u0000\u0000', 1] as const;

/** To be called when the stream emits `wantTrailers`. */
export function sendTrailers(stream: ServerHttp2Stream, trailers: OutgoingHttpHeaders): void {
  // The client may have cancelled while its last bytes were on their way.
  if (stream.destroyed || stream.closed) return;
  const isSent = nodeInternals.isUsed && trailers === OK_TRAILERS && sendAtOnce(stream);
  if (!isSent) stream.sendTrailers(trailers);
}

/**
 * Sends the last data and the trailers in one write. Node's `sendTrailers` waits for the next turn of the event loop instead and needs a
 * write of its own, which a client with a single request under way has to wait for. Returns false if this version of Node has no such
 * private function.
 */
function sendAtOnce(stream: ServerHttp2Stream): boolean {
  const handle = handleOf(stream);
  if (handle === undefined) return false;
  return handle.trailers(OK_LIST) >= 0;
}

/** The symbol is the same for all streams of the process, so it is looked up once. */
let handleKey: symbol | undefined;

function handleOf(stream: ServerHttp2Stream): Handle | undefined {
  handleKey ??= Object.getOwnPropertySymbols(stream).find(({ description }) => description === 'kHandle');
  const handle: Handle | undefined = handleKey && Reflect.get(stream, handleKey);
  return typeof handle?.trailers === 'function' ? handle : undefined;
}
