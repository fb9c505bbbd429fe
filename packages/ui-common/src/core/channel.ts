/**
 * The protocol of the dashboard's single WebSocket. Each watch, followed log and terminal is a stream, with a
 * number that the browser chooses. The browser sends JSON. The server responds with `<number> <kind> <text>`,
 * so that the API's JSON is not encoded twice.
 */
export type PageMessage =
  | { readonly id: number; readonly op: 'read'; readonly path: string; readonly accept?: string }
  | { readonly id: number; readonly op: 'exec'; readonly path: string }
  | { readonly id: number; readonly op: 'input'; readonly text: string }
  | { readonly id: number; readonly op: 'size'; readonly columns: number; readonly rows: number }
  | { readonly id: number; readonly op: 'end' };

/**
 * `open`: the stream has started. `data`: a chunk of text. `end`: the stream has ended, optionally with a
 * reason.
 */
export type StreamEvent = 'open' | 'data' | 'end';

/**
 * The name of the header that carries a session in requests and in the response to a sign-in, and of its
 * entry in `localStorage`. A cookie would also be sent to every other port of the same host.
 */
export const SESSION_NAME = 'x-kubelab-session';
/**
 * Browsers cannot set headers on a WebSocket, so they offer the session as a second subprotocol after this
 * one.
 */
export const CHANNEL_PROTOCOL = 'kubelab';

export const STREAMS_MAX = 100;
export const MESSAGE_BYTES_MAX = 1024 * 1024;

export function encodeEvent(id: number, kind: StreamEvent, text = ''): string {
  return `${id} ${kind} ${text}`;
}

export function decodeEvent(message: string): { id: number; kind: StreamEvent; text: string } {
  const first = message.indexOf(' ');
  const second = message.indexOf(' ', first + 1);
  return {
    id: Number(message.slice(0, first)),
    kind: message.slice(first + 1, second) as StreamEvent,
    text: message.slice(second + 1),
  };
}

/**
 * Parses a message from the browser. Returns undefined if it is invalid; the dashboard never sends invalid
 * messages.
 */
export function parsePageMessage(text: string): PageMessage | undefined {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    // Ignore text that is not JSON, because the dashboard never sends any.
    return undefined;
  }
  if (typeof value !== 'object' || value === null) return undefined;
  const { id, op, path, accept, text: input, columns, rows } = value as Record<string, unknown>;
  if (!Number.isSafeInteger(id)) return undefined;
  switch (op) {
    case 'read':
      if (accept !== undefined && typeof accept !== 'string') return undefined;
      return typeof path === 'string' && path.startsWith('/') ? (value as PageMessage) : undefined;
    case 'exec':
      return typeof path === 'string' && path.startsWith('/') ? (value as PageMessage) : undefined;
    case 'input':
      return typeof input === 'string' ? (value as PageMessage) : undefined;
    case 'size':
      return Number.isInteger(columns) && Number.isInteger(rows) ? (value as PageMessage) : undefined;
    case 'end':
      return value as PageMessage;
    default:
      return undefined;
  }
}
