import { once } from 'node:events';
import {
  type ComponentContext,
  type ComponentOptions,
  createLogger,
  type FlagSpecs,
  type Logger,
  startMember,
} from '@kubelab/component-base';
import { dnsForwarder } from '@kubelab/dns/forwarder';
import { dns } from '@kubelab/dns/member';
import { ingress } from '@kubelab/ingress/member';
import type { BuiltInPod } from '@kubelab/kube-proxy';
import { kubeProxy } from '@kubelab/kube-proxy/member';
import { PodBoundHelper } from './pod-bound.ts';
import { builtInPodLog, mirrorPodLog, podLogOutput } from './pod-logs.ts';

const BACKOFF_MIN_MS = 1000;
const BACKOFF_MAX_MS = 30_000;
/** The readiness probe of kindnet's pods checks this port. */
const POLICIES_PORT = 10_247;

const flagOf = (name: string) =>
  ({
    type: 'list',
    keepsCommas: true,
    default: [],
    description: `a flag of ${name}, as name=value`,
  }) as const;

const flags = {
  'node-name': {
    type: 'string',
    description:
      "the node's name; if set, the mirror pods of kube-proxy and DNS get files in /var/log/containers",
  },
  'pod-bound': {
    type: 'boolean',
    default: false,
    description: 'run kube-proxy, DNS and network policies only while the node has their pods',
  },
  'kube-proxy': {
    type: 'boolean',
    default: true,
    description: 'run kube-proxy; if false, only enforce NetworkPolicies',
  },
  'dns-forwarder': {
    type: 'string',
    description:
      "instead of serving cluster DNS, forward queries from this address to the node's name servers",
  },
  ingress: { type: 'boolean', default: true, description: 'run the ingress controller' },
  'kube-proxy-arg': flagOf('kube-proxy'),
  'dns-arg': flagOf('dns'),
  'ingress-arg': flagOf('ingress'),
} as const satisfies FlagSpecs;

/**
 * Runs a node's kube-proxy, DNS and ingress controller in one process, to save memory and startup time. Each
 * has its own identity, connection, metrics port and log name. This process is separate from the node's main
 * process, because all pods are killed if the main process exits.
 */
export const helpers: ComponentOptions<typeof flags> = {
  name: 'node-helpers',
  summary: "Runs a node's kube-proxy, DNS and ingress in one process.",
  flags,
  survivesErrors: true,
  async start(context) {
    const { flags } = context;
    const forwarder = flags['dns-forwarder'];
    const starts = [flags['pod-bound'] ? followPods(context) : startProxy(context)];
    if (forwarder !== undefined) starts.push(startHelper(dnsForwarder, [`address=${forwarder}`], context));
    else if (!flags['pod-bound']) starts.push(startMirrored(dns, flags['dns-arg'], context));
    if (flags.ingress) starts.push(startHelper(ingress, flags['ingress-arg'], context));
    await Promise.all(starts);
  },
};

type Context = ComponentContext<typeof flags>;

/** Starts a helper that a mirror pod represents. */
function startMirrored<S extends FlagSpecs>(
  helper: ComponentOptions<S>,
  words: readonly string[],
  context: Context,
): Promise<void> {
  const nodeName = context.flags['node-name'];
  const files = nodeName === undefined ? [] : [mirrorPodLog(helper.name, nodeName)];
  return startHelper(
    helper,
    words,
    context,
    helperLog(helper.name, () => files),
  );
}

function helperLog(name: string, files: () => readonly string[]): Logger {
  return createLogger(name, 'info', [2, podLogOutput(files)]);
}

/** Starts kube-proxy. If that runs in a pod, starts only the part that enforces NetworkPolicies. */
async function startProxy(context: Context): Promise<void> {
  const words = context.flags['kube-proxy-arg'];
  if (context.flags['kube-proxy']) return startMirrored(kubeProxy, words, context);
  const { networkPolicies } = await import('@kubelab/kube-proxy');
  return startHelper(networkPolicies, [...words, `secure-port=${POLICIES_PORT}`], context);
}

/**
 * Runs each helper only while its stand-in pod is on this node. For example, the helper that enforces
 * NetworkPolicies runs while the node has a kindnet pod.
 */
async function followPods(context: Context): Promise<void> {
  const { builtInPods, networkPolicies } = await import('@kubelab/kube-proxy');
  const { 'kube-proxy-arg': proxyWords, 'dns-arg': dnsWords } = context.flags;
  let pods: readonly BuiltInPod[] = [];
  const bound = <S extends FlagSpecs>(
    name: string,
    helper: ComponentOptions<S>,
    words: readonly string[],
  ) => {
    const own = () => pods.filter(({ container }) => container === name);
    const log = helperLog(helper.name, () => own().map(builtInPodLog));
    const running = new PodBoundHelper((signal) => runHelper(helper, words, { ...context, signal }, log));
    context.onStop(() => running.stop());
    return () => running.follow(own().map(({ uid }) => uid));
  };

  const followers = [
    bound('coredns', dns, dnsWords),
    bound('kube-proxy', kubeProxy, [...proxyWords, 'network-policies=false']),
    bound('kindnet-cni', networkPolicies, [...proxyWords, `secure-port=${POLICIES_PORT}`]),
  ];
  const watcher = builtInPods((found) => {
    pods = found;
    for (const follow of followers) follow();
  });
  await startHelper(watcher, proxyWords, context);
}

/** Runs a helper until the signal is aborted. */
async function runHelper<S extends FlagSpecs>(
  helper: ComponentOptions<S>,
  words: readonly string[],
  context: Context,
  log: Logger,
): Promise<void> {
  const { signal } = context;
  log.info('starting the helper for a new pod');
  let stop: (() => unknown) | undefined;
  try {
    await startHelper(helper, words, { ...context, onStop: (given) => void (stop = given) }, log);
    if (!signal.aborted) await once(signal, 'abort');
    await stop?.();
  } catch (err) {
    if (!signal.aborted || stop !== undefined) log.error('stop failed', { err });
  }
  log.info('stopped');
}

/**
 * Retries a helper that cannot start, for example because a pod uses its port. The other helpers keep
 * running.
 */
async function startHelper<S extends FlagSpecs>(
  helper: ComponentOptions<S>,
  words: readonly string[],
  { clock, random, env, fatal, signal, onStop }: Context,
  log = createLogger(helper.name),
): Promise<void> {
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
