import { errors } from '@kubelab/api';
import { percentDecoded } from '@kubelab/component-base/text';
import type { User } from '../../core/user.ts';
import { headerValues } from '../../request/header-values.ts';
import type { ApiRequest } from '../../request/messages.ts';
import type { RequestHeaderFlags } from './flags.ts';

/**
 * Returns the user from a front proxy's request headers, or undefined if the request is not from a front
 * proxy or contains no user name. Throws 401 if the proxy is not in `--requestheader-allowed-names`.
 */
export function userOfHeaders(
  request: Pick<ApiRequest, 'peer' | 'headers' | 'valuesOf'>,
  flags: RequestHeaderFlags,
): User | undefined {
  const { headers } = request;
  const proxy = request.peer.frontProxyName;
  if (proxy === undefined) return undefined;
  const valueOf = (names: readonly string[]) =>
    names.map((name) => headers[name.toLowerCase()]).find((value) => value);
  const name = valueOf(flags['requestheader-username-headers']);
  if (name === undefined) return undefined;
  const allowed = flags['requestheader-allowed-names'];
  if (allowed.length > 0 && !allowed.includes(proxy)) throw errors.unauthorized();
  const extra: Record<string, string[]> = {};
  for (const [header, value] of Object.entries(headers)) {
    const prefix = flags['requestheader-extra-headers-prefix'].find((one) =>
      header.startsWith(one.toLowerCase()),
    );
    if (prefix !== undefined && value)
      extra[percentDecoded(header.slice(prefix.length))] = [...headerValues(request, header)];
  }
  return {
    name,
    uid: valueOf(flags['requestheader-uid-headers']),
    groups: flags['requestheader-group-headers'].flatMap((header) =>
      headerValues(request, header.toLowerCase()),
    ),
    ...(Object.keys(extra).length === 0 ? {} : { extra }),
  };
}
