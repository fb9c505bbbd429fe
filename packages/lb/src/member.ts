import { type ComponentOptions, errorMessage, type FlagSpecs } from '@kubelab/component-base';
import { metricsPortFlags, serveMetricsPort } from '@kubelab/component-base/metrics-port';
import { Balancer, requireAddress } from './balancer.ts';

const flags = {
  listen: {
    type: 'list',
    default: ['0.0.0.0:6443'],
    description: 'the addresses to listen on, as host:port',
  },
  backends: { type: 'list', required: true, description: 'the API servers, as host:port' },
  forward: {
    type: 'list',
    default: [],
    description:
      'additional addresses to listen on, each with its own backends, as host:port=host:port|host:port',
  },
  'connect-timeout': {
    type: 'duration',
    default: 1000,
    description: 'how long a backend may take to accept a connection before the next one is tried',
  },
  'pki-dir': {
    type: 'string',
    default: '',
    description: 'the folder with ca.crt, server.crt and server.key for the metrics port',
  },
  ...metricsPortFlags,
} as const satisfies FlagSpecs;

export const lb: ComponentOptions<typeof flags> = {
  name: 'lb',
  summary:
    'Balances TCP connections across the API servers, and across the nodes for Ingresses. Unresponsive backends are skipped.',
  flags,
  async start({ flags, log, metrics, onStop }) {
    const balance = async (listen: readonly string[], backends: readonly string[]) => {
      const balancer = new Balancer({
        listen: listen.map(requireAddress),
        backends: backends.map(requireAddress),
        connectTimeoutMs: flags['connect-timeout'],
        log,
      });
      await balancer.start();
      onStop(() => balancer.stop());
    };
    await balance(flags.listen, flags.backends);
    for (const forward of flags.forward) {
      const [listener = '', backends = ''] = forward.split('=');
      // A failure is only logged, so that the API is still served if another program uses this port.
      await balance([listener], backends.split('|')).catch((error: unknown) =>
        log.error('failed to listen on a port', { listen: listener, err: errorMessage(error) }),
      );
    }
    const pki = flags['pki-dir'];
    const files = { ca: `${pki}/ca.crt`, cert: `${pki}/server.crt`, key: `${pki}/server.key` };
    // A failure is only logged, because the balancer can run without metrics.
    await serveMetricsPort({ flags, log, metrics, ...files }).then(onStop, (err: unknown) =>
      log.error('failed to serve metrics', { err }),
    );
    log.info('load balancer started', { listen: flags.listen, backends: flags.backends });
  },
};
