/**
 * Starts the controller manager, which runs all built-in controllers in one process. They share one cache for
 * each resource, and run only while the process holds the Lease kube-system/kube-controller-manager. Read the
 * numbered steps in `start`.
 *
 * In Kubernetes: `Run` in cmd/kube-controller-manager/app/controllermanager.go.
 */
import { readFileSync } from 'node:fs';
import {
  type Controller,
  createClientGroup,
  createController,
  createEventRecorder,
  createInformerFactory,
  type Dialer,
  loadKubeconfig,
  rateLimitOf,
  reviewClients,
  runControllers,
  serveSecurely,
  whileLeading,
} from '@kubelab/client';
import { type ComponentContext, type ComponentOptions, UsageError } from '@kubelab/component-base';
import { CONNECTING } from '@kubelab/component-base/watch-health';
import { FeatureGates } from '@kubelab/component-base/feature-gates';
import { selectControllers } from './controllers.ts';
import { type ControllerManagerFlags, flagSpecs } from './flags.ts';
import { waitingForOwnRole } from './own-roles.ts';
import type { ControllerManagerOptions } from './registration.ts';
import { ServiceAccountClients } from './service-account-clients.ts';

type Context = ComponentContext<typeof flagSpecs> & Dialer;

const NAME = 'kube-controller-manager';

export const controllerManager: ComponentOptions<typeof flagSpecs> = {
  name: 'controller-manager',
  summary: 'Runs the controllers of the cluster.',
  flags: flagSpecs,
  survivesErrors: true,
  start,
};

async function start(context: Context): Promise<void> {
  const { flags, log, clock, random, metrics, onStop, fatal } = context;
  const runtime = { clock, random, log, metrics, dial: context.dial };
  const processStartMs = clock.now();
  // 1. Read the files that flags refer to, and select the controllers.
  const options = readOptions(flags);
  const { selected, unknown, leftOut } = selectControllers(flags.controllers);
  if (unknown.length > 0)
    throw new UsageError(`--controllers: ${unknown.join(', ')} is not a known controller`);
  if (leftOut.length > 0)
    log.warn('ignoring controllers in --controllers that kubelab does not implement', {
      controllers: leftOut,
    });

  // 2. Create the process's own client, which fills the caches.
  log.info(CONNECTING);
  const servers = flags.master.length > 0 ? { servers: flags.master } : {};
  const config = {
    ...(await loadKubeconfig(flags.kubeconfig, { ...servers, userAgent: NAME })),
    rateLimit: rateLimitOf(flags),
    // Controllers must maintain deprecated kinds such as Endpoints, so warnings would fill the log.
    ignoresWarnings: true,
    awaitsServer: true,
  };
  const clients = createClientGroup(config, runtime);
  const client = clients.own;
  onStop(() => client.close({ isFinal: true }));
  const closed = new AbortController();
  onStop(() => closed.abort());

  // 3. Serve health and metrics, whether or not this instance is the leader.
  metrics.onScrape(new FeatureGates(flags['feature-gates']).collect);
  const stopServing = await serveSecurely({
    name: NAME,
    flags,
    client,
    ...(await reviewClients(context)),
    clock,
    log,
    metrics,
  });
  onStop(stopServing);

  // 4. Create a client for each controller, if the controllers use their own service accounts.
  const accounts = flags['use-service-account-credentials']
    ? new ServiceAccountClients(clients, clock)
    : undefined;
  onStop(() => accounts?.close());

  // 5. The leader runs the controllers on shared caches. Losing the lease is fatal, so that nothing keeps
  //    acting as the leader.
  const onStoppedLeading = () => fatal('leader election lost');
  const leaseAnnotations = new Map<string, () => string | undefined>();
  const annotations = () =>
    Object.fromEntries(leaseAnnotations.entries().map(([key, read]) => [key, read()]));
  whileLeading(context, { client, name: NAME, annotations, onStoppedLeading }, (signal) => {
    const informers = createInformerFactory(client, runtime, { optionalGroups: true });
    const started: string[] = [];
    const controllers: Controller[] = [];
    for (const { name, component = name, make } of selected) {
      const own = accounts?.of(name) ?? client;
      const events = createEventRecorder(own, { component, signal: closed.signal, ...runtime });
      const spec = make(
        { client: own, informers, events, ...runtime },
        { ...options, cacheClient: client, processStartMs, leaseAnnotations, signal },
      );
      if (spec === undefined) continue;
      controllers.push(createController(waitingForOwnRole(name, spec, clock), runtime));
      started.push(name);
    }
    accounts?.createFor(started, informers, signal);
    log.info('controllers starting', { controllers: controllers.map(({ name }) => name) });
    return runControllers(controllers, informers, signal);
  });
}

function readOptions(flags: ControllerManagerFlags): Omit<ControllerManagerOptions, 'signal'> {
  const file = (path: string | undefined) => (path === undefined ? undefined : readFileSync(path, 'utf8'));
  const [cert, key] = [file(flags['cluster-signing-cert-file']), file(flags['cluster-signing-key-file'])];
  return {
    flags,
    clusterSigning: cert === undefined || key === undefined ? undefined : { cert, key },
    rootCa: file(flags['root-ca-file']),
    serviceAccountKey: file(flags['service-account-private-key-file']),
  };
}
