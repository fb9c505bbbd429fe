import { createSocket } from 'node:dgram';
import { readFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { ifMissing } from '@kubelab/component-base/errors';
import { HEADER_BYTES } from './core/records.ts';
import { FrameReader, frame } from './frames.ts';

const TIMEOUT_MS = 2000;
/**
 * A query is sent again if it may have been lost. Clients wait 5 s by default, and should get SERVFAIL before
 * that.
 */
const RETRY_WITHIN_MS = 4500;
const DNS_PORT = 53;

type Result = Buffer | 'timeout' | 'failed';

/**
 * The address of Docker's embedded DNS server. It is reachable in every container, including a node that runs
 * as a container.
 */
const DOCKER_RESOLVER = '127.0.0.11';
/** The file in which systemd-resolved lists its own upstream servers. */
const RESOLVED_CONF = '/run/systemd/resolve/resolv.conf';

/**
 * Returns the DNS servers for external names. Skips loopback addresses in resolv.conf (except Docker's
 * resolver), because they refer to the host's network namespace, which the node cannot reach. Falls back to
 * systemd-resolved's upstream servers.
 */
export async function upstreamServers(paths = ['/etc/resolv.conf', RESOLVED_CONF]): Promise<string[]> {
  for (const path of paths) {
    const servers = serversOf((await readFile(path, 'utf8').catch(ifMissing)) ?? '');
    if (servers.length > 0) return servers;
  }
  return [];
}

/** Returns the reachable servers in the text of a resolv.conf file. */
export function serversOf(text: string): string[] {
  return [...text.matchAll(/^\s*nameserver\s+(\S+)/gm)].flatMap(([, server = '']) =>
    (server.startsWith('127.') && server !== DOCKER_RESOLVER) || server === '::1' ? [] : [server],
  );
}

/** Sends messages to a list of DNS servers. */
export class Upstream {
  readonly #servers: readonly string[];
  /** Servers that failed to answer are tried last, so that a dead server does not delay every query. */
  readonly #silent = new Set<string>();
  /**
   * No server answered the last query. Retries would then only delay each SERVFAIL on a machine that is
   * offline.
   */
  #isDown = false;

  constructor(servers: readonly string[]) {
    const wrong = servers.find((server) => !(placeOf(server).port > 0 && placeOf(server).port < 65_536));
    if (wrong !== undefined) throw new Error(`invalid port in "${wrong}"`);
    this.#servers = servers;
  }

  /** Tries each server in turn, and again those that time out. Returns undefined if none answers. */
  async ask(
    query: Uint8Array,
    transport: 'udp' | 'tcp',
  ): Promise<{ readonly server: string; readonly message: Buffer } | undefined> {
    const order = this.#servers.toSorted((a, b) => Number(this.#silent.has(a)) - Number(this.#silent.has(b)));
    let leftMs = this.#isDown ? 0 : RETRY_WITHIN_MS;
    for (const [attempt, server] of order.entries()) {
      const timeoutMs = attempt < this.#servers.length ? TIMEOUT_MS : Math.min(TIMEOUT_MS, leftMs);
      if (timeoutMs <= 0) break;
      const result = await (transport === 'udp' ? askByUdp : askByTcp)(server, query, timeoutMs);
      if (typeof result !== 'string') {
        this.#silent.delete(server);
        this.#isDown = false;
        return { server, message: result };
      }

      this.#silent.add(server);
      if (result === 'timeout') {
        leftMs -= timeoutMs;
        order.push(server);
      }
    }
    if (transport === 'udp') this.#isDown = true;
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

function isAnswerTo(query: Uint8Array, answer: Uint8Array): boolean {
  return answer.length >= HEADER_BYTES && answer[0] === query[0] && answer[1] === query[1];
}

function askByUdp(server: string, message: Uint8Array, timeoutMs: number): Promise<Result> {
  return new Promise((resolve) => {
    const { host, port } = placeOf(server);
    const socket = createSocket(host.includes(':') ? 'udp6' : 'udp4');
    const timer = setTimeout(() => finish('timeout'), timeoutMs);
    const finish = (answer: Result) => {
      clearTimeout(timer);
      socket.close();
      resolve(answer);
    };
    socket.once('error', () => finish('failed'));
    // A connected socket only receives answers from this server. They must also have the query's ID.
    socket.once('connect', () => socket.send(message)).connect(port, host);
    socket.on('message', (answer) => isAnswerTo(message, answer) && finish(answer));
  });
}

function askByTcp(server: string, message: Uint8Array, timeoutMs: number): Promise<Result> {
  return new Promise((resolve) => {
    const reader = new FrameReader();
    const socket = connect({ ...placeOf(server), timeout: timeoutMs }, () => socket.write(frame(message)));
    const finish = (answer: Result) => {
      socket.destroy();
      resolve(answer);
    };
    socket.on('data', (data: Buffer) => {
      const [answer] = reader.push(data);
      if (answer !== undefined) finish(isAnswerTo(message, answer) ? Buffer.from(answer) : 'failed');
    });
    socket
      .once('error', () => finish('failed'))
      .once('timeout', () => finish('timeout'))
      .once('close', () => resolve('failed'));
  });
}
