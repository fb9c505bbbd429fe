/**
 * Starts and stops the kubelet, the agent that runs the pods of one node. The numbered steps in `start`
 * connect to the container runtime and the API server, open the kubelet's own port, and run kubelet.ts.
 * Neither the runtime nor the API server has to be available yet.
 *
 * In Kubernetes: `Run` and `RunKubelet` in cmd/kubelet/app/server.go.
 */
import {
  type ComponentContext,
  type ComponentOptions,
  errorMessage,
  KUBERNETES_VERSION,
  logFailure,
  realClock,
} from '@kubelab/component-base';
import { Semaphore } from '@kubelab/component-base/semaphore';
import { CONNECTING } from '@kubelab/component-base/watch-health';
import { connectAsNode } from './certificates/client-identity.ts';
import { readKubeletConfig } from './config-file.ts';
import { kubeletFlags } from './flags.ts';
import { findImageSources } from './images/image-sources.ts';
import { createKubelet } from './kubelet.ts';
import { Pause } from './loops.ts';
import { nodeFacts } from './machine/node-facts.ts';
import { PodCidrFile } from './machine/pod-cidr.ts';
import { readMachine } from './machine/system-info.ts';
import { shutdownPeriods } from './node/graceful-shutdown.ts';
import { prepareLabStop } from './node/lab-stop.ts';
import { isCgroupV2 } from './runtime/container-cgroup.ts';
import { createRuntime } from './runtime/create-runtime.ts';
import { serveHealthPort } from './server/health-port.ts';
import { servePort } from './server/serve-port.ts';

type Member = ComponentOptions<typeof kubeletFlags>;
type Subscribe = (listener: () => void) => void;

interface Hooks {
  readonly onShutdown?: Subscribe;
  readonly onLabStop?: Subscribe | undefined;
  readonly onJoined?: () => void;
}

export const kubelet: Member = {
  name: 'kubelet',
  summary: 'The node agent, which runs the containers of the pods assigned to its node.',
  flags: kubeletFlags,
  survivesErrors: true,
  readConfig: readKubeletConfig,
  hasDropIns: true,
  readArguments: async (argv) =>
    argv.includes('--version') ? `Kubernetes ${KUBERNETES_VERSION}\n` : undefined,
  start,
};

/**
 * Defines a kubelet that supports node shutdown. On startup, the kubelet registers a listener by calling
 * `onShutdown`. When the listener is called, the kubelet terminates its pods and stops. `onLabStop` does the
 * same for the requests of `lab-stop.ts`.
 */
export function kubeletUntil(onShutdown: Subscribe, onLabStop?: Subscribe): Member {
  return { ...kubelet, start: (context) => start(context, { onShutdown, onLabStop }) };
}

/**
 * If the lab has not stopped after this long, the command was interrupted, so the kubelet restarts and runs
 * its pods again.
 */
const LAB_STOP_MS = 90_000;

/**
 * How many kubelets in one process may join the cluster concurrently. With hundreds, requests would time out
 * and be retried.
 */
const JOINING_MAX = 16;
/**
 * How long a kubelet may hold one of the `JOINING_MAX` slots. If it has not joined by then, perhaps because
 * of a network partition, the next kubelet gets the slot.
 */
const TURN_MS = 10_000;

/** Like `kubeletUntil`, but for many kubelets in one process, whose startup is staggered. */
export function kubeletsInTurns(): typeof kubeletUntil {
  const turns = new Semaphore(JOINING_MAX);
  return (onShutdown) => ({
    ...kubelet,
    start: (context) =>
      turns.run(async () => {
        const { signal } = context;
        signal.throwIfAborted();
        const turn = new Pause();
        await start(context, { onShutdown, onJoined: () => turn.wake() });
        // Use the real clock, because the component's own clock stops while the component is paused.
        await turn.take(realClock, TURN_MS, signal);
      }),
  });
}

async function start(
  context: ComponentContext<typeof kubeletFlags>,
  { onShutdown, onLabStop, onJoined }: Hooks = {},
) {
  const { flags, clock, log, random, metrics, signal, onStop, beforeStop, fatal } = context;

  // 1. Machine information and the container runtime. The runtime may become available later.
  const machine = await readMachine(flags);
  const podCidr = new PodCidrFile(flags['pod-cidr-file']);
  if (flags['pod-cidr'] !== undefined) await podCidr.set(flags['pod-cidr']);
  let engine = await createRuntime({
    flags,
    clock,
    nodeName: machine.nodeName,
    podCidr: () => podCidr.cidr,
  });
  // CRI-O checks its own storage after a power failure.
  if (flags['private-runtime'] && !engine.isHollow && !flags['container-runtime-endpoint'].includes('crio')) {
    const { withDurableImages } = await import('./images/durable-images.ts');
    engine = await withDurableImages(engine, { rootDir: flags['root-dir'], log, random });
  }
  const takesLabStop = onLabStop !== undefined && !engine.isHollow;
  const runtime = takesLabStop ? await prepareLabStop(engine, flags['root-dir']) : engine;
  onStop(() => runtime.close());
  if (flags['require-runtime'])
    await runtime.version().catch((error: unknown) => {
      const endpoint = flags['container-runtime-endpoint'];
      throw new Error(`validate CRI v1 runtime API for endpoint "${endpoint}": ${errorMessage(error)}`);
    });
  if (flags['cgroup-driver'] === 'systemd')
    log.warn('ignoring cgroup driver systemd: only cgroupfs is supported');
  const facts = nodeFacts(flags, machine, runtime);
  if (facts.size.memoryControls !== undefined && !isCgroupV2())
    log.warn('ignoring the settings for memory throttling, reservation and swap: they need cgroup v2');

  // 2. The client for the API server, which need not be available yet.
  log.info(CONNECTING);
  const client = await connectAsNode({ ...context, metrics }, facts);
  onStop(() => client.close({ isFinal: true }));

  // 3. The parts that run pods, and the port for logs, exec and metrics.
  const imageSources = await findImageSources(flags);
  const options = { flags, facts, client, runtime, imageSources, podCidr, clock, log, random, metrics };
  const agent = createKubelet(options);
  await agent.partsLoaded;
  await servePort({ ...context, ...options }, agent);
  await serveHealthPort(context, runtime.isHollow);

  // 4. The main loop. Pods keep running when the kubelet stops, unless the whole node shuts down.
  let isNodeShutdown = false;
  let labStop: Promise<void> | undefined;
  beforeStop(async () => {
    const periods = shutdownPeriods(flags, isNodeShutdown);
    // Finish stopping the containers. One that has run its preStop hook would otherwise stay half shut down.
    if (labStop !== undefined) await labStop;
    else if (periods.totalMs > 0) await agent.shutDown(periods);
  });
  onShutdown?.(() => {
    isNodeShutdown = true;
    context.stop();
  });
  if (takesLabStop)
    onLabStop(() => {
      const timer = clock.setTimer(LAB_STOP_MS, () => context.stop());
      onStop(() => timer.cancel());
      labStop = agent.stopForLab().catch((err: unknown) => logFailure(log, 'failed to stop the pods', err));
    });
  agent.run(signal, onJoined).catch((err: unknown) => {
    if (!signal.aborted) fatal('kubelet failed', err);
  });
}
