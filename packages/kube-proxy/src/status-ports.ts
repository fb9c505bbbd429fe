/**
 * kube-proxy's two plain HTTP ports: the health port, which load balancers check, and the metrics port, which
 * tools on the node read.
 */
import { errorMessage, type Logger, type Metrics } from '@kubelab/component-base';
import { http } from '@kubelab/component-base/http';
import type { ProxyFlags } from './flags.ts';

interface Status {
  readonly mode: string;
  isHealthy(): boolean;
  lastUpdatedMs(): number;
  nowMs(): number;
  readonly metrics: Metrics;
}

type Answer = readonly [code: number, type: string, body: string | Buffer];
type Routes = Readonly<Record<string, (accept?: string) => Answer | Promise<Answer | undefined>>>;

/** Serves the health and metrics ports, and returns a function that closes them. */
export function serveStatus(flags: ProxyFlags, status: Status, log: Logger): () => void {
  const health = () => {
    const healthy = status.isHealthy();
    const body = {
      lastUpdated: new Date(status.lastUpdatedMs()),
      currentTime: new Date(status.nowMs()),
      healthy,
    };
    return [healthy ? 200 : 503, 'application/json', JSON.stringify(body)] as const;
  };
  const component = { name: 'kube-proxy', flags, metrics: status.metrics, startedMs: status.nowMs() };
  const page =
    (path: string): Routes[string] =>
    async (accept) => {
      const { debugPage } = await import('@kubelab/component-base/debug-pages');
      const found = await debugPage(
        { ...component, nowMs: status.nowMs(), paths: ['/proxyMode'] },
        path,
        accept,
      );
      return found && [found.code, found.type, found.body];
    };
  const servers = [
    serve(flags['healthz-bind-address'], { '/healthz': health, '/livez': health }, log),
    serve(
      flags['metrics-bind-address'],
      {
        '/proxyMode': () => [200, 'text/plain', status.mode],
        '/metrics': page('/metrics'),
        '/flagz': page('/flagz'),
        '/statusz': page('/statusz'),
      },
      log,
    ),
  ];
  return () => servers.forEach((server) => server?.close());
}

function serve(address: string, routes: Routes, log: Logger) {
  if (address === '') return undefined;
  const [, host, port] = /^\[?(.*?)\]?:(\d+)$/.exec(address) ?? [];
  if (port === undefined) throw new Error(`invalid bind address "${address}": expected IP:PORT`);
  const server = http.createServer(({ url = '', headers }, response) => {
    const route = url.startsWith('/') ? routes[url.replace(/\?.*/, '')] : undefined;
    const send = ([code, type, body]: Answer = [404, 'text/plain', '404 page not found\n']) =>
      response.writeHead(code, { 'content-type': type, 'x-content-type-options': 'nosniff' }).end(body);
    Promise.resolve(route?.(headers.accept)).then(send, (error: unknown) =>
      send([500, 'text/plain', `${errorMessage(error)}\n`]),
    );
  });
  server.once('error', (error) => log.warn('cannot listen', { address, err: errorMessage(error) }));
  // As in Go, 0.0.0.0 stands for all addresses of both IP families.
  return server.listen(Number(port), host === '0.0.0.0' || host === '' ? undefined : host);
}
