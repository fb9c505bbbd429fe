import { readFile } from 'node:fs/promises';
import { checkCorefile } from '@kubelab/api/corefile-check';
import { createClient, createInformerFactory, inClusterConfig, loadKubeconfig } from '@kubelab/client';
import {
  type ComponentContext,
  type ComponentOptions,
  createLogger,
  errorMessage,
  type FlagSpecs,
  parseDuration,
} from '@kubelab/component-base';
import { pathExists } from '@kubelab/component-base/path-exists';
import { buildChains, type Chains, FAILED_RELOADS } from '../chain.ts';
import { failure, REFUSED } from '../core/query.ts';
import { optionOf, serverBlocks } from '../core/server-blocks.ts';
import { DISK, importsFrom, watched } from '../files.ts';
import { upstreamServers } from '../upstream.ts';
import { type Cluster, SYNC_MS, watchCluster } from '../view.ts';
import { Listeners } from './listeners.ts';

const flags = {
  conf: { type: 'string', default: 'Corefile', description: 'the Corefile; also accepted as -conf' },
  kubeconfig: {
    type: 'string',
    description: "the kubeconfig file; by default the pod's service account is used",
  },
} as const satisfies FlagSpecs;

type Context = ComponentContext<typeof flags>;

const RELOAD_MS = 2000;
/**
 * The period of kubeadm's readiness probe. A lab probes more often, and a line for each probe would bury the
 * cause in the log.
 */
const WAITING_LOG_MS = 10_000;

/**
 * Cluster DNS for the pods of the Deployment `coredns`. Unlike `dns`, it exits if its Corefile is invalid.
 */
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
    const { flags, log, clock, metrics, signal, onStop, beforeStop } = context;
    let chains: Chains | undefined;
    let cluster: Cluster | undefined;
    let waitingLoggedAtMs = -Infinity;
    const listeners = new Listeners({
      log,
      metrics,
      isReady() {
        if (cluster?.hasSynced() === false && clock.monotonic() - waitingLoggedAtMs >= WAITING_LOG_MS) {
          waitingLoggedAtMs = clock.monotonic();
          log.info('plugin/ready: Still waiting on: "kubernetes"');
        }
        return cluster?.hasSynced() ?? true;
      },
      resolve: async (query) => chains?.resolve(query) ?? failure(REFUSED),
    });
    onStop(() => {
      chains?.stop();
      return listeners.follow([]);
    });
    const having = (plugin: string) =>
      chains?.blocks.flatMap(({ plugins }) => plugins.get(plugin) ?? []) ?? [];

    let files = watched(DISK);
    const onNotice = (notice: string) => log.warn(`A part of the Corefile has no effect: ${notice}`);
    async function load(text: string): Promise<void> {
      files = watched(DISK);
      const imports = importsFrom(files, flags.conf, onNotice);
      const { blocks, notices } = checkCorefile(text, flags.conf, pathExists, context.env, imports);
      for (const notice of notices) onNotice(notice);
      const next = await buildChains(serverBlocks(blocks), {
        ...context,
        metrics,
        files,
        onNotice,
        cluster: async () => (cluster ??= await connect(context)),
        serversIn: (path) => upstreamServers([path]),
        onLoop: (message) => context.fatal(message),
      });
      await listeners.follow(next.blocks).catch((error: unknown) => {
        next.stop();
        throw error;
      });
      chains?.stop();
      chains = next;
      for (const { domain, port } of next.blocks.flatMap(({ zones }) => zones))
        log.info(`serving ${domain}:${port}`);
    }

    let text = await readFile(flags.conf, 'utf8').catch((error: unknown) => {
      throw new Error(`loading Caddyfile via flag: ${errorMessage(error)}`);
    });
    await load(text);
    beforeStop(async () => {
      const [lameduck = '0s'] = optionOf(having('health')[0], 'lameduck') ?? [];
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
        if (current === text && !files.hasChanged()) continue;
        await load((text = current)).then(
          () => log.info('Reloading complete'),
          (err: unknown) => {
            metrics.add(FAILED_RELOADS, {});
            log.error('plugin/reload: Corefile changed but reload failed', { err });
          },
        );
      }
    }
    void reload().catch((err: unknown) => signal.aborted || context.fatal('plugin/reload failed', err));
  },
};

async function connect(context: Context): Promise<Cluster> {
  const { flags, env, clock, signal, onStop } = context;
  const options = { userAgent: 'coredns' };
  const config = await (flags.kubeconfig === undefined
    ? inClusterConfig(env, options)
    : loadKubeconfig(flags.kubeconfig, options));
  const client = createClient(config, context);
  onStop(() => client.close({ isFinal: true }));
  const informers = createInformerFactory(client, context);
  const cluster = watchCluster(informers, clock, signal);
  await Promise.race([informers.waitForSync(signal), clock.sleep(SYNC_MS, signal)]);
  return cluster;
}

/** Converts a JSON log line to the format of CoreDNS, which guides quote and scripts search for. */
function plainLine(json: string): string {
  const { level, msg, resource, since, err } = JSON.parse(json) as {
    level: string;
    msg: string;
    resource?: string;
    since?: string;
    err?: string | { message: string };
  };
  const parts = [
    resource && `plugin/kubernetes: ${resource}`,
    msg,
    since && `since ${since}`,
    typeof err === 'object' ? err.message : err,
  ];
  return `[${level === 'warn' ? 'WARNING' : level.toUpperCase()}] ${parts.filter(Boolean).join(': ')}\n`;
}
