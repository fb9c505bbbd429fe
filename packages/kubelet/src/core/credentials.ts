/**
 * Finds the image pull secrets of a pod that apply to an image. Upstream: `credentialprovider/keyring.go`.
 */
import { registryOf } from './image-names.ts';
import type { RegistryCredentials } from './runtime.ts';

interface AuthEntry {
  readonly username?: string;
  readonly password?: string;
  readonly auth?: string;
}

export type Auths = Readonly<Record<string, AuthEntry>>;

/** The names under which Docker Hub appears in Docker config files. */
const HUB_KEYS = new Set(['index.docker.io', 'docker.io', 'registry-1.docker.io']);

/**
 * Parses the content of a secret: `.dockerconfigjson` contains `auths`, the older `.dockercfg` only the
 * entries themselves.
 */
export function parseDockerConfig(bytes: Uint8Array): Auths {
  const config = JSON.parse(new TextDecoder().decode(bytes)) as { auths?: Auths } & Auths;
  return config.auths ?? config;
}

/** Stands for a Secret's UID in the node's own credentials, which every pod may use. */
export const NODE_UID = 'node';

/** Registry credentials, and the UID of the Secret that contains them. */
export interface PullSecret {
  readonly uid: string;
  readonly credentials: RegistryCredentials;
}

/**
 * Returns all credentials that match an image, most specific first. The caller tries them until one is
 * accepted.
 */
export function credentialsFor(
  image: string,
  secrets: readonly { readonly uid: string; readonly auths: Auths }[],
): PullSecret[] {
  const entries = secrets.flatMap(({ uid, auths }) =>
    Object.entries(auths).map(([server, entry]) => ({ uid, entry, pattern: patternOf(server) })),
  );
  return entries
    .filter(({ pattern }) => matchesImage(pattern, image))
    .toSorted((a, b) => (a.pattern < b.pattern ? 1 : a.pattern > b.pattern ? -1 : 0))
    .map(({ uid, entry }) => {
      const { auth, username = '', password = '' } = entry;
      if (!auth) return { uid, credentials: { username, password } };
      const [name = '', ...rest] = Buffer.from(auth, 'base64').toString('utf8').split(':');
      return { uid, credentials: { username: name, password: rest.join(':') } };
    });
}

/**
 * Removes the scheme and API version from a registry address, so `https://host/v1/` becomes `host`. Other
 * paths, as in `host/org`, are kept.
 */
function patternOf(server: string): string {
  return server
    .replace(/^https?:\/\//, '')
    .replace(/\/v[12](?=\/|$)/, '')
    .replace(/\/+$/, '');
}

export function matchesImage(pattern: string, image: string): boolean {
  const [patternHost = '', ...patternPath] = pattern.split('/');
  const registry = registryOf(image);
  const path = image.startsWith(`${registry}/`) ? image.slice(registry.length + 1) : image;
  if (!path.startsWith(patternPath.join('/'))) return false;
  return (HUB_KEYS.has(registry) && HUB_KEYS.has(patternHost)) || hostMatches(patternHost, registry);
}

/**
 * Reports whether a host matches a pattern. Each `*` in `*.example.com` matches exactly one label, and the
 * ports must be equal.
 */
function hostMatches(pattern: string, host: string): boolean {
  const [patternName = '', patternPort = ''] = pattern.split(':');
  const [name = '', port = ''] = host.split(':');
  const patternLabels = patternName.split('.');
  const labels = name.split('.');
  return (
    patternPort === port &&
    patternLabels.length === labels.length &&
    patternLabels.every((label, index) => labelMatches(label, labels[index] ?? ''))
  );
}

function labelMatches(pattern: string, label: string): boolean {
  const parts = pattern.split('*').map((part) => RegExp.escape(part));
  return new RegExp(`^${parts.join('.*')}$`, 'i').test(label);
}
