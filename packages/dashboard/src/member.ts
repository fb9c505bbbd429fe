import { randomBytes } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import type { Socket } from 'node:net';
import { dirname, resolve } from 'node:path';
import { type ComponentOptions, listen, UsageError } from '@kubelab/component-base';
import { metricsPortFlags, serveMetricsPort } from '@kubelab/component-base/metrics-port';
import { pathExists } from '@kubelab/component-base/path-exists';
import { CONNECTING } from '@kubelab/component-base/watch-health';
import { makeKey, visitSecret } from '@kubelab/ui-common/access-key';
import { COMPOSE_KUBELAB } from '@kubelab/ui-common/commands';
import { Api } from './server/api.ts';
import { Control } from './server/control.ts';
import { OwnWatches } from './server/own-watches.ts';
import { PageBuild } from './server/page-build.ts';
import { createDashboardServer } from './server/serve.ts';
import { Site } from './server/site.ts';
import { UsedKeys } from './server/used-keys.ts';

const flags = {
  listen: {
    type: 'string',
    default: '127.0.0.1:6480',
    description: 'host:port on which the dashboard is served',
  },
  lab: { type: 'string', default: 'lab', description: 'name of the lab, shown in the dashboard' },
  servers: { type: 'list', required: true, description: 'URLs of the API servers, as https://host:port' },
  'certificate-authority': {
    type: 'string',
    required: true,
    description: 'CA that signs the certificates of the API servers',
  },
  'client-certificate': {
    type: 'string',
    required: true,
    description: 'client certificate with which the dashboard calls the API',
  },
  'client-key': { type: 'string', required: true, description: 'private key of --client-certificate' },
  control: {
    type: 'string',
    description: "URL of the lab's control service; without it the dashboard cannot kill or restart members",
  },
  'data-dir': {
    type: 'string',
    description: 'folder for the list of used access keys, which is otherwise lost in a restart',
  },
  'print-url': {
    type: 'string',
    description: 'base URL of the dashboard, which is logged at startup together with an access key',
  },
  'published-web-ports': {
    type: 'string',
    description: 'HTTP and HTTPS ports on which browsers reach Ingresses, such as 6080:6043',
  },
  ...metricsPortFlags,
} as const;

/** Delay the build, so that it does not compete for CPU with the lab's startup. */
const BUILD_DELAY_MS = 5000;

/** The dashboard, which runs as a component of the lab with its own identity. */
export const dashboard: ComponentOptions<typeof flags> = {
  name: 'dashboard',
  summary: "Serves the dashboard, a live view of the lab's nodes, pods, components and objects.",
  flags,
  async start({ flags, log, clock, metrics, onStop, hasOwnProcess }) {
    const [, host, port] = /^(.+):(\d+)$/.exec(flags.listen) ?? [];
    if (host === undefined) throw new UsageError(`invalid address "${flags.listen}": expected host:port`);
    const [ca = '', cert = '', key = ''] = await Promise.all(
      [flags['certificate-authority'], flags['client-certificate'], flags['client-key']].map((path) =>
        readFile(path, 'utf8'),
      ),
    );
    log.info(CONNECTING);
    const build = new PageBuild();
    const server = createDashboardServer({
      lab: flags.lab,
      // Only Compose needs the address in the log.
      launcher: flags['print-url'] === undefined ? hostLauncher() : COMPOSE_KUBELAB,
      secret: visitSecret(key),
      usedKeys: await UsedKeys.open(flags['data-dir'], clock, log),
      api: new Api({
        servers: flags.servers,
        ca,
        cert,
        key,
        serverName: 'kubernetes',
        watches: new OwnWatches({ clock, log }),
      }),
      control: flags.control === undefined ? undefined : new Control({ url: flags.control, ca, cert, key }),
      site: new Site(build, () => randomBytes(16).toString('base64url')),
      webPort: flags['published-web-ports']?.split(':')[0],
      clock,
      log,
      randomBytes,
    });
    // Track the sockets in order to close them on shutdown, because the server does not close connections
    // that were upgraded to WebSockets.
    const sockets = new Set<Socket>();
    server.on('connection', (socket) => sockets.add(socket.once('close', () => sockets.delete(socket))));
    await listen(server, { port: Number(port), host });
    // Build the UI in advance only if the dashboard has its own process. Light labs are started in large
    // numbers and rarely viewed, so they build it on the first request.
    const buildEarly = () =>
      void build.state().catch((err: unknown) => log.warn('failed to check the UI build', { err }));
    const buildTimer = hasOwnProcess ? clock.setTimer(BUILD_DELAY_MS, buildEarly) : undefined;
    onStop(() => {
      buildTimer?.cancel();
      server.close();
      for (const socket of sockets) socket.destroy();
    });
    const pki = dirname(flags['certificate-authority']);
    const files = { ca: `${pki}/ca.crt`, cert: `${pki}/server.crt`, key: `${pki}/server.key` };
    await serveMetricsPort({ flags, log, metrics, ...files }).then(onStop, (err: unknown) =>
      log.error('failed to serve metrics', { err }),
    );
    log.info('serving the dashboard', { listen: flags.listen });
    const start = flags['print-url'];
    if (start !== undefined) {
      const url = `${start}/?key=${makeKey(visitSecret(key), clock.now())}`;
      log.info('open this address in a browser', { url });
    }
  },
};

/** Only the installed package puts kubelab on the PATH. As in the launcher, a lock file shows a checkout. */
function hostLauncher(): string {
  return pathExists(resolve(import.meta.dirname, '../../../package-lock.json')) ? './kubelab' : 'kubelab';
}
