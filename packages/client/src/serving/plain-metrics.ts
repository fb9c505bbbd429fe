import type { Server } from 'node:http';
import type { Socket } from 'node:net';
import { errorMessage, type Metrics, METRICS_CONTENT_TYPE } from '@kubelab/component-base';
import { http, IDLE_CONNECTION, sendText } from '@kubelab/component-base/http';

/** The first byte of a TLS handshake. */
const HANDSHAKE = 0x16;
const FIRST_BYTE_MS = 30_000;

/**
 * Shares a TLS port with plain HTTP, which serves nothing but `/metrics`. The first byte tells them apart.
 */
export function withPlainMetrics(
  serveTls: (socket: Socket) => void,
  metrics: Metrics,
  isEnabled: () => boolean,
): (socket: Socket) => void {
  let server: Server | undefined;
  return (socket) => {
    const close = () => socket.destroy();
    socket.setTimeout(FIRST_BYTE_MS, close).once('data', (data: Buffer) => {
      socket.setTimeout(0).off('timeout', close).pause().unshift(data);
      if (data[0] === HANDSHAKE) return serveTls(socket);
      server ??= http.createServer(IDLE_CONNECTION, ({ url = '' }, response) => {
        if (!isEnabled() || url.split('?')[0] !== '/metrics')
          return sendText(response, 404, '404 page not found\n');
        metrics.text().then(
          (text) => sendText(response, 200, text, METRICS_CONTENT_TYPE),
          (error: unknown) => sendText(response, 500, `${errorMessage(error)}\n`),
        );
      });
      server.emit('connection', socket);
      socket.resume();
    });
  };
}
