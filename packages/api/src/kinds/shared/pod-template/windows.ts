/** Validates the Windows-specific container options (`windowsOptions`). */
import { invalid } from '../../../field-errors.ts';
import type { PodSpec, WindowsSecurityContextOptions } from '../../../generated/types.ts';
import { dnsSubdomain, type Errors } from '../checks.ts';
import { type AnyContainer, containersOf, someContainer } from './annotations.ts';

const CREDENTIALS_KIB_MAX = 64;
const DOMAIN_CHARACTERS_MAX = 256;
const USER_CHARACTERS_MAX = 104;
const NET_BIOS = /^[^\\/:*?"<>|.][^\\/:*?"<>|]{0,14}$/;
const DNS_LABEL = '[a-zA-Z0-9](?:[a-zA-Z0-9-]{0,61}[a-zA-Z0-9])?';
const DNS_NAME = new RegExp(`^${DNS_LABEL}(?:\\.${DNS_LABEL})*$`);

export function* validateWindowsOptions(
  options: WindowsSecurityContextOptions | undefined,
  path: string,
): Errors {
  if (options === undefined) return;
  const { gmsaCredentialSpecName: name, gmsaCredentialSpec: credentials, runAsUserName: user } = options;
  if (name !== undefined) yield* dnsSubdomain(`${path}.gmsaCredentialSpecName`, name);
  const at = `${path}.gmsaCredentialSpec`;
  if (credentials === '') yield invalid(at, credentials, 'gmsaCredentialSpec cannot be an empty string');
  if ((credentials ?? '').length > CREDENTIALS_KIB_MAX * 1024)
    yield invalid(at, credentials, `gmsaCredentialSpec size must be under ${CREDENTIALS_KIB_MAX} KiB`);
  if (user !== undefined)
    for (const why of userNameErrors(user))
      yield invalid(`${path}.runAsUserName`, user, `runAsUserName${why}`);
}

/** Validates a Windows user name of the form `user` or `DOMAIN\user`. */
function* userNameErrors(text: string): Iterable<string> {
  const parts = text.split('\\');
  if (text === '') yield ' cannot be an empty string';
  else if (/\p{Cc}/u.test(text)) yield ' cannot contain control characters';
  else if (parts.length > 2) yield ' cannot contain more than one backslash';
  else {
    const [domain, user = ''] = parts.length === 2 ? parts : [undefined, text];
    if ((domain ?? '').length >= DOMAIN_CHARACTERS_MAX)
      yield `'s Domain length must be under ${DOMAIN_CHARACTERS_MAX} characters`;
    if (domain !== undefined && !NET_BIOS.test(domain) && !DNS_NAME.test(domain))
      yield "'s Domain doesn't match the NetBios nor the DNS format";
    if (user === '') yield "'s User cannot be empty";
    if (user.length > USER_CHARACTERS_MAX)
      yield `'s User length must not be longer than ${USER_CHARACTERS_MAX} characters`;
    if (/^[. ]+$/.test(user)) yield "'s User cannot contain only periods or spaces";
    if (/["/\\:;|=,+*?<>@[\]]/.test(user))
      yield `'s User cannot contain the following characters: "/\\:;|=,+*?<>@[]`;
  }
}

function asksForHost({ securityContext }: AnyContainer): boolean {
  return securityContext?.windowsOptions?.hostProcess !== undefined;
}

/**
 * Checks that either all or none of a pod's containers are HostProcess containers, and that a HostProcess pod
 * uses `hostNetwork`.
 */
export function* validateHostProcesses(spec: PodSpec, path: string): Errors {
  const whole = spec.securityContext?.windowsOptions?.hostProcess;
  if (whole === undefined && !someContainer(spec, asksForHost)) return;
  const containers = containersOf(spec);
  let count = 0;
  for (const [at, { securityContext }] of containers) {
    const own = securityContext?.windowsOptions?.hostProcess;
    if (whole !== undefined && own !== undefined && whole !== own) {
      const why = `pod hostProcess value must be identical if both are specified, was ${whole}`;
      yield invalid(`${path}.${at}.securityContext.windowsOptions.hostProcess`, own, why);
    }
    if (own ?? whole) count++;
  }
  if (count === 0) return;
  if (count !== containers.length) {
    const why =
      'If pod contains any hostProcess containers then all containers must be HostProcess containers';
    yield invalid(path, '', why);
  }
  if (spec.hostNetwork !== true)
    yield invalid(
      `${path}.hostNetwork`,
      false,
      'hostNetwork must be true if pod contains any hostProcess containers',
    );
}
