import { parseExactJson } from '@kubelab/api/server';
import { wholeBody } from '../core/large-body.ts';
import type { ApiRequest, ApiResponse } from '../request/messages.ts';

const PEOPLE = ['curl', 'Wget', 'Mozilla/5.0'];

/**
 * Indents a JSON response, including an error, if `pretty=true` is set. Indentation is the default for
 * clients such as curl and browsers, whose output people read. OpenAPI documents are not indented.
 */
export function prettyIfWanted(request: ApiRequest, response: ApiResponse): ApiResponse {
  if (response.kind !== 'body' || response.body.length === 0 || !wantsPretty(request)) return response;
  if (response.headers['content-type']?.startsWith('application/json') !== true) return response;
  const object = parseExactJson(Buffer.from(wholeBody(response.body)).toString('utf8'));
  return { ...response, body: Buffer.from(`${JSON.stringify(object, null, 2)}\n`) };
}

function wantsPretty({ path, query, headers }: ApiRequest): boolean {
  const asked = query.get('pretty');
  // Parsed like Go's `strconv.ParseBool`, unlike all other booleans in the query.
  if (asked) return /^(1|t|T|true|True|TRUE)$/.test(asked);
  const agent = headers['user-agent'] ?? '';
  return !path.startsWith('/openapi/') && PEOPLE.some((name) => agent.startsWith(name));
}
