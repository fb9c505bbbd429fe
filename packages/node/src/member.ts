import { readFile, writeFile } from 'node:fs/promises';
import type { Clock, ComponentOptions, Logger } from '@kubelab/component-base';
import { ifMissing } from '@kubelab/component-base/errors';
import { ownInterfaces } from '@kubelab/component-base/own-network';
import {
  engineEnvironment,
  readEngineSettings,
  readMachineConfig,
  withMachineSettings,
  writeDaemonConfig,
} from '@kubelab/lab/folder';
import { ownNodeAddresses } from '@kubelab/lab/plan';
import { NODE_PID_FILE, ProcessManager, spawnProcess } from '@kubelab/lab/processes';
import { kubelabCommand } from '@kubelab/lab/self';
import {
  type ChildCommand,
  dockerdCommand,
  helpersCommand,
  kubeletCommand,
  kubeletSettings,
  podCidrFile,
} from './children.ts';
import { chooseSnapshotter, prepareCni, prepareContainerd } from './containerd.ts';
import { prepareCrio } from './crio.ts';
import { nodeFlags } from './flags.ts';
import { addHostNames } from './hosts-file.ts';
import { chooseIptables, placeMounts, prepareNode } from './prepare.ts';
import { stopRedirects } from './redirects.ts';

const CIDR_POLL_MS = 50;

/**
 * Starts a node's processes and keeps them running. The kubelet starts first, because it registers the Node
 * and learns the pod CIDR. The container engine then starts with that CIDR. kube-proxy, DNS and the ingress
 * start together with the kubelet.
 */
export const node: ComponentOptions<typeof nodeFlags> = {
  name: 'node',
  summary: "Starts a node's kubelet, container engine, kube-proxy, DNS and ingress, and keeps them running.",
  flags: nodeFlags,
  async start({ flags, env, log, clock, signal, onStop, stop }) {
    const own =
      flags['node-ip'] === undefined
        ? findAddresses(flags['cluster-cidr'])
        : { nodeIp: flags['node-ip'], listenIps: flags['listen-ips'] };
    const manager = new ProcessManager(spawnProcess, clock, log);
    onStop(() => manager.stopAll());
    const keep = (child: ChildCommand) => {
      const { program, args } = child;
      const words = program === undefined ? kubelabCommand(args) : { command: program, args };
      const argv0 = child.name === 'kubelet' ? child.name : undefined;
      // The processes share a process group, so that killing the node kills all of them.
      manager.start(child.name, { ...words, argv0, env: child.env, sharesGroup: true });
    };
    // A hollow node shares the machine's environment, so it must not change any mounts, rules or settings.
    if (flags.runtime === 'hollow') return keep(kubeletCommand(flags, own));
    if (!flags['prepare-only']) await restartOnHangup(manager, log);
    if (flags['registry-forward'] !== undefined && !flags['prepare-only'])
      onStop(await forwardRegistry(flags['registry-forward'], log));
    // The lookup is slow when the machine is offline, so the node does not wait for it.
    const nameHost = () =>
      addHostNames().catch((err: unknown) => log.warn("could not add the host's names", { err }));
    // systemd runs the kubelet and the container runtime. This process runs as another unit, and handles
    // everything else.
    if (flags.init === 'systemd' && !flags['prepare-only']) {
      await chooseIptables();
      void nameHost();
      const podCidr = await waitForFile(podCidrFile(flags), clock, signal);
      if (flags.cni !== 'none') await (await import('./systemd/setup.ts')).installPodNetwork(podCidr);
      return keep(helpersCommand(flags, own));
    }
    // 1. Prepare the engine's environment: writable cgroups, no stale sockets, IP forwarding.
    const cgroups = await prepareNode(flags, log);
    await stopRedirects().catch((err: unknown) => log.warn('could not turn off ICMP redirects', { err }));
    const isContainerd = flags.runtime === 'containerd';
    const snapshotter = isContainerd ? await chooseSnapshotter(flags['data-dir']) : undefined;
    const settings = await readEngineSettings(flags['config-dir']);
    const networks = [flags['cluster-cidr'], flags['service-cluster-ip-range']];
    // The runtime writes a file to this folder for each exec. It would use /tmp, which fails on a full disk.
    const inMemory = { XDG_RUNTIME_DIR: '/run' };
    const engine = { ...settings, env: { ...inMemory, ...engineEnvironment(settings, env, networks) } };
    // The user's own flags come later, and take precedence.
    const ofPreset = settings.hostImages === undefined ? [] : [`host-images=${settings.hostImages}`];
    const kubeletFlags = { ...flags, 'kubelet-arg': [...ofPreset, ...flags['kubelet-arg']] };
    await writeDaemonConfig(engine);
    await placeMounts(engine.mounts ?? []);
    if (flags['addon-pods'].length > 0)
      await (await import('./addon-programs.ts')).writeAddonPrograms(flags, own);
    if (flags.init === 'systemd') {
      const { setUpSystemd } = await import('./systemd/setup.ts');
      await setUpSystemd(kubeletFlags, kubeletSettings(flags, own, cgroups.missing), engine, {
        cgroups,
        snapshotter,
      });
      return stop();
    }
    void nameHost();
    // 2. Start the process that serves Services, DNS and Ingresses, and the kubelet, which registers the
    //    Node.
    // On the first start, the kubelet also provides the pod CIDR.
    // The kubelet imports images with ctr, which does not read containerd's configuration.
    keep({
      ...kubeletCommand(kubeletFlags, own, cgroups.missing),
      env: snapshotter && { CONTAINERD_SNAPSHOTTER: snapshotter },
    });
    keep(helpersCommand(flags, own));
    const podCidr = await waitForFile(podCidrFile(flags), clock, signal);
    // 3. Start the container engine, whose bridge uses the pod CIDR.
    const withMachine = async () => withMachineSettings(await readMachineConfig(), engine);
    const cni = () => prepareCni(flags, podCidr, log);
    if (isContainerd)
      keep(await prepareContainerd(flags, await cni(), await withMachine(), { cgroups, snapshotter }));
    else if (flags.runtime === 'crio') keep(await prepareCrio(flags, await cni(), await withMachine()));
    else keep(dockerdCommand(flags, podCidr, engine.env, await podMtu()));
    log.info('node processes started', { nodeIp: own.nodeIp, podCidr });
  },
};

