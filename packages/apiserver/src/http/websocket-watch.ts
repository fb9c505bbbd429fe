import type { Clock } from '@kubelab/component-base';
import type { ApiRequest } from '../core/messages.ts';
import { requestInfo } from '../core/request-info.ts';
import type { Pipeline } from '../pipeline.ts';
import { pumpWatch } from '../respond/pump-watch.ts';
import { acceptWebSocket, refusedBy, type Upgraded } from './accept-websocket.ts';

/** If more than this is buffered for a slow client, no more events are read. The watch's own buffer limit then ends it. */
const WAITING_BYTES_MAX = 1024 * 1024;
const LOOK_AGAIN_MS = 20;

export function isWatch({ method, path, query }: ApiRequest): boolean {
  return requestInfo(method, path, query).verb === 'watch';
}

/** Sends a watch to clients that can only read streams over WebSocket, such as browsers: one message for each event. */
export async function watchOverWebSocket(
  request: ApiRequest,
  connection: Upgraded,
  { pipeline, clock }: { readonly pipeline: Pipeline; readonly clock: Clock },
): Promise<void> {
  const response = await pipeline.handle(request);
  if (response.kind !== 'watch') throw refusedBy(response);
  const client = await acceptWebSocket(connection);
  const gone = new AbortController();
  client.once('close', () => gone.abort(new Error('the client is gone')));
  client.on('error', () => client.terminate());
  await pumpWatch(response, { clock, signal: gone.signal }, async (batch) => {
    for (const event of batch) client.send(response.encoder.frame(event), { binary: false });
    while (client.bufferedAmount > WAITING_BYTES_MAX && !gone.signal.aborted)
      await clock.sleep(LOOK_AGAIN_MS);
  });
  client.close();
}
