/** Classifies a failed image pull by its message, because runtimes report nothing else. Pure. */
import { parseImageName } from './image-name.ts';

/**
 * The first match applies. Outages come before rejections, because containerd reports an unreachable token
 * server as "failed to authorize". Registries answer alike for a private repository and a missing one.
 */
const SIGNS = {
  stalled: /made no progress|because of no progress/,
  'rate-limit': /\b429 |too ?many ?requests|rate limit/i,
  certificate: /x509|unknown authority/,
  'dns-timeout': /\blookup \S+( on \S+)?: [^;]*i\/o timeout/,
  dns: /no such host|\blookup \S+( on \S+)?: |getaddrinfo \w+ [\w-]+\.\w/,
  server: /\b5\d\d [A-Z]|Service Unavailable|Bad Gateway/,
  timeout: /timeout|timed out|deadline exceeded/i,
  connection: /dial tcp|proxyconnect|connection re|\bEOF\b|HTTP response to HTTPS/i,
  'missing-or-private': /does not exist or may require/,
  unauthorized: /\b40[13] |authoriz|no basic auth|denied/i,
  platform: /no match(ing manifest)? for/,
  'not-found': /not found|manifest unknown/i,
} as const;

export type PullErrorKind = keyof typeof SIGNS;

/** Returns undefined if the error is not a known one. */
export function classifyPullError(image: string, message: string): PullErrorKind | undefined {
  const text = withoutNames(image, message);
  return (Object.keys(SIGNS) as PullErrorKind[]).find((kind) => SIGNS[kind].test(text));
}

/** Reports whether the registry has turned the pull down, as opposed to an outage or a rate limit. */
export function isRejection(kind: PullErrorKind | undefined): boolean {
  return (
    kind === 'missing-or-private' || kind === 'unauthorized' || kind === 'platform' || kind === 'not-found'
  );
}

/** Removes URLs, quoted names and the image's name, which may contain words such as "timeout". */
function withoutNames(image: string, message: string): string {
  const { registry, path } = parseImageName(image);
  const [host, name] = [registry.replace(/:\d+$/, ''), path.replace(/^library\//, '')].map((text) =>
    text.replaceAll(/\W/g, '\\$&'),
  );
  // A name such as `timeout` is also a word, so it has to be next to a path, a tag or "for".
  const names = `[\\w.:/-]*/${name}\\b[\\w.:@-]*|\\b${name}[:@]\\w[\\w.:@-]*|(?<=denied for )${name}\\b`;
  return message
    .replaceAll(/"[^\s"]*"|https?:\/\/[^\s"]+/g, 'NAME')
    .replaceAll(new RegExp(names, 'g'), 'IMAGE')
    .replaceAll(new RegExp(`\\b${host}\\b`, 'g'), 'registry.example');
}
