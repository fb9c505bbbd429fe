import {
  type ComponentContext,
  type ComponentOptions,
  createLogger,
  type FlagSpecs,
  startMember,
} from '@kubelab/component-base';
import { dns } from '@kubelab/dns/member';
import { ingress } from '@kubelab/ingress/member';
import { kubeProxy } from '@kubelab/kube-proxy/member';

const BACKOFF_MIN_MS = 1000;
const BACKOFF_MAX_MS = 30_000;

const flagOf = (name: string) =>
  ({
    type: 'list',
    keepsCommas: true,
    default: [],
    description: `a flag of ${name}, as name=value`,
  }) as const;

const flags = {
  'kube-proxy-arg': flagOf('kube-proxy'),
  'dns-arg': flagOf('dns'),
  'ingress-arg': flagOf('ingress'),
} as const satisfies FlagSpecs;

/**
 * Runs a node's kube-proxy, DNS and ingress controller in one process, to save memory and startup time. Each has its own identity,
 * connection, metrics port and log name. They do not run in the node's first process, because its exit would kill all pods.
 */
export const helpers: ComponentOptions<typeof flags> = {
  name: 'node-helpers',
  summary: "Runs a node's kube-proxy, DNS and ingress in one process.",
  flags,
  async start(context) {
    await Promise.all([
      startHelper(kubeProxy, context.flags['kube-proxy-arg'], context),
      startHelper(dns, context.flags['dns-arg'], context),
      startHelper(ingress, context.flags['ingress-arg'], context),
    ]);
  },
};

/** Retries a helper that cannot start, for example because a pod uses its port. The other helpers keep running. */
async function startHelper<S extends FlagSpecs>(
  helper: ComponentOptions<S>,
  words: readonly string[],
  { clock, random, env, fatal, signal, onStop }: ComponentContext<typeof flags>,
): Promise<void> {
  const log = createLogger(helper.name);
  const argv = words.map((word) => `--${word}`);
  for (let delayMs = BACKOFF_MIN_MS; ; delayMs = Math.min(BACKOFF_MAX_MS, 2 * delayMs)) {
    try {
      const running = await startMember(helper, argv, { log, clock, random, env, fatal });
      return signal.aborted ? await running.stop() : onStop(() => running.stop());
    } catch (err) {
      log.error('start failed', { err, delayMs });
    }
    await clock.sleep(delayMs, signal);
  }
}
