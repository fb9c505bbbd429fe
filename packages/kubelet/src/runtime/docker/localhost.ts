import { once } from 'node:events';
import { connect, type Socket } from 'node:net';

const CONNECT_TIMEOUT_MS = 10_000;

/**
 * Tries IPv4 and then IPv6, as containerd does, whatever /etc/hosts says. Nothing is read from the socket.
 */
export async function connectToLocalhost(port: number): Promise<Socket> {
  const dial = async (host: string) => {
    const socket = connect({ host, port, allowHalfOpen: true, noDelay: true }).pause();
    socket.setTimeout(CONNECT_TIMEOUT_MS, () => socket.destroy(new Error('connect timed out')));
    await once(socket, 'connect');
    return socket.setTimeout(0);
  };
  return dial('127.0.0.1').catch((first: Error) =>
    dial('::1').catch((cause: Error) => {
      throw new Error(
        `${first.message}; ${cause.message}`.replaceAll('connect ECONNREFUSED', 'connection refused by'),
        { cause },
      );
    }),
  );
}
