/**
 * Sends a trace to a receiver, following the OTLP/HTTP specification. Error messages never contain
 * credentials.
 */
import { unescape as percentDecoded } from 'node:querystring';
import { setTimeout as delay } from 'node:timers/promises';
import { attempt, errorMessage } from '@kubelab/component-base';
import { oneLine, type Trace } from '@kubelab/inspect/trace';
import { otlpOf, traceIdOf } from '../core/otlp.ts';

/** The total timeout for all attempts. */
const SEND_MS = 15_000;
const ATTEMPTS_MAX = 4;
const BACKOFF_MS = 500;
const RETRYABLE = new Set([429, 502, 503, 504]);
const ANSWER_BYTES_MAX = 65_536;
const QUOTED_CHARACTERS_MAX = 300;
/** The environment variables for request headers. The first one that is set is used. */
const HEADER_VARIABLES = ['OTEL_EXPORTER_OTLP_TRACES_HEADERS', 'OTEL_EXPORTER_OTLP_HEADERS'];

type Answer = Pick<Response, 'status' | 'headers'> & { readonly text: string };

/** Sends the trace and returns a message for the user. Throws unless the receiver accepts every span. */
export async function sendTrace(url: URL, trace: Trace, lab: string, env = process.env): Promise<string> {
  const request = { headers: headersOf(url, env), body: JSON.stringify(otlpOf(trace, lab)) };
  const untilMs = performance.now() + SEND_MS;
  const signal = AbortSignal.timeout(SEND_MS);
  for (let attempt = 1; ; attempt++) {
    const answer = await post(url, { ...request, signal });
    const waitMs = retryAfterMs(answer.headers) ?? BACKOFF_MS * 2 ** (attempt - 1);
    if (!RETRYABLE.has(answer.status) || attempt === ATTEMPTS_MAX || performance.now() + waitMs > untilMs) {
      const warning = requireAccepted(url, answer);
      return `Sent ${trace.spans.length} spans to ${url.origin} as trace ${traceIdOf(trace)}.\n${warning}`;
    }
    await delay(waitMs);
  }
}

function headersOf({ username, password }: URL, env: NodeJS.ProcessEnv): Headers {
  const headers = new Headers();
  const variable = HEADER_VARIABLES.find((name) => env[name]) ?? '';
  const entries = (env[variable] ?? '').split(',').filter((entry) => entry.trim() !== '');
  for (const [index, entry] of entries.entries()) {
    const [, name = '', value = ''] = /^([^=]*)=(.*)$/s.exec(entry) ?? [];
    try {
      headers.set(name.trim(), Buffer.from(percentDecoded(value.trim())).toString('latin1'));
    } catch {
      // Throw a new error, because the original one quotes the header value, which may be a credential.
      throw new Error(`entry ${index + 1} of ${variable} is not a valid header; use name=value,name=value`);
    }
  }
  if (username !== '' || password !== '') {
    const login = Buffer.from(percentDecoded(`${username}:${password}`));
    headers.set('authorization', `Basic ${login.toString('base64')}`);
  }
  headers.set('content-type', 'application/json');
  return headers;
}

async function post({ origin, pathname, search }: URL, request: RequestInit): Promise<Answer> {
  try {
    const { status, headers, body } = await fetch(origin + pathname + search, {
      ...request,
      method: 'POST',
      redirect: 'manual',
    });
    let bytes = Buffer.alloc(0);
    for await (const chunk of body ?? []) {
      bytes = Buffer.concat([bytes, chunk]);
      if (bytes.length > ANSWER_BYTES_MAX) break;
    }
    return { status, headers, text: bytes.toString().trim() };
  } catch (error) {
    const why = errorMessage(error instanceof Error ? (error.cause ?? error) : error);
    throw new Error(`cannot send to ${origin}: ${why}. The usual port for OTLP over HTTP is 4318`, {
      cause: error,
    });
  }
}

/** Returns the delay from the `Retry-After` header, which is a number of seconds or a date. */
function retryAfterMs(headers: Headers): number | undefined {
  const text = headers.get('retry-after') ?? '';
  const ms = /^\d+$/.test(text) ? Number(text) * 1000 : Date.parse(text) - Date.now();
  return Number.isNaN(ms) ? undefined : Math.max(0, ms);
}

/** Throws unless the receiver accepted every span. Returns the receiver's warning, if it sent one. */
function requireAccepted({ origin }: URL, { status, text }: Answer): string {
  const quote = (words: string) => oneLine(words.slice(0, QUOTED_CHARACTERS_MAX));
  if (status >= 300 && status < 400)
    throw new Error(
      `${origin} responded with a redirect (${status}), which is not followed. Check the URL and the credentials`,
    );
  if (status === 401 || status === 403)
    throw new Error(
      `${origin} rejected the request with ${status}. Set credentials in OTEL_EXPORTER_OTLP_HEADERS, or as user:password@ in the URL`,
    );
  if (status >= 400) throw new Error(`${origin} rejected the spans with ${status}: ${quote(text)}`);
  const response = exportResponseOf(text);
  if (response === undefined)
    throw new Error(`${origin} is not an OTLP receiver: it responded with ${status} and "${quote(text)}"`);
  const { rejectedSpans = 0, errorMessage: message } = response.partialSuccess ?? {};
  const why = typeof message === 'string' ? quote(message) : '';
  if (Number(rejectedSpans) > 0)
    throw new Error(`${origin} rejected ${Number(rejectedSpans)} of the spans: ${why || 'no reason given'}`);
  return why === '' ? '' : `Warning from the receiver: ${why}\n`;
}

interface ExportResponse {
  readonly partialSuccess?: { readonly rejectedSpans?: unknown; readonly errorMessage?: unknown } | null;
}

function exportResponseOf(text: string): ExportResponse | undefined {
  if (text === '') return {};
  return text.startsWith('{') ? attempt(() => JSON.parse(text) as ExportResponse) : undefined;
}
