/**
 * Operations that use containerd's own interfaces where those are faster or more complete than CRI. Other
 * runtimes use only CRI.
 */
import { dirname } from 'node:path';
import { type Clock, errorMessage } from '@kubelab/component-base';
import { expecting } from '@kubelab/component-base/errors';
import { type Runtime, RuntimeError } from '../../core/runtime.ts';
import { PodPorts } from '../docker/port-forward.ts';
import type { CriClient } from './client.ts';
import { Ctr } from './ctr.ts';
import { compareStates, type EventSource, watchEvents } from './events.ts';
import { type CriImages, criImages, pulledImages } from './images.ts';
import type { Inventory } from './inventory.ts';
import { type PodSandboxStatus, SANDBOX_READY } from './messages.ts';
import { forwardPort, pipeSession, streamsOf } from './streams.ts';
import { type ProcessSpec, Tasks } from './tasks.ts';

export interface Dialect extends CriImages, Pick<Runtime, 'exec' | 'portForward' | 'subscribe' | 'close'> {
  /** Sends a signal to the container's first process. */
  readonly signal: (id: string, signal: number) => Promise<void>;
}

export interface DialectContext {
  readonly options: { readonly endpoint: string; readonly stateDir: string; readonly clock: Clock };
  readonly client: CriClient;
  readonly inventory: Inventory;
}

export function plainCri({ options: { clock, stateDir }, client, inventory }: DialectContext): Dialect {
  return {
    ...pulledImages(client, stateDir, clock),
    async exec(containerId, cmd, tty, io) {
      const { url } = await client.call<{ url: string }>('Exec', { containerId, cmd, ...streamsOf(io, tty) });
      return pipeSession(url, io, tty);
    },
    async portForward(podSandboxId, port) {
      const { url } = await client.call<{ url: string }>('PortForward', { podSandboxId, port: [port] });
      return forwardPort(url, port);
    },
    signal: (id, signal) =>
      inventory
        .pidOf(id)
        .then((pid) => void (pid > 0 && process.kill(pid, signal)))
        .catch(expecting('ESRCH')),
    subscribe: (...args) => compareStates({ clock, listStates: () => inventory.listStates() }, ...args),
    close: () => undefined,
  };
}

export function containerd({ options, client, inventory }: DialectContext, plain: Dialect): Dialect {
  const { clock, endpoint } = options;
  const socket = endpoint.replace(/^unix:\/\//, '');
  // The socket's folder is in memory, so commands and probes still run when the disk is full.
  const pipesDir = dirname(socket);
  const ctr = new Ctr(socket);
  const tasks = new Tasks(client.channel);
  const ports = new PodPorts(async (id) => {
    const { status, info } = await client.inspect<PodSandboxStatus, { pid?: number }>('sandbox', id);
    return { pid: status.state === SANDBOX_READY ? (info.pid ?? 0) : 0, isOnHost: !status.network?.ip };
  }, clock);
  const events: EventSource = {
    channel: client.channel,
    clock,
    pids: inventory.pids,
    podUidOf: (id, type) => inventory.podUidOf(id, type),
    isRunning: (id) => inventory.isRunning(id),
    listStates: () => inventory.listStates(),
  };
  return {
    ...criImages(client, ctr, clock),
    // Bypass CRI if there is no TTY. A CRI exec can hang containerd 1.6 if the command exits without reading
    // a large input.
    async exec(id, args, tty, io) {
      if (tty) return plain.exec(id, args, tty, io);
      type Info = { runtimeSpec?: { process?: ProcessSpec } };
      const own = (await client.inspect<unknown, Info>('container', id)).info.runtimeSpec?.process;
      if (own === undefined) return plain.exec(id, args, tty, io);
      // As on other clusters, the command keeps running if its client disconnects.
      const streams = { ...io, signal: new AbortController().signal };
      return tasks.exec(id, { ...own, args, terminal: false }, streams, pipesDir).catch((cause: unknown) => {
        throw new RuntimeError('refused', `failed to exec in container: ${errorMessage(cause)}`, { cause });
      });
    },
    portForward: (sandboxId, port) => ports.connect(sandboxId, port),
    signal: (id, signal) => tasks.kill(id, signal),
    subscribe: (onEvent, signal) => watchEvents(events, onEvent, signal),
    close: () => ports.close(),
  };
}
