import { createSocket } from 'node:dgram';
import { readFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { ifMissing } from '@kubelab/component-base/errors';
import { FrameReader, frame } from './frames.ts';

const TIMEOUT_MS = 2000;
const DNS_PORT = 53;

/** The address of Docker's embedded DNS server. It is reachable in every container, including a node that runs as a container. */
const DOCKER_RESOLVER = '127.0.0.11';
/** The file in which systemd-resolved lists its own upstream servers. */
const RESOLVED_CONF = '/run/systemd/resolve/resolv.conf';

/**
 * Returns the DNS servers for external names. Skips loopback addresses in resolv.conf (except Docker's resolver), because they refer to the
 * host's network namespace, which the node cannot reach. Falls back to systemd-resolved's upstream servers.
 */
export async function upstreamServers(paths = ['/etc/resolv.conf', RESOLVED_CONF]): Promise<string[]> {
  for (const path of paths) {
    const text = (await readFile(path, 'utf8').catch(ifMissing)) ?? '';
    const servers = [...text.matchAll(/^\s*nameserver\s+(\S+)/gm)].flatMap(([, server = '']) =>
      (server.startsWith('127.') && server !== DOCKER_RESOLVER) || server === '::1' ? [] : [server],
    );
    if (servers.length > 0) return servers;
  }
  return [];
}

/** Sends messages to a list of DNS servers. */
export class Upstream {
  readonly #servers: readonly string[];
  /** Servers that failed to answer are tried last, so that a dead server does not delay every query. */
  readonly #silent = new Set<string>();

  constructor(servers: readonly string[]) {
    const wrong = servers.find((server) => !(placeOf(server).port > 0 && placeOf(server).port < 65_536));
    if (wrong !== undefined) throw new Error(`invalid port in "${wrong}"`);
    this.#servers = servers;
  }

  /** Tries each server in turn. Returns undefined if none answers. */
  async ask(
    query: Uint8Array,
    transport: 'udp' | 'tcp',
  ): Promise<{ readonly server: string; readonly message: Uint8Array } | undefined> {
    const order = this.#servers.toSorted((a, b) => Number(this.#silent.has(a)) - Number(this.#silent.has(b)));
    for (const server of order) {
      const message = await (transport === 'udp' ? askByUdp(server, query) : askByTcp(server, query));
      if (message !== undefined) {
        this.#silent.delete(server);
        return { server, message };
      }
      this.#silent.add(server);
    }
    return undefined;
  }
}

/** Parses a server address such as `10.0.0.1`, `10.0.0.1:5353`, `fd00::1` or `[fd00::1]:5353`. */
function placeOf(server: string): { readonly host: string; readonly port: number } {
  const [, six, four, port] = /^(?:\[([^\]]+)\]|([^:]+)):(\d+)$/.exec(server) ?? [];
  return { host: six ?? four ?? server, port: port === undefined ? DNS_PORT : Number(port) };
}

export function serverWithPort(server: string): string {
  const { host, port } = placeOf(server);
  return `${host.includes(':') ? `[${host}]` : host}:${port}`;
}

function askByUdp(server: string, message: Uint8Array): Promise<Uint8Array | undefined> {
  return new Promise((resolve) => {
    const { host, port } = placeOf(server);
    const socket = createSocket(host.includes(':') ? 'udp6' : 'udp4');
    const timer = setTimeout(() => finish(undefined), TIMEOUT_MS);
    const finish = (answer: Uint8Array | undefined) => {
      clearTimeout(timer);
      socket.close();
      resolve(answer);
    };
    socket.once('error', () => finish(undefined));
    // A connected socket only receives answers from this server. They must also have the query's ID.
    socket.once('connect', () => socket.send(message)).connect(port, host);
    socket.on('message', (answer) => answer[0] === message[0] && answer[1] === message[1] && finish(answer));
  });
}

function askByTcp(server: string, message: Uint8Array): Promise<Uint8Array | undefined> {
  return new Promise((resolve) => {
    const reader = new FrameReader();
    const socket = connect({ ...placeOf(server), timeout: TIMEOUT_MS }, () => socket.write(frame(message)));
    const finish = (answer: Uint8Array | undefined) => {
      socket.destroy();
      resolve(answer);
    };
    socket.on('data', (data) => {
      const [answer] = reader.push(data);
      if (answer !== undefined) finish(answer);
    });
    socket
      .once('error', () => finish(undefined))
      .once('timeout', () => finish(undefined))
      .once('close', () => resolve(undefined));
  });
}
