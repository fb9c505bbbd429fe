import { createSocket } from 'node:dgram';
import { readFile } from 'node:fs/promises';
import { connect } from 'node:net';
import type { Clock } from '@kubelab/component-base';
import { ifMissing } from '@kubelab/component-base/errors';
import type { Packet } from 'dns-packet';
import { AnswerCache, answerFor } from './core/answer-cache.ts';
import { type NamesConfig, NO_COREFILE, serversFor } from '@kubelab/api/corefile';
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

export interface UpstreamOptions {
  /** The host's DNS servers. */
  readonly servers: readonly string[];
  readonly clock: Pick<Clock, 'monotonic'>;
  /** Called for each cache lookup. */
  onCache?(outcome: 'hit' | 'miss'): void;
}

/** Resolves names outside the cluster with the Corefile's servers, or else the host's, and caches the answers. */
export class Upstream {
  readonly #options: UpstreamOptions;
  readonly #cache = new AnswerCache();
  /** Queries in flight, which are shared by all clients that ask the same question. */
  readonly #asked = new Map<string, Promise<Uint8Array | undefined>>();
  /** Servers that failed to answer are tried last, so that a dead server does not delay every query. */
  readonly #silent = new Set<string>();
  #config: NamesConfig = NO_COREFILE;

  constructor(options: UpstreamOptions) {
    this.#options = options;
  }

  /** Applies a new Corefile, starting with the next query. */
  follow(config: NamesConfig): void {
    this.#config = config;
  }

  /** Returns the addresses for a name from the Corefile's `hosts` entries, or undefined if the name is not listed. */
  hosts(name: string): readonly string[] | undefined {
    return this.#config.hosts.get(name.toLowerCase().replace(/\.$/, ''));
  }

  /** Returns the bytes of the answer, or undefined if no server answers. */
  async ask(query: Packet, message: Uint8Array, transport: 'udp' | 'tcp'): Promise<Uint8Array | undefined> {
    const { clock, servers } = this.#options;
    const { name = '', type = '' } = query.questions?.[0] ?? {};
    const chosen = serversFor(this.#config, name) ?? servers;
    const key = [name.toLowerCase(), type, transport, extensionOf(query), chosen.join()].join(' ');
    const { cacheSeconds } = this.#config;
    const kept = cacheSeconds === 0 ? undefined : this.#cache.get(key, message, clock.monotonic());
    this.#options.onCache?.(kept === undefined ? 'miss' : 'hit');
    if (kept !== undefined) return kept;
    const asked = this.#asked.get(key);
    if (asked !== undefined) {
      const answer = await asked;
      return answer === undefined ? undefined : answerFor(message, answer);
    }
    const asking = this.#forward(chosen, message, transport);
    this.#asked.set(key, asking);
    const answer = await asking.finally(() => this.#asked.delete(key));
    if (answer !== undefined) this.#cache.set(key, answer, clock.monotonic(), cacheSeconds);
    return answer;
  }

  /** Sends the unchanged message to each server in turn. */
  async #forward(
    servers: readonly string[],
    message: Uint8Array,
    transport: 'udp' | 'tcp',
  ): Promise<Uint8Array | undefined> {
    const order = servers.toSorted((a, b) => Number(this.#silent.has(a)) - Number(this.#silent.has(b)));
    for (const server of order) {
      const answer = await (transport === 'udp' ? askByUdp(server, message) : askByTcp(server, message));
      if (answer !== undefined) {
        this.#silent.delete(server);
        return answer;
      }
      this.#silent.add(server);
    }
    return undefined;
  }
}

/**
 * Returns the EDNS part of the cache key, because an answer depends on the client's buffer size and on whether it requests DNSSEC records.
 */
function extensionOf({ additionals = [] }: Packet): string {
  const edns = additionals.find(({ type }) => type === 'OPT');
  return edns === undefined || !('udpPayloadSize' in edns) ? '' : `${edns.udpPayloadSize}/${edns.flags}`;
}

/** Parses a server address such as `10.0.0.1`, `10.0.0.1:5353`, `fd00::1` or `[fd00::1]:5353`. */
function placeOf(server: string): { readonly host: string; readonly port: number } {
  const [, six, four, port] = /^(?:\[([^\]]+)\]|([^:]+)):(\d+)$/.exec(server) ?? [];
  return { host: six ?? four ?? server, port: port === undefined ? DNS_PORT : Number(port) };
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
    // A connected socket only receives answers from this server.
    socket.connect(port, host, () => socket.send(message));
    socket.once('message', finish);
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
