import { once } from 'node:events';
import { connect } from 'node:net';
import type { Duplex } from 'node:stream';
import { errorMessage } from '@kubelab/component-base';
import type { Runtime } from '../core/runtime.ts';
import type { PodObject } from '../core/types.ts';

const CONNECT_TIMEOUT_MS = 10_000;

/**
 * Connects to a port on the pod's `localhost`, for `kubectl port-forward`. Errors contain the message that
 * kubectl prints.
 */
export async function dialPod(runtime: Runtime, pod: PodObject, port: number): Promise<Duplex> {
  const { name, uid } = pod.metadata;
  try {
    const { sandboxes } = await runtime.listPods(uid);
    const sandbox = sandboxes.find(({ isReady }) => isReady);
    if (sandbox === undefined) throw new Error('the pod has no running sandbox');
    return await runtime.portForward(sandbox.id, port);
  } catch (error) {
    const where = `error forwarding port ${port} to pod ${name}, uid ${uid}`;
    throw new Error(`${where}: ${errorMessage(error)}`, { cause: error });
  }
}

/**
 * Connects to a pod's IP address, on behalf of an API server that has no route to it. `wanted` chooses among
 * `podIps`, the addresses that this kubelet knows for the pod. No other address is ever dialled.
 */
export async function dialPodIp(podIps: readonly string[], wanted: string, port: number): Promise<Duplex> {
  const host = podIps.includes(wanted) ? wanted : podIps[0];
  if (host === undefined) throw new Error('the pod has no IP address');
  const socket = connect({ host, port, allowHalfOpen: true, noDelay: true, timeout: CONNECT_TIMEOUT_MS });
  socket.once('timeout', () => socket.destroy(new Error(`connect to ${host}:${port} timed out`)));
  await once(socket, 'connect');
  return socket.setTimeout(0);
}
