/**
 * Starts the scheduler. The numbered steps in `start` read the configuration, connect to the API server and
 * fill the caches. Every instance does that, but only the elected leader runs the loop in scheduler.ts.
 *
 * In Kubernetes: `Setup` and `Run` in cmd/kube-scheduler/app/server.go.
 */
import {
  createClient,
  createEventRecorder,
  createInformerFactory,
  type Dialer,
  type KubeClient,
  loadKubeconfig,
  rateLimitOf,
  reviewClients,
  serveSecurely,
  whileLeading,
} from '@kubelab/client';
import {
  type ComponentContext,
  type ComponentOptions,
  isTuned,
  keepHeapSmall,
} from '@kubelab/component-base';
import { FeatureGates } from '@kubelab/component-base/feature-gates';
import { CONNECTING } from '@kubelab/component-base/watch-health';
import {
  ignoredFields,
  profileConfigs,
  readConfiguration,
  type SchedulerConfiguration,
} from './configuration.ts';
import { answerQuestions } from './decisions/answer.ts';
import { flags as flagSpecs } from './flags.ts';
import { buildProfile, defaultPlugins } from './profile.ts';
import { Scheduler } from './scheduler.ts';
import { Extender } from './shell/extender.ts';
import { recorderByProfile } from './shell/profile-events.ts';
import { prometheusMetrics, type SchedulerMetrics } from './shell/prometheus-metrics.ts';

type Context = ComponentContext<typeof flagSpecs> & Dialer;

export const scheduler: ComponentOptions<typeof flagSpecs> = {
  name: 'scheduler',
  summary: 'Assigns unscheduled pods to nodes.',
  flags: flagSpecs,
  survivesErrors: true,
  start,
};

async function start(context: Context): Promise<void> {
  const { flags, log, clock, random, signal, onStop, fatal } = context;
  // 1. The configuration: one profile from the flags, or the profiles of a KubeSchedulerConfiguration.
  const config: SchedulerConfiguration =
    flags.config === undefined ? {} : await readConfiguration(flags.config);
  const ignored = ignoredFields(config);
  if (ignored.length > 0) log.warn('ignoring unsupported configuration file fields', { fields: ignored });
  const features = new FeatureGates(flags['feature-gates']);
  const profiles = profileConfigs(config, flags['scheduler-name']).map((profile) =>
    buildProfile(profile, defaultPlugins, features),
  );
  for (const { name, args = {} } of config.profiles?.flatMap(({ pluginConfig = [] }) => pluginConfig) ?? [])
    if ('bindTimeoutSeconds' in args || 'bindingTimeout' in args)
      log.warn('some arguments of this plugin have no effect in kubelab', { plugin: name, args });
  const extenders = (config.extenders ?? []).map((extender) => new Extender(extender, log));

  // 2. The Kubernetes API client.
  const runtime = { clock, random, log, metrics: context.metrics, dial: context.dial };
  const userAgent = 'kube-scheduler/kubelab';
  log.info(CONNECTING);
  const kubeconfig = await loadKubeconfig(flags.kubeconfig, { servers: flags.master, userAgent });
  const client = createClient({ ...kubeconfig, rateLimit: rateLimitOf(flags), awaitsServer: true }, runtime);
  onStop(() => client.close({ isFinal: true }));
  const closed = new AbortController();
  onStop(() => closed.abort());
  const events = recorderByProfile(
    profiles.map(({ schedulerName }) => schedulerName),
    (component) => createEventRecorder(client, { component, signal: closed.signal, ...runtime }),
  );

  // 3. Health and metrics.
  let isSynced = false;
  const metrics = await serveMetrics(context, client, features, () => isSynced);

  // 4. The caches and the queue, which are also kept up to date while another instance is the leader.
  const informers = createInformerFactory(client, runtime, { optionalGroups: true });
  const loop = new Scheduler(
    { client, informers, events, ...runtime },
    {
      profiles,
      extenders,
      metrics,
      backoffFirstMs: msOf(config.podInitialBackoffSeconds),
      backoffMaxMs: msOf(config.podMaxBackoffSeconds),
      isGangScheduling: features.enabled('GenericWorkload'),
      wholeCapacities: !features.enabled('DRAFractionalCapacityRange'),
    },
  );
  informers.start(signal);
  await informers.waitForSync(signal);
  isSynced = true;
  if (isTuned && context.hasOwnProcess) keepHeapSmall();
  log.info('caches synced', { profiles: profiles.map(({ schedulerName }) => schedulerName) });

  // 5. The leader schedules pods and explains its decisions on request. Losing the lease is fatal.
  const name = flags['leader-elect-resource-name'];
  const onStoppedLeading = () => fatal('leaderelection lost');
  const explain = (key: string) => loop.explain(key);
  whileLeading(context, { client, name, events, onStoppedLeading }, (leading) =>
    Promise.all([loop.run(leading), answerQuestions({ client, clock, log, explain }, leading)]),
  );
}

/** Serves the scheduler's metrics. If `--secure-port` is 0, no metrics are collected. */
async function serveMetrics(
  context: Context,
  client: KubeClient,
  features: FeatureGates,
  isSynced: () => boolean,
): Promise<SchedulerMetrics | undefined> {
  const { flags, clock, log, metrics, onStop } = context;
  const reviews = await reviewClients(context);
  if (flags['secure-port'] === 0) return undefined;
  metrics.onScrape(features.collect);
  const stopServing = await serveSecurely({
    name: 'kube-scheduler',
    flags,
    client,
    ...reviews,
    clock,
    log,
    readyChecks: { 'sched-handler-sync': isSynced, shutdown: () => !context.signal.aborted },
    metrics,
  });
  onStop(stopServing);
  return prometheusMetrics(metrics, clock);
}

function msOf(seconds: number | undefined): number | undefined {
  return seconds === undefined ? undefined : seconds * 1000;
}
