import { createClient } from '@kubelab/client';
import type { ComponentContext } from '@kubelab/component-base';
import { createKubelet, type kubeletFlags, type Runtime } from '@kubelab/kubelet';
import { kubelet } from '@kubelab/kubelet/member';
import { shutdownPeriods } from '../../../../packages/kubelet/src/node/graceful-shutdown.ts';
import { nodeFacts } from '../../../../packages/kubelet/src/machine/node-facts.ts';
import { PodCidrFile } from '../../../../packages/kubelet/src/machine/pod-cidr.ts';
import { HollowRuntime } from '../../../../packages/kubelet/src/runtime/hollow/hollow-runtime.ts';
import type { ContainerRecord } from '../../../../packages/kubelet/src/core/runtime.ts';
import type { ApiNetwork } from './api-connection.ts';
import { type Process, supervise } from './process.ts';
import type { Run, World } from './world.ts';

/** A machine with a real kubelet. Its hollow runtime is a separate process, which outlives the kubelet. */
export class SimNode {
  readonly name: string;
  readonly kubelet: Process;
  /** The runtime's process. Pausing it makes the runtime hang. */
  readonly engine: Run;
  isOn = false;
  onContainerStart: ((container: ContainerRecord) => Promise<void>) | undefined;
  readonly #world: World;
  readonly #api: ApiNetwork;
  readonly #podCidr = new PodCidrFile(undefined);
  readonly #runtime: HollowRuntime;
  #bootCount = 0;

  constructor(world: World, api: ApiNetwork, command: { name: string; argv: readonly string[] }) {
    this.name = command.name;
    this.#world = world;
    this.#api = api;
    this.engine = world.spawn(this.name);
    this.#runtime = new HollowRuntime({ clock: this.engine.clock, podCidr: () => this.#podCidr.cidr });
    this.kubelet = supervise(world, command, kubelet, (context, run) => this.#runKubelet(context, run));
  }

  async running(): Promise<ContainerRecord[]> {
    return (await this.#runtime.listPods()).containers.filter(({ state }) => state === 'running');
  }

  powerOn(): void {
    if (!this.isOn) this.#bootCount++;
    this.isOn = true;
    this.kubelet.start();
  }

  /** Kills the kubelet and all containers. A real runtime remembers them, but a hollow node forgets them. */
  async powerOff(forgetsContainers = false): Promise<void> {
    this.isOn = false;
    this.kubelet.kill();
    const { sandboxes, containers } = await this.#runtime.listPods();
    for (const { id } of sandboxes) await this.#runtime.stopPodSandbox(id);
    if (!forgetsContainers) return;
    for (const { id } of containers) await this.#runtime.removeContainer(id);
    for (const { id } of sandboxes) await this.#runtime.removePodSandbox(id);
  }

  async #runKubelet(context: ComponentContext<typeof kubeletFlags>, run: Run): Promise<void> {
    const { flags, signal } = context;
    const runtime = this.#connectRuntime(run);
    const ids = { machineId: this.name, systemUuid: this.name, bootId: String(this.#bootCount) };
    const system = { ...ids, kernelVersion: '6.1.0', osImage: 'Simulation', os: 'linux', arch: 'amd64' };
    const machine = { nodeName: this.name, system, capacity: {}, nodeDns: undefined, oomScoreMin: 0 };
    const client = createClient(
      { servers: flags.master ?? [], userAgent: 'kubelet', spreads: true },
      { ...context, dial: (url) => this.#api.dial(run, url) },
    );
    const facts = nodeFacts(flags, machine, runtime);
    const podCidr = this.#podCidr;
    const agent = createKubelet({ ...context, facts, client, runtime, imageSources: [], podCidr });
    context.beforeStop(() => agent.shutDown(shutdownPeriods(flags, true)));
    agent.run(signal).catch((err: unknown) => signal.aborted || context.fatal('kubelet failed', err));
  }

  /**
   * Returns the runtime as one kubelet process sees it: calls take time, and wait while the runtime hangs.
   */
  #connectRuntime(run: Run): Runtime {
    const world = this.#world;
    const runtime = this.#runtime;
    const boot = this.#bootCount;
    const subscribe: Runtime['subscribe'] = (onEvent, signal) =>
      runtime.subscribe((event) => run.clock.setTimer(1, () => onEvent(event)), signal);
    const call = async (name: string | symbol, method: (...args: unknown[]) => unknown, args: unknown[]) => {
      // Some containers need a part of their grace period to stop.
      const isSlow = name === 'stopContainer' && world.chance(0.5);
      await this.engine.clock.sleep(world.between(0, isSlow ? Math.min(3, Number(args[1])) * 1000 : 10));
      try {
        if (!this.isOn || boot !== this.#bootCount) return undefined;
        const result = await method.apply(runtime, args);
        if (name === 'startContainer')
          await this.onContainerStart?.(await runtime.containerStatus(String(args[0])));
        return result;
      } finally {
        await run.clock.sleep(world.between(0, 2));
      }
    };
    return new Proxy(runtime, {
      get(_, name) {
        const member: unknown = Reflect.get(runtime, name);
        if (typeof member !== 'function') return member;
        return name === 'subscribe'
          ? subscribe
          : (...args: unknown[]) => call(name, member as () => unknown, args);
      },
    });
  }
}
