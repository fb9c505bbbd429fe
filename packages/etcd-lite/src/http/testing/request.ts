import type { HttpRequest, HttpResponse } from '../message.ts';

export interface Asked {
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  /** The chunks of the body. */
  readonly body?: readonly string[];
  readonly signal?: AbortSignal;
  readonly isSecure?: boolean;
}

/** Creates a fake request that needs no connection. */
export function request(url: string, asked: Asked = {}): HttpRequest {
  const { pathname, searchParams } = new URL(url, 'http://localhost');
  return {
    method: asked.method ?? 'GET',
    path: pathname,
    query: searchParams,
    headers: asked.headers ?? {},
    body: pieces(asked.body ?? []),
    isSecure: asked.isSecure ?? false,
    peer: '127.0.0.1:1',
    signal: asked.signal ?? new AbortController().signal,
  };
}

// Yields the chunks of a body.
// oxlint-disable-next-line require-await -- must be an async generator, but has nothing to await
async function* pieces(texts: readonly string[]): AsyncGenerator<Uint8Array> {
  for (const text of texts) yield Buffer.from(text);
}

/** Reads the whole response body as a string. */
export async function textOf({ body }: HttpResponse): Promise<string> {
  if (typeof body === 'string') return body;
  let text = '';
  for await (const piece of body) text += piece;
  return text;
}
