import { addAbortListener, once } from 'node:events';
import type { ClientRequest, IncomingMessage } from 'node:http';
import { Agent, request as httpsRequest, type RequestOptions } from 'node:https';
import type { Duplex } from 'node:stream';
import { connect as connectTls, createSecureContext, type SecureContext } from 'node:tls';
import { isDeepStrictEqual } from 'node:util';
import { apiErrorFrom, errors } from '@kubelab/api';
import { attempt, errorMessage } from '@kubelab/component-base';
import { hostPort } from '@kubelab/component-base/ip';
import { verifyingName } from '@kubelab/component-base/server-name';
import { readIfGiven } from '../flag-files.ts';
import type { ApiServerFlags } from '../flags.ts';
import { goText } from '../outbound/webhook-client.ts';
import type { KubeletAddress } from './locate.ts';

const CONNECT_TIMEOUT_MS = 10_000;
/** Time limit for the kubelet's response. Attaching may have to wait for the container runtime. */
const UPGRADE_TIMEOUT_MS = 30_000;
/** An idle connection is closed soon, because a node that is killed does not close it. */
const IDLE_MS = 5000;
const ERROR_TEXT_BYTES_MAX = 64 * 1024;

/** The kubelet's response, if it has rejected the upgrade. */
export interface Refusal {
  readonly refused: { readonly code: number; readonly contentType: string; readonly text: string };
}

export interface Upgraded {
  readonly response: IncomingMessage;
  readonly socket: Duplex;
  /** Bytes that arrived together with the response. */
  readonly head: Buffer;
}

/**
 * A client for the kubelets. A kubelet's certificate is verified against the node's *name*, not against its
 * address.
 */
export class KubeletClient {
  /**
   * The address of the service that provides logs for the lab's own processes (members). These processes
   * appear as pods without a node.
   */
  readonly members: KubeletAddress | undefined;
  readonly #flags: ApiServerFlags;
  #tls: ReturnType<typeof readClientTls>;
  /** Kept until the files change, because parsing the keys is slow. */
  #context: SecureContext | undefined;
  /** Holds the connections that were opened with that context. */
  #agent = newAgent();

  constructor(flags: ApiServerFlags) {
    this.#flags = flags;
    this.#tls = readClientTls(flags);
    this.members = membersEndpoint(flags['member-logs-endpoint']);
  }

  /**
   * Sends a GET request, and resolves when the headers of a 2xx response arrive. For any other status, throws
   * an ApiError with the kubelet's message.
   */
  async get(kubelet: KubeletAddress, path: string, signal: AbortSignal): Promise<IncomingMessage> {
    const url = `https://${hostPort(kubelet.host, kubelet.port)}${path}`;
    const response = await this.send(kubelet, { path, signal }, CONNECT_TIMEOUT_MS).catch((error: Error) => {
      throw errors.internalError(
        `Get "${url}": ${goText(error, URL.parse(url) ?? new URL('https://kubelet'))}`,
      );
    });
    const code = response.statusCode ?? 500;
    if (code >= 200 && code < 300) return response;
    throw apiErrorFrom({ code, message: await textOf(response) });
  }

  /**
   * Sends a GET request without a body, on an idle connection if there is one. Once connected, it waits
   * `answerMs` for the headers, or without a limit if that is 0.
   */
  send(kubelet: KubeletAddress, how: RequestOptions, answerMs = 0): Promise<IncomingMessage> {
    return new Promise((resolve, reject) => {
      const request = httpsRequest({
        ...how,
        ...this.#options(kubelet),
        signal: undefined,
        agent: this.#agent,
        timeout: CONNECT_TIMEOUT_MS,
      });
      // As an option, the signal would also reach the socket, and close it during a later request.
      if (how.signal !== undefined) {
        const listener = addAbortListener(how.signal, () => request.destroy(new Error('canceled')));
        request.once('close', () => listener[Symbol.dispose]());
      }
      let isAnswered = false;
      request.once('socket', (socket) => {
        if (request.reusedSocket) request.setTimeout(answerMs);
        else socket.once('secureConnect', () => request.setTimeout(answerMs));
      });
      request.once('timeout', () => request.destroy(new Error('timed out')));
      request.once('response', (answer) => {
        isAnswered = true;
        // A followed log may have no output for a long time.
        request.setTimeout(0);
        resolve(answer);
      });
      request.on('error', (error: NodeJS.ErrnoException) => {
        // The kubelet may have closed the idle connection, or restarted.
        const isStale =
          !isAnswered && request.reusedSocket && ['ECONNRESET', 'EPIPE'].includes(error.code ?? '');
        if (isStale) resolve(this.send(kubelet, how, answerMs));
        else reject(error);
      });
      request.end();
    });
  }

