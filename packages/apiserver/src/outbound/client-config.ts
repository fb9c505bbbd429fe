/** Upstream's validation of `clientConfig`, for admission webhooks and conversion webhooks. */
import { X509Certificate } from 'node:crypto';
import {
  dns1035LabelErrors,
  dns1123SubdomainErrors,
  type FieldError,
  invalid,
  portNumberErrors,
  required,
  type WebhookClientConfig,
} from '@kubelab/api';
import { errorMessage } from '@kubelab/component-base';

const FORM = '; desired format: https://host[/path]';
export const SERVICE_PORT_DEFAULT = 443;

export function* clientConfigErrors(
  { url, service }: WebhookClientConfig,
  field: string,
): Generator<FieldError> {
  if ((url === undefined) === (service === undefined))
    yield required(field, 'exactly one of url or service is required');
  else if (url !== undefined) yield* urlErrors(url, `${field}.url`);
  else if (service !== undefined) yield* serviceErrors(service, `${field}.service`);
}

function* urlErrors(url: string, field: string): Generator<FieldError> {
  // Parse with a regular expression, because Go accepts URLs without a scheme or host, and upstream reports
  // which part is missing.
  const parts =
    /^(?:([A-Za-z][\w+.-]*):)?(?:\/\/(?:([^/?#@]*)@)?([^/?#]*))?[^?#]*(?:\?([^#]*))?(?:#(.*))?$/s.exec(url);
  const [, scheme = '', user, host = '', query = '', fragment = ''] = parts ?? [];
  if (parts === null || (host !== '' && scheme !== '' && !URL.canParse(url))) {
    yield required(field, `url must be a valid URL: parse ${JSON.stringify(url)}: invalid URL${FORM}`);
    return;
  }
  if (scheme.toLowerCase() !== 'https')
    yield invalid(field, scheme, `'https' is the only allowed URL scheme${FORM}`);
  if (host === '') yield invalid(field, host, `host must be specified${FORM}`);
  if (user !== undefined) yield invalid(field, user, 'user information is not permitted in the URL');
  if (fragment !== '') yield invalid(field, fragment, 'fragments are not permitted in the URL');
  if (query !== '') yield invalid(field, query, 'query parameters are not permitted in the URL');
}

function* serviceErrors(
  { name, namespace, port = SERVICE_PORT_DEFAULT, path = '' }: NonNullable<WebhookClientConfig['service']>,
  field: string,
): Generator<FieldError> {
  if (!name) yield required(`${field}.name`);
  if (!namespace) yield required(`${field}.namespace`);
  const ports = portNumberErrors(port);
  if (ports.length > 0) yield invalid(`${field}.port`, port, `port is not valid: ${ports.join(', ')}`);
  const wrong = (detail: string): FieldError => invalid(`${field}.path`, path, detail);
  if (path === '' || path === '/') return;
  if (path === '//') {
    yield wrong('segment[0] may not be empty');
    return;
  }
  if (!path.startsWith('/')) yield wrong("must start with a '/'");
  for (const [i, segment] of path.slice(1).replace(/\/$/, '').split('/').entries()) {
    if (segment === '') yield wrong(`segment[${i}] may not be empty`);
    else for (const why of dns1123SubdomainErrors(segment)) yield wrong(`segment[${i}]: ${why}`);
  }
}

/** Returns the reason why the bundle contains no usable CA certificate, or undefined if it has one. */
export function caBundleProblem(caBundle: string): string | undefined {
  const pem = Buffer.from(caBundle, 'base64').toString();
  const problem = 'unable to load root certificates: ';
  const blocks = pem.match(/-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/g);
  if (blocks === null) return `${problem}unable to parse bytes as PEM block`;
  try {
    for (const block of blocks) void new X509Certificate(block);
  } catch (error) {
    return `${problem}${errorMessage(error)}`;
  }
  return undefined;
}

export function* reviewVersionErrors(versions: readonly string[], field: string): Generator<FieldError> {
  for (const [i, version] of versions.entries()) {
    if (versions.indexOf(version) < i) yield invalid(`${field}[${i}]`, version, 'duplicate version');
    else for (const why of dns1035LabelErrors(version)) yield invalid(`${field}[${i}]`, version, why);
  }
}
