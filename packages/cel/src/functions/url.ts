import { EvaluationError } from '../errors.ts';
import { opaque } from '../types.ts';
import { type CelMap, LiteralMap, Opaque } from '../values.ts';
import { declare, declareMember, type Overload } from './declare.ts';

interface UrlParts {
  readonly scheme: string;
  /** The host with its port; IPv6 addresses are in brackets. */
  readonly host: string;
  readonly path: string;
  readonly query: string;
}

class UrlValue extends Opaque {
  override readonly type = opaque('kubernetes.URL');
  readonly text: string;
  readonly parts: UrlParts;
  constructor(text: string, parts: UrlParts) {
    super();
    this.text = text;
    this.parts = parts;
  }
  override equals(other: UrlValue): boolean {
    return this.text === other.text;
  }
}

/** Parses an absolute URI or an absolute path like Go's `net/url`. Returns undefined for any other input. */
function readUrl(text: string): UrlParts | undefined {
  // oxlint-disable-next-line no-control-regex -- control characters are what it looks for
  if (/[\0-\x1f\x7f]/.test(text)) return undefined;
  const match = /^(?:([A-Za-z][A-Za-z\d+.-]*):)?(?:\/\/([^/?#]*))?([^?#]*)(?:\?([^#]*))?(?:#.*)?$/.exec(text);
  const [, scheme = '', authority, path = '', query = ''] = match ?? [];
  if (match === null || (scheme === '' && !path.startsWith('/') && authority === undefined)) return undefined;
  if (scheme === '' && !text.startsWith('/')) return undefined;
  if (/%(?![\da-fA-F]{2})/.test(path)) return undefined;
  const host = (authority ?? '').replace(/^.*@/, '');
  if (!/^(?:\[[\da-fA-F:.%\w]+\]|[^:[\]\s]*)(?::\d*)?$/.test(host)) return undefined;
  return { scheme: scheme.toLowerCase(), host, path, query };
}

function parse(text: string): UrlValue {
  const parts = readUrl(text);
  if (parts === undefined) {
    throw new EvaluationError(
      `URL parse error during conversion from string: parse "${text}": invalid URI for request`,
    );
  }
  return new UrlValue(text, parts);
}

/** Returns the format check's error message for an invalid URI, or undefined if the URI is valid. */
export function uriError(text: string): string | undefined {
  return readUrl(text) === undefined ? `parse "${text}": invalid URI for request` : undefined;
}

function queryOf({ parts }: UrlValue): CelMap {
  const map = new LiteralMap();
  const values = new URLSearchParams(parts.query);
  for (const key of new Set(values.keys())) map.set(key, values.getAll(key));
  return map;
}

const hostname = ({ parts }: UrlValue): string => parts.host.replace(/:\d*$/, '').replace(/^\[(.*)\]$/, '$1');
const escaped = (path: string): string => encodeURI(path).replaceAll('%25', '%');
const U = 'kubernetes.URL';

export const URLS: readonly Overload[] = [
  declare(`url(string) ${U}`, parse),
  declare('isURL(string) bool', (text: string) => readUrl(text) !== undefined),
  declareMember(`getScheme(${U}) string`, ({ parts }: UrlValue) => parts.scheme),
  declareMember(`getHost(${U}) string`, ({ parts }: UrlValue) => parts.host),
  declareMember(`getHostname(${U}) string`, hostname),
  declareMember(`getPort(${U}) string`, ({ parts }: UrlValue) => /:(\d+)$/.exec(parts.host)?.[1] ?? ''),
  declareMember(`getEscapedPath(${U}) string`, ({ parts }: UrlValue) => escaped(parts.path)),
  declareMember(`getQuery(${U}) map(string, list(string))`, queryOf),
];