  close(): void {
    this.#agent.destroy();
  }

  /**
   * Sends an upgrade request to a kubelet. If the kubelet rejects it, the caller must not forward any more
   * client data. The kubelet would treat that data as a request from the API server itself
   * (CVE-2018-1002105). Throws an ApiError if the kubelet cannot be reached.
   */
  upgrade(
    kubelet: KubeletAddress,
    what: {
      readonly method: string;
      readonly path: string;
      readonly headers: Record<string, string | string[]>;
    },
    signal: AbortSignal,
  ): Promise<Upgraded | Refusal> {
    const options = { ...this.#options(kubelet), ...what, agent: false, signal };
    const request = httpsRequest({ ...options, timeout: UPGRADE_TIMEOUT_MS });
    request.once('timeout', () => request.destroy(new Error('timed out')));
    request.once('upgrade', (_response, socket) => socket.setTimeout(0).setNoDelay(true));
    const dialing = `error dialing backend: dial tcp ${kubelet.host}:${kubelet.port}`;
    return askForUpgrade(request, (error) => errors.internalError(`${dialing}: ${errorMessage(error)}`));
  }

  /** Opens a connection to a kubelet for any kind of request. */
  async connect(kubelet: KubeletAddress, signal: AbortSignal): Promise<Duplex> {
    const socket = connectTls({ ...this.#options(kubelet), timeout: CONNECT_TIMEOUT_MS });
    socket.once('timeout', () => socket.destroy(new Error('connect timed out')));
    signal.addEventListener('abort', () => socket.destroy(), { once: true });
    await once(socket, 'secureConnect');
    socket.setTimeout(0);
    return socket;
  }

  #options({ host, port, nodeName, isUnverified }: KubeletAddress) {
    // Read the files for each connection, because they may have been renewed.
    const tls = attempt(() => readClientTls(this.#flags)) ?? this.#tls;
    if (!isDeepStrictEqual(tls, this.#tls)) [this.#context, this.#agent] = [undefined, newAgent()];
    this.#tls = tls;
    this.#context ??= createSecureContext({ ...tls, minVersion: 'TLSv1.2' });
    const rejectUnauthorized = this.#tls.ca !== undefined && isUnverified !== true;
    return { host, port, ...verifyingName(nodeName), rejectUnauthorized, secureContext: this.#context };
  }
}

function newAgent(): Agent {
  return new Agent({ keepAlive: true, timeout: IDLE_MS });
}

function readClientTls(flags: ApiServerFlags) {
  return {
    ca: readIfGiven(flags['kubelet-certificate-authority']),
    cert: readIfGiven(flags['kubelet-client-certificate']),
    key: readIfGiven(flags['kubelet-client-key']),
  };
}

/**
 * Sends an HTTP upgrade request. If the connection fails, `unreachable` converts the error before it is
 * thrown.
 */
export function askForUpgrade(
  request: ClientRequest,
  unreachable = (error: Error) => error,
): Promise<Upgraded | Refusal> {
  return new Promise((resolve, reject) => {
    request.once('upgrade', (response, socket, head) => resolve({ response, socket, head }));
    request.once('response', (response) => {
      textOf(response).then((text) => {
        const contentType = response.headers['content-type'] ?? 'text/plain';
        resolve({ refused: { code: Math.max(400, response.statusCode ?? 502), contentType, text } });
      }, reject);
    });
    request.once('error', (error) => reject(unreachable(error)));
    request.end();
  });
}

/** Reads the body of an error response as text, up to ERROR_TEXT_BYTES_MAX bytes. */
export async function textOf(response: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = [];
  let length = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    length += chunk.length;
    if (length > ERROR_TEXT_BYTES_MAX) break;
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString().trim();
}

/**
 * Converts `url` to a KubeletAddress. The server at that URL is either the lab's control service or the
 * process that has access to the container engine's socket. `nodeName` is the name that its certificate is
 * issued to.
 */
function membersEndpoint(url: string | undefined): KubeletAddress | undefined {
  if (url === undefined) return undefined;
  const { hostname, port } = new URL(url);
  const nodeName = hostname === '127.0.0.1' ? 'control' : hostname;
  return { host: hostname, port: Number(port), nodeName };
}
