import { type HttpHandler, type HttpRequest, plainText } from './message.ts';

export interface AccessOptions {
  /** The value of `--cors`: the allowed origins, or `*` to allow any origin. */
  readonly cors: readonly string[];
  /** `--host-whitelist`: the allowed host names, or `*` to allow all hosts. */
  readonly hosts: readonly string[];
}

/**
 * Wraps a handler with access rules for browsers, like etcd's access controller. With a whitelist, non-TLS
 * requests must have a whitelisted `Host` header, which prevents DNS rebinding. Responses to allowed origins
 * include the CORS headers.
 */
export function withAccess({ cors, hosts }: AccessOptions, handler: HttpHandler): HttpHandler {
  const anyHost = hosts.length === 0 || hosts.includes('*');
  return async (request) => {
    const host = hostNameOf(request);
    if (!request.isSecure && !anyHost && !hosts.includes(host)) return plainText(421, unknownHost(host));
    const origin = cors.length === 0 || cors.includes('*') ? '*' : request.headers['origin'];
    const headers: Record<string, string> =
      origin !== undefined && (origin === '*' || cors.includes(origin))
        ? {
            'access-control-allow-headers': 'accept, content-type, authorization',
            'access-control-allow-methods': 'POST, GET, OPTIONS, PUT, DELETE',
            'access-control-allow-origin': origin,
          }
        : {};
    if (request.method === 'OPTIONS') return { status: 200, headers, body: '' };
    const response = await handler(request);
    return { ...response, headers: { ...headers, ...response.headers } };
  };
}

function hostNameOf({ headers }: HttpRequest): string {
  const host = headers['host'] ?? '';
  return host.replace(/:\d+$/, '').replace(/^\[(.*)\]$/, '$1');
}

function unknownHost(host: string): string {
  return [
    'etcd received your request, but the Host header was unrecognized.',
    '',
    'To fix this, choose one of the following options:',
    '- Enable TLS, then any HTTPS request will be allowed.',
    '- Add the hostname you want to use to the whitelist in settings.',
    `  - e.g. etcd --host-whitelist ${JSON.stringify(host)}`,
    '',
    'This requirement has been added to help prevent "DNS Rebinding" attacks (CVE-2018-5702).',
  ].join('\n');
}
