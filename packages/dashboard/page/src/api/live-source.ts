import { Semaphore } from '@kubelab/component-base/semaphore';
import { CHANNEL_PROTOCOL, decodeEvent, type PageMessage, SESSION_NAME } from '@kubelab/ui-common/channel';
import type { Answer, Ask, Source, Stream, StreamHandlers } from './source.ts';

const CONNECTION_LOST = 'The connection to the dashboard was lost.';
const RETRY_MS = [250, 500, 1000, 2000];
const ATTEMPTS_MAX = 3;

/** Read for each request, because another tab may have signed in or switched the user. */
const session = () => localStorage.getItem(SESSION_NAME) ?? 'none';

/**
 * The UI's only WebSocket. It connects when the first stream needs it, and reconnects when the connection was
 * lost.
 */
class Channel {
  #socket: WebSocket | undefined;
  readonly #streams = new Map<number, StreamHandlers>();
  readonly #waiting: PageMessage[] = [];
  #next = 1;
  #failures = 0;
  #pause: ReturnType<typeof setTimeout> | undefined;

  open(op: 'read' | 'exec', path: string, handlers: StreamHandlers, accept?: string): Stream {
    const id = this.#next++;
    this.#streams.set(id, handlers);
    this.#send(op === 'read' && accept !== undefined ? { id, op, path, accept } : { id, op, path });
    return {
      input: (text) => this.#send({ id, op: 'input', text }),
      size: (columns, rows) => this.#send({ id, op: 'size', columns, rows }),
      end: () => {
        if (this.#streams.delete(id)) this.#send({ id, op: 'end' });
      },
    };
  }

  #send(message: PageMessage): void {
    if (this.#socket?.readyState === WebSocket.OPEN) {
      this.#socket.send(JSON.stringify(message));
      return;
    }
    this.#waiting.push(message);
    this.#connect();
  }

  #connect(): void {
    if (this.#socket !== undefined || this.#pause !== undefined) return;
    const socket = new WebSocket(`${location.origin.replace(/^http/, 'ws')}/channel`, [
      CHANNEL_PROTOCOL,
      session(),
    ]);
    this.#socket = socket;
    socket.addEventListener('open', () => {
      this.#failures = 0;
      for (const message of this.#waiting.splice(0)) socket.send(JSON.stringify(message));
    });
    socket.addEventListener('message', ({ data }) => {
      const { id, kind, text } = decodeEvent(String(data));
      const handlers = this.#streams.get(id);
      if (kind === 'data') handlers?.onData(text);
      else if (kind === 'end') {
        this.#streams.delete(id);
        handlers?.onEnd(text);
      }
    });
    socket.addEventListener('close', () => {
      this.#socket = undefined;
      const pauseMs = RETRY_MS[Math.min(this.#failures++, RETRY_MS.length - 1)] ?? 2000;
      this.#pause = setTimeout(() => {
        this.#pause = undefined;
        if (this.#waiting.length > 0) this.#connect();
      }, pauseMs);
      // Streams that are still in use are opened again after a reconnect.
      this.#waiting.length = 0;
      const lost = [...this.#streams.values()];
      this.#streams.clear();
      for (const handlers of lost) handlers.onEnd(CONNECTION_LOST);
    });
  }
}

const channel = new Channel();

/**
 * A browser opens six connections to a server, and reads of the API hang while etcd has no quorum. One
 * connection stays free, so that the user can see the outage and end it.
 */
const apiReads = new Semaphore(5);

async function askOnce(path: string, { method = 'GET', body, type, accept, signal }: Ask): Promise<Answer> {
  const response = await fetch(path, {
    method,
    headers: {
      [SESSION_NAME]: session(),
      accept: accept ?? 'application/json',
      ...(body === undefined ? {} : { 'content-type': type ?? 'application/json' }),
    },
    ...(body === undefined ? {} : { body: typeof body === 'string' ? body : JSON.stringify(body) }),
    ...(signal === undefined ? {} : { signal }),
  });

  const renewed = response.headers.get(SESSION_NAME);
  if (renewed !== null) localStorage.setItem(SESSION_NAME, renewed);

  // The API server writes errors in the format that was requested, but callers expect JSON.
  const text = await response.text();
  const isYamlError = !response.ok && response.headers.get('content-type')?.includes('yaml') === true;
  return {
    code: response.status,
    text: isYamlError ? JSON.stringify((await import('yaml')).parse(text)) : text,
  };
}

/** A running lab, reached through the dashboard's server. */
export const liveSource: Source = {
  isReadOnly: false,
  // Sends a request. Reads and idempotent writes are retried, because Chromium cancels requests when the
  // machine's IP addresses change, which can happen when a node starts.
  async ask(path, ask) {
    const isRead = (ask.method ?? 'GET') === 'GET';
    for (let attempt = 1; ; attempt++) {
      try {
        return await (isRead && path.startsWith('/k8s/')
          ? apiReads.run(() => askOnce(path, ask))
          : askOnce(path, ask));
      } catch (error) {
        const canRetry = isRead || ask.isIdempotent === true;
        if (!canRetry || ask.signal?.aborted === true || attempt === ATTEMPTS_MAX) throw error;
        await new Promise((resolve) => setTimeout(resolve, RETRY_MS[0]));
      }
    }
  },
  open: (...words) => channel.open(...words),
};
