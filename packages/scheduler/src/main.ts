import { hostname } from 'node:os';
import {
  createClient,
  createEventRecorder,
  createInformerFactory,
  loadKubeconfig,
  runLeaderElection,
  reviewClients,
  serveSecurely,
  type ServingOptions,
} from '@kubelab/client';
import { metricsText, runComponent } from '@kubelab/component-base';
import { FeatureGates } from '@kubelab/component-base/feature-gates';
import { answerQuestions } from './decisions/answer.ts';
import { flags as flagSpecs } from './flags.ts';
import { readConfiguration, type SchedulerConfiguration } from './configuration.ts';
import { buildProfile, DEFAULT_SCHEDULER_NAME } from './profile.ts';
import { Scheduler } from './scheduler.ts';
import { Extender } from './shell/extender.ts';
import { noMetrics, type SchedulerMetrics } from './shell/metrics.ts';

export async function main(argv: readonly string[]): Promise<void> {
  await runComponent(
    {
      name: 'scheduler',
      summary: 'Finds a node for every pod that has none.',
      flags: flagSpecs,
      async start({ flags, log, clock, random, signal, onStop, fatal }) {
        // 1. Read the configuration: one profile from the flags, or those of a KubeSchedulerConfiguration.
        const config: SchedulerConfiguration =
          flags.config === undefined ? {} : await readConfiguration(flags.config);
        const { percentageOfNodesToScore } = config;
        const profiles = (config.profiles ?? [{ schedulerName: flags['scheduler-name'] }]).map((profile) =>
          buildProfile({
            ...(percentageOfNodesToScore === undefined ? {} : { percentageOfNodesToScore }),
            ...profile,
          }),
        );

        // 2. The client of the API server.
        const userAgent = 'kube-scheduler/kubelab';
        const clientConfig = await loadKubeconfig(flags.kubeconfig, { servers: flags.master, userAgent });
        const client = createClient(clientConfig, { clock, random, log });
        const informers = createInformerFactory(client, { clock, random, log });
        const component = profiles[0]?.schedulerName ?? DEFAULT_SCHEDULER_NAME;
        const events = createEventRecorder(client, { component, clock, random, log });

        // 3. Caches and the queue, which are kept up to date while another instance leads.
        const backoffFirstMs = seconds(config.podInitialBackoffSeconds);
        const backoffMaxMs = seconds(config.podMaxBackoffSeconds);
        const extenders = (config.extenders ?? []).map((extender) => new Extender(extender, log));
        const features = new FeatureGates(flags['feature-gates']);
        const isGangScheduling = features.enabled('GangScheduling');
        const hasDeviceTaintRules = features.enabled('DRADeviceTaintRules');
        let isSynced = false;
        const checks = { 'informer-sync': () => isSynced };
        const reviews = await reviewClients({ flags, onStop, clock, random, log });
        const metrics = await openMetrics(
          { flags, client, ...reviews, clock, log, checks },
          features,
          onStop,
        );
        const scheduler = new Scheduler(
          { client, informers, events, clock, random, log },
          {
            profiles,
            backoffFirstMs,
            backoffMaxMs,
            extenders,
            metrics,
            isGangScheduling,
            hasDeviceTaintRules,
          },
        );
        informers.start(signal);
        await informers.waitForSync(signal);
        isSynced = true;
        log.info('caches synced', { profiles: profiles.map(({ schedulerName }) => schedulerName) });

        // 4. Schedule, either without leader election or while elected. After losing the lease the process ends, and starts again as a
        // follower.
        const run = (until: AbortSignal) => {
          void scheduler.run(until);
          void answerQuestions({ client, clock, log, explain: (key) => scheduler.explain(key) }, until);
        };
        if (!flags['leader-elect']) return run(signal);
        const election = runLeaderElection(
          {
            client,
            clock,
            random,
            log,
            events,
            name: flags['leader-elect-resource-name'],
            namespace: flags['leader-elect-resource-namespace'],
            identity: flags['leader-elect-identity'] ?? `${hostname()}_${random.uuid()}`,
            leaseDurationMs: flags['leader-elect-lease-duration'],
            renewDeadlineMs: flags['leader-elect-renew-deadline'],
            retryPeriodMs: flags['leader-elect-retry-period'],
            onStartedLeading: run,
            onStoppedLeading: () => fatal('leaderelection lost'),
          },
          signal,
        );
        onStop(() => election);
      },
    },
    argv,
  );
}

/** Metrics are only collected if there is a port for them. */
async function openMetrics(
  options: Omit<ServingOptions, 'name' | 'metrics'>,
  features: FeatureGates,
  onStop: (stop: () => void) => void,
): Promise<SchedulerMetrics> {
  if (options.flags['secure-port'] === 0) return noMetrics;
  const { prometheusMetrics } = await import('./shell/prometheus-metrics.ts');
  const { metrics, registry } = prometheusMetrics();
  onStop(
    await serveSecurely({
      ...options,
      name: 'kube-scheduler',
      metrics: async () => metricsText([features.metrics]) + (await registry.metrics()),
    }),
  );
  return metrics;
}

function seconds(value: number | undefined): number | undefined {
  return value === undefined ? undefined : value * 1000;
}

if (import.meta.main) await main(process.argv.slice(2));
