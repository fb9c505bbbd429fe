/**
 * Parses the response to an HTTP probe or hook. Node's own parser rejects responses that upstream accepts,
 * such as those of a shell script behind `nc`. The error messages are those of Go's client.
 * All strings here are Latin-1, with one character per byte.
 */

/** The kubelet reads at most this much of a response body or of a probe command's output. */
export const OUTPUT_BYTES_MAX = 10 * 1024;

export interface ResponseHead {
  readonly code: number;
  readonly location: string;
  /** The length of the body. `Infinity` if the body ends when the connection closes. */
  readonly length: number | 'chunked';
  /** The bytes that follow the headers. */
  readonly rest: string;
}

/** Returns undefined if the headers are not complete yet. Throws if they are malformed. */
export function parseHead(received: string): ResponseHead | undefined {
  if (!received.includes('\n')) return undefined;
  const end = /\r?\n\r?\n/.exec(received);
  const [first = '', ...lines] = received.slice(0, end?.index).split(/\r?\n(?![ \t])/);
  const [version = '', status] = first.split(/ +/);
  if (status === undefined) throw invalid('malformed HTTP response', first);
  if (!/^\d{3}$/.test(status)) throw invalid('malformed HTTP status code', status);
  if (!/^HTTP\/\d\.\d$/.test(version)) throw invalid('malformed HTTP version', version);
  if (end === null) return undefined;
  const headers = new Map<string, string>();
  for (const line of lines) {
    const colon = line.indexOf(':');
    if (colon < 0) throw invalid('malformed MIME header: missing colon:', line);
    headers.set(line.slice(0, colon).toLowerCase(), line.slice(colon + 1).trim());
  }
  const code = Number(status);
  const rest = received.slice(end.index + end[0].length);
  // Skip an interim response, such as 103 Early Hints.
  if (status.startsWith('1') && code !== 101) return parseHead(rest);
  const head = { code, location: headers.get('location') ?? '', rest };
  if ([101, 204, 304].includes(code)) return { ...head, length: 0 };
  if (version !== 'HTTP/1.0' && headers.get('transfer-encoding')?.toLowerCase() === 'chunked')
    return { ...head, length: 'chunked' };
  const length = headers.get('content-length');
  if (length !== undefined && !/^\d+$/.test(length)) throw invalid('bad Content-Length', length);
  return { ...head, length: Number(length ?? Infinity) };
}

/** Returns the body, up to `OUTPUT_BYTES_MAX`, or undefined if more bytes are needed. */
export function parseBody({ length, rest }: ResponseHead, isClosed: boolean): string | undefined {
  if (length !== 'chunked') {
    const wanted = Math.min(length, OUTPUT_BYTES_MAX);
    return rest.length >= wanted || (isClosed && length === Infinity) ? rest.slice(0, wanted) : undefined;
  }
  let body = '';
  for (let at = 0; body.length < OUTPUT_BYTES_MAX;) {
    const start = rest.indexOf('\n', at) + 1;
    if (start === 0) return undefined;
    const size = Number.parseInt(rest.slice(at, start), 16);
    if (!(size >= 0)) throw new Error('invalid byte in chunk length');
    if (size === 0) break;
    body += rest.slice(start, start + size);
    at = start + size + '\r\n'.length;
  }
  return body.slice(0, OUTPUT_BYTES_MAX);
}

function invalid(problem: string, text: string): Error {
  const quoted = text
    .slice(0, OUTPUT_BYTES_MAX)
    .replace(/["\\]/g, '\\$&')
    .replace(/[^ -~]/g, (byte) => `\\x${byte.charCodeAt(0).toString(16).padStart(2, '0')}`);
  return new Error(`net/http: HTTP/1.x transport connection broken: ${problem} "${quoted}"`);
}
