import { once } from 'node:events';
import { request } from 'node:https';
import { type AddressInfo, createServer } from 'node:net';
import type { Duplex } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { errorMessage, listen } from '@kubelab/component-base';
import type { DriverLab } from '@kubelab/lab';
import { adminAccess } from '@kubelab/lab/api';
import { forwardedConnection, PORT_FORWARD_PROTOCOL, SpdyConnection } from '@kubelab/streams';

/** A pod port to connect to through the API server. */
export interface PodPort {
  readonly namespace: string;
  readonly pod: string;
  /** The pod's address in the Service's endpoints. */
  readonly address: string;
  readonly port: number;
}

const CONNECT_MS = 10_000;

export const FORWARDED = 'forwarded until you press Ctrl+C';

/**
 * Listens on loopback, and forwards each connection to one that `dial` opens. `onListening` gets the local
 * port.
 */
export async function forwardUntilInterrupted(
  localPort: number,
  dial: () => Promise<Duplex>,
  onListening: (port: number) => void,
): Promise<void> {
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    socket.on('error', () => socket.destroy());
    void (async () => {
      try {
        const remote = await dial();
        await Promise.all([pipeline(socket, remote), pipeline(remote, socket)]);
      } catch (error) {
        if (!socket.destroyed) process.stderr.write(`${errorMessage(error)}\n`);
        socket.destroy();
      }
    })();
  });
  await listen(server, { port: localPort, host: '127.0.0.1' });
  onListening((server.address() as AddressInfo).port);
  await Promise.race([once(process, 'SIGINT'), once(process, 'SIGTERM')]);
  server.close();
}

/**
 * Connects to a pod through the API server. Unlike `kubectl port-forward`, it uses the pod's address, as a
 * Service does.
 */
export async function dialPod(lab: DriverLab, { namespace, pod, address, port }: PodPort): Promise<Duplex> {
  const { url, identity } = await adminAccess(lab);
  const path = `/api/v1/namespaces/${encodeURIComponent(namespace)}/pods/${encodeURIComponent(pod)}/portforward`;
  return new Promise((resolve, reject) => {
    const asked = request(`${url}${path}?podIP=${encodeURIComponent(address)}`, {
      method: 'POST',
      ...identity,
      agent: false,
      timeout: CONNECT_MS,
      headers: {
        connection: 'Upgrade',
        upgrade: 'SPDY/3.1',
        'x-stream-protocol-version': PORT_FORWARD_PROTOCOL,
      },
    });
    asked.once('upgrade', (_, socket, head) => {
      socket.setTimeout(0);
      const connection = new SpdyConnection(socket, { role: 'client', head });
      const stream = forwardedConnection(connection, port, '0');
      stream.once('close', () => void connection.close());
      resolve(stream);
    });
    asked.once('response', (response) => {
      response.resume();
      reject(
        new Error(
          `port forwarding to ${namespace}/${pod} failed: the API server returned ${response.statusCode}`,
        ),
      );
    });
    asked.once('timeout', () => asked.destroy(new Error('the API server is not responding')));
    asked.once('error', reject);
    asked.end();
  });
}