/**
 * On SIGHUP, restarts kubelab's processes but not the runtime, and then writes the pid file again as a reply.
 */
async function restartOnHangup(manager: ProcessManager, log: Logger): Promise<void> {
  const writePid = () => writeFile(NODE_PID_FILE, `${process.pid}\n`);
  process.on('SIGHUP', () => {
    Promise.all([manager.restart('kubelet'), manager.restart('node-helpers')])
      .then(writePid)
      .catch((err: unknown) => log.warn("could not restart the node's components", { err }));
  });
  await writePid();
}

/**
 * Returns the node's addresses. `listenIps` also includes the node's addresses on other container networks,
 * because the engine may forward published ports to any of them.
 */
function findAddresses(clusterCidr: string): ReturnType<typeof ownNodeAddresses> {
  const { own, otherAddresses } = ownInterfaces();
  const found = ownNodeAddresses(own, clusterCidr);
  if (otherAddresses.length === 0) return found;
  return { ...found, listenIps: [found.listenIps ?? found.nodeIp, ...otherAddresses].join(',') };
}

/**
 * Forwards the registry's port, so that the node can pull an image that was pushed to `localhost:5000` on the
 * host.
 */
async function forwardRegistry(forward: string, log: Logger): Promise<() => Promise<void>> {
  const { Balancer, parseAddress } = await import('@kubelab/lb');
  const [names = '', target = ''] = forward.split('=');
  const listen = names.split(',').flatMap((text) => parseAddress(text) ?? []);
  const backend = parseAddress(target);
  if (listen.length === 0 || backend === undefined)
    throw new Error(`invalid forward "${forward}": expected host:port=host:port`);
  const balancer = new Balancer({ listen, backends: [backend], connectTimeoutMs: 1000, log });
  await balancer.start();
  return () => balancer.stop();
}

/** Returns the MTU for pods: the node's MTU, but at most 1500. `cni-bridge.sh` uses the same rule. */
async function podMtu(): Promise<number> {
  const own = Number((await readFile('/sys/class/net/eth0/mtu', 'utf8').catch(ifMissing)) ?? '');
  return own > 0 && own < 1500 ? own : 1500;
}

async function waitForFile(path: string, clock: Clock, signal: AbortSignal): Promise<string> {
  for (;;) {
    const text = (await readFile(path, 'utf8').catch(ifMissing)) ?? '';
    if (text.trim() !== '') return text.trim();
    await clock.sleep(CIDR_POLL_MS, signal);
  }
}
