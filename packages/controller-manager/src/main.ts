/**
 * kube-controller-manager: all controllers in one process, which are active while it holds the lease kube-system/kube-controller-manager.
 */
import { readFileSync } from 'node:fs';
import { hostname } from 'node:os';
import {
  type Controller,
  createClient,
  createController,
  createEventRecorder,
  createInformerFactory,
  type KubeClient,
  leadership,
  loadKubeconfig,
  runControllers,
  runLeaderElection,
  reviewClients,
  serveSecurely,
} from '@kubelab/client';
import { type ComponentContext, metricsText, runComponent, UsageError } from '@kubelab/component-base';
import { FeatureGates } from '@kubelab/component-base/feature-gates';
import { type ControllerManagerOptions, selectControllers } from './controllers.ts';
import { type ControllerManagerFlags, flagSpecs } from './flags.ts';
import { waitingForOwnRole } from './own-roles.ts';
import { ServiceAccountClients } from './service-account-clients.ts';

interface Clients {
  /** For the caches that all controllers share. */
  readonly client: KubeClient;
  readonly clientOf: (controller: string) => KubeClient;
}

type Settings = Omit<ControllerManagerOptions, 'signal'>;

const NAME = 'kube-controller-manager';

export async function main(argv: readonly string[]): Promise<void> {
  await runComponent(
    { name: 'controller-manager', summary: 'Runs the controllers of the cluster.', flags: flagSpecs, start },
    argv,
  );
}

async function start(context: ComponentContext<typeof flagSpecs>): Promise<void> {
  const { flags, log, clock, random, signal } = context;
  // 1. Read all options before anything else is done.
  const options = readOptions(flags);
  const { unknown, leftOut } = selectControllers(flags.controllers);
  if (unknown.length > 0)
    throw new UsageError(`--controllers: ${unknown.join(', ')} is not a known controller`);
  if (leftOut.length > 0)
    log.warn('kubelab does not have these controllers of --controllers', { controllers: leftOut });

  // 2. One client for all controllers.
  const servers = flags.master.length > 0 ? { servers: flags.master } : {};
  const config = await loadKubeconfig(flags.kubeconfig, { ...servers, userAgent: NAME });
  const client = createClient(config, { clock, random, log });
  context.onStop(() => client.close());

  // 3. Health and metrics, whether this instance leads or not.
  const controllers: Controller[] = [];
  const features = new FeatureGates(flags['feature-gates']);
  const stopServing = await serveSecurely({
    name: NAME,
    flags,
    client,
    ...(await reviewClients(context)),
    clock,
    log,
    metrics: () =>
      metricsText([
        leadership(NAME, controllers.length > 0),
        features.metrics,
        ...controllers.flatMap((controller) => controller.metrics()),
      ]),
  });
  context.onStop(stopServing);

  // 4. Run the controllers, either without leader election or as long as this instance holds the lease. Losing the lease ends the process,
  // so that no part of it goes on as a leader.
  const accounts = flags['use-service-account-credentials']
    ? new ServiceAccountClients({ client, config, clock, random, log })
    : undefined;
  context.onStop(() => accounts?.close());
  const clientOf = (controller: string) => accounts?.of(controller) ?? client;
  const clients = { client, clientOf };
  if (!flags['leader-elect']) return await work(context, clients, options, controllers, signal);
  const identity = flags['leader-elect-identity'] ?? `${hostname()}_${random.uuid()}`;
  const election = runLeaderElection(
    {
      client,
      namespace: flags['leader-elect-resource-namespace'],
      name: NAME,
      identity,
      leaseDurationMs: flags['leader-elect-lease-duration'],
      renewDeadlineMs: flags['leader-elect-renew-deadline'],
      retryPeriodMs: flags['leader-elect-retry-period'],
      clock,
      random,
      log,
      onStartedLeading: (leading) => {
        work(context, clients, options, controllers, leading).catch((error: unknown) => {
          if (!leading.aborted) context.fatal('controllers failed', error);
        });
      },
      onStoppedLeading: () => context.fatal('leader election lost'),
    },
    signal,
  );
  // When the process is asked to stop, the lease is released before the connection closes.
  context.onStop(() => election);
  await election;
}

/** Runs the controllers on shared caches until the signal is aborted. */
async function work(
  { flags, log, clock, random }: ComponentContext<typeof flagSpecs>,
  { client, clientOf }: Clients,
  options: Settings,
  controllers: Controller[],
  signal: AbortSignal,
): Promise<void> {
  const informers = createInformerFactory(client, { clock, random, log });
  const { selected } = selectControllers(flags.controllers);
  const running = selected.flatMap(({ name, component, make }) => {
    const own = clientOf(name);
    const events = createEventRecorder(own, { component, clock, random, log });
    const spec = make(
      { client: own, informers, events, clock, random, log },
      { ...options, cacheClient: client, signal },
    );
    return spec === undefined
      ? []
      : [createController(waitingForOwnRole(name, spec, clock), { clock, random, log })];
  });
  controllers.push(...running);
  log.info('controllers starting', { controllers: running.map(({ name }) => name) });
  await runControllers(running, informers, signal);
}

function readOptions(flags: ControllerManagerFlags): Settings {
  const file = (path: string | undefined) => (path === undefined ? undefined : readFileSync(path, 'utf8'));
  const [cert, key] = [file(flags['cluster-signing-cert-file']), file(flags['cluster-signing-key-file'])];
  return {
    flags,
    clusterSigning: cert === undefined || key === undefined ? undefined : { cert, key },
    rootCa: file(flags['root-ca-file']),
    serviceAccountKey: file(flags['service-account-private-key-file']),
  };
}

if (import.meta.main) await main(process.argv.slice(2));
