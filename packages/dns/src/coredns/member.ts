import { readFile } from 'node:fs/promises';
import { createClient, createInformerFactory, inClusterConfig, loadKubeconfig } from '@kubelab/client';
import {
  type ComponentContext,
  type ComponentOptions,
  createLogger,
  errorMessage,
  type FlagSpecs,
  parseDuration,
} from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import { pathExists } from '@kubelab/component-base/path-exists';
import { encode, type Packet, RECURSION_DESIRED } from 'dns-packet';
import { optionOf, serverBlocks } from '../core/server-blocks.ts';
import { clusterView } from '../view.ts';
import { Listeners } from './listeners.ts';
import { answerFrom, type Zone, zonesOf } from './zones.ts';

const flags = {
  conf: { type: 'string', default: 'Corefile', description: 'the Corefile; also accepted as -conf' },
  kubeconfig: {
    type: 'string',
    description: "the kubeconfig file; by default the pod's service account is used",
  },
} as const satisfies FlagSpecs;

type Context = ComponentContext<typeof flags>;

const RELOAD_MS = 2000;
/** The period of kubeadm's readiness probe. A lab probes more often, and a line for each probe would bury the cause in the log. */
const WAITING_LOG_MS = 10_000;
/** Queries are answered after this long even if the caches are empty, so that external names resolve while the API is down. */
const SYNC_MS = 5000;
const LOOP_PROBES_MAX = 10;
const LOOP_PROBE_MS = 1000;

/** Cluster DNS for the pods of the Deployment `coredns`. Unlike `dns`, it serves only what its Corefile says. */
export const coredns: ComponentOptions<typeof flags> = {
  name: 'coredns',
  summary: "Serves cluster DNS in a pod, with CoreDNS's command line and Corefile.",
  flags,
  survivesErrors: true,
  logger: () =>
    createLogger('coredns', 'info', [{ write: (line) => void process.stdout.write(plainLine(line)) }]),
  readArguments: async (argv) =>
    argv.some((word) => /^-conf\b/.test(word))
      ? { argv: argv.map((word) => word.replace(/^-(?=\w\w)/, '--')), notices: [] }
      : undefined,
  async start(context) {
    const { flags, log, clock, signal, onStop, beforeStop } = context;
    let zones: readonly Zone[] = [];
    let cluster: Awaited<ReturnType<typeof watchCluster>> | undefined;
    // A query for this name can only be this server's own, so it has been forwarded in a loop.
    const probeName = `${context.random.int(2 ** 30)}.${context.random.int(2 ** 30)}`;
    let waitingLoggedAtMs = -Infinity;
    const listeners = new Listeners({
      log,
      isReady() {
        if (cluster?.hasSynced === false && clock.monotonic() - waitingLoggedAtMs >= WAITING_LOG_MS) {
          waitingLoggedAtMs = clock.monotonic();
          log.info('plugin/ready: Still waiting on: "kubernetes"');
        }
        return cluster?.hasSynced ?? true;
      },
      resolverOf: (port) => (query, message, transport, client) => {
        const name = query.questions?.[0]?.name ?? '';
        if (name.startsWith(probeName))
          context.fatal(
            `plugin/loop: Loop (${client.replace('::ffff:', '')} -> :${port}) detected for zone "${name.slice(probeName.length + 1)}."`,
          );
        return answerFrom(
          zones.filter((zone) => zone.port === port),
          log,
        )(query, message, transport, client);
      },
    });
    onStop(() => listeners.follow([]));
    const having = (plugin: string) => zones.filter(({ block }) => block.plugins.has(plugin));

    async function load(text: string): Promise<void> {
      const blocks = serverBlocks(text, flags.conf, pathExists, context.env);
      for (const notice of blocks.flatMap(({ notices }) => notices))
        log.warn(`A part of the Corefile has no effect: ${notice}`);
      if (blocks.some(({ plugins }) => plugins.has('kubernetes'))) cluster ??= await watchCluster(context);
      const next = await zonesOf(blocks, cluster?.view, clock);
      await listeners.follow(next);
      zones = next;
      for (const { domain, port } of zones) log.info(`serving ${domain}:${port}`);
      for (const zone of having('loop'))
        void probeLoop(zone, probeName, context).catch(
          harmless('a probe without an answer has found no loop'),
        );
    }

    let text = await readFile(flags.conf, 'utf8').catch((error: unknown) => {
      throw new Error(`loading Caddyfile via flag: ${errorMessage(error)}`);
    });
    await load(text);
    beforeStop(async () => {
      const [lameduck = '0s'] = optionOf(having('health')[0]?.block.plugins.get('health'), 'lameduck') ?? [];
      log.info(`plugin/health: Going into lameduck mode for ${lameduck}`);
      await clock.sleep(parseDuration(lameduck) ?? 0);
    });

    // An invalid Corefile is fatal only at startup. A running server keeps its last valid configuration.
    async function reload(): Promise<void> {
      while (having('reload').length > 0) {
        await clock.sleep(RELOAD_MS, signal);
        const current = await readFile(flags.conf, 'utf8').catch((err: unknown) => {
          log.warn('plugin/reload: cannot read the Corefile', { err });
          return text;
        });
        if (current === text) continue;
        await load((text = current)).then(
          () => log.info('Reloading complete'),
          (err: unknown) => log.error('plugin/reload: Corefile changed but reload failed', { err }),
        );
      }
    }
    void reload().catch((err: unknown) => signal.aborted || context.fatal('plugin/reload failed', err));
  },
};

async function watchCluster(context: Context) {
  const { flags, env, clock, signal, onStop } = context;
  const options = { userAgent: 'coredns' };
  const config = await (flags.kubeconfig === undefined
    ? inClusterConfig(env, options)
    : loadKubeconfig(flags.kubeconfig, options));
  const client = createClient(config, context);
  onStop(() => client.close({ isFinal: true }));
  const informers = createInformerFactory(client, context);
  const cluster = { view: clusterView(informers, ''), hasSynced: false };
  informers.start(signal);
  const synced = informers.waitForSync(signal).then(() => (cluster.hasSynced = true));
  await Promise.race([synced, clock.sleep(SYNC_MS, signal)]);
  return cluster;
}

/** Sends a query that comes back to this server if the zone forwards in a loop. Repeats it until an upstream server answers. */
async function probeLoop(
  { domain, resolve }: Zone,
  probeName: string,
  { clock, signal }: Context,
): Promise<void> {
  const name = domain === '.' ? probeName : `${probeName}.${domain}`;
  const query: Packet = {
    type: 'query',
    id: 1,
    flags: RECURSION_DESIRED,
    questions: [{ type: 'HINFO', name }],
  };
  for (let probes = 0; probes < LOOP_PROBES_MAX; probes++) {
    if ((await resolve(query, encode(query), 'udp', '')) instanceof Uint8Array) return;
    await clock.sleep(LOOP_PROBE_MS, signal);
  }
}

/** Converts a JSON log line to the format of CoreDNS, which guides quote and scripts search for. */
function plainLine(json: string): string {
  const { level, msg, resource, err } = JSON.parse(json) as {
    level: string;
    msg: string;
    resource?: string;
    err?: string | { message: string };
  };
  const parts = [
    resource && `plugin/kubernetes: ${resource}`,
    msg,
    typeof err === 'object' ? err.message : err,
  ];
  return `[${level === 'warn' ? 'WARNING' : level.toUpperCase()}] ${parts.filter(Boolean).join(': ')}\n`;
}
