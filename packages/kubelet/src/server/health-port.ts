import { type ComponentContext, HealthMetrics, listen, runHealthChecks } from '@kubelab/component-base';
import { http } from '@kubelab/component-base/http';
import type { kubeletFlags } from '../flags.ts';

const USUAL_PORT = 10_248;

/**
 * Serves `/healthz` without authentication, as kubeadm expects. As upstream, the kubelet keeps running if the
 * port is in use.
 */
export async function serveHealthPort(
  { flags, log, onStop }: ComponentContext<typeof kubeletFlags>,
  isHollow: boolean,
): Promise<void> {
  // Hollow nodes share the machine's ports.
  const port = flags['healthz-port'] ?? (isHollow ? 0 : USUAL_PORT);
  if (port === 0) return;
  const metrics = new HealthMetrics();
  const server = http.createServer((request, response) => {
    const url = URL.parse(request.url ?? '', 'http://kubelet');
    const { code, text } =
      url?.pathname.split('/')[1] === 'healthz'
        ? runHealthChecks({}, url, metrics)
        : { code: 404, text: '404 page not found\n' };
    response.writeHead(code, { 'content-type': 'text/plain; charset=utf-8' }).end(text);
  });
  onStop(() => server.close().closeAllConnections());
  await listen(server, { host: flags['healthz-bind-address'], port }).catch((err: unknown) =>
    log.warn('Failed to start healthz server', { err }),
  );
}
