/** Parses the `Accept` and `Content-Type` headers. */

const ACCEPT_TYPES_MAX = 32;

export interface MediaType {
  readonly type: string;
  readonly params: Readonly<Record<string, string>>;
}

/** Parses a media type such as `application/json;as=Table;v=v1`, and lowercases the type. */
export function parseMediaType(text: string): MediaType {
  const [type = '', ...rest] = text.split(';');
  const params: Record<string, string> = Object.create(null) as Record<string, string>;
  for (const part of rest) {
    const equals = part.indexOf('=');
    if (equals > 0) params[part.slice(0, equals).trim().toLowerCase()] = part.slice(equals + 1).trim();
  }
  return { type: type.trim().toLowerCase(), params };
}

/**
 * Returns the media types in an `Accept` header, sorted by descending `q` and then with specific types before
 * wildcards. Types with `q=0` are omitted.
 */
export function acceptedClauses(accept: string): MediaType[] {
  const weightOf = ({ params: { q = '1' } }: MediaType) => (Number.isNaN(Number(q)) ? 1 : Number(q));
  const wildcardsOf = ({ type }: MediaType) => type.split('*').length;
  return accept
    .split(',', ACCEPT_TYPES_MAX)
    .map(parseMediaType)
    .filter((clause) => weightOf(clause) > 0)
    .sort((a, b) => weightOf(b) - weightOf(a) || wildcardsOf(a) - wildcardsOf(b));
}
