import { setTimeout as delay } from 'node:timers/promises';
import type { PageMessage } from '@kubelab/ui-common/channel';
import type { WebSocket } from 'ws';

export const NO_TUTOR = 'No lesson is running in this lab.';

export interface TutorHandlers {
  onData(text: string): void;
  onEnd(why: string): void;
  /** Reports whether the browser has fallen behind and must catch up before more data is sent. */
  isBehind(): boolean;
}

const CATCH_UP_MS = 50;

/**
 * Relays lesson streams between browsers and the tutor. `kubelab learn` runs the tutor on the user's machine,
 * and the tutor connects to the dashboard.
 */
export class TutorLink {
  #socket: WebSocket | undefined;
  readonly #streams = new Map<number, TutorHandlers>();
  #nextId = 1;

  accept(socket: WebSocket): void {
    this.#socket?.terminate();
    this.#endAll();
    this.#socket = socket;
    socket.on('error', () => socket.terminate());
    socket.on('close', () => this.#socket === socket && this.#endAll());
    socket.on(
      'message',
      (data: Buffer) =>
        void this.#receive(socket, data).catch(() => {
          // The message was malformed. Closing the connection ends its streams, which the browsers report.
          socket.terminate();
        }),
    );
  }

  open(path: string, handlers: TutorHandlers) {
    const id = this.#nextId++;
    const socket = this.#socket;
    const send = (message: PageMessage) => this.#streams.has(id) && socket?.send(JSON.stringify(message));
    if (socket !== undefined && socket.readyState === socket.OPEN) this.#streams.set(id, handlers);
    else queueMicrotask(() => handlers.onEnd(NO_TUTOR));
    send({ id, op: 'exec', path });
    return {
      input: (text: string) => void send({ id, op: 'input', text }),
      size: (columns: number, rows: number) => void send({ id, op: 'size', columns, rows }),
      end: () => {
        send({ id, op: 'end' });
        this.#streams.delete(id);
      },
    };
  }

  async #receive(socket: WebSocket, data: Buffer): Promise<void> {
    const { id, kind, text } = JSON.parse(data.toString('utf8')) as {
      id: number;
      kind: string;
      text: string;
    };
    const handlers = this.#streams.get(id);
    if (kind === 'end') {
      this.#streams.delete(id);
      handlers?.onEnd(text);
      return;
    }
    handlers?.onData(text);
    if (socket.isPaused || handlers?.isBehind() !== true) return;
    socket.pause();
    while (this.#streams.has(id) && handlers.isBehind()) await delay(CATCH_UP_MS);
    socket.resume();
  }

  #endAll(): void {
    const lost = [...this.#streams.values()];
    this.#streams.clear();
    for (const handlers of lost) handlers.onEnd(NO_TUTOR);
  }
}
