/**
 * `/statusz` shows the status of this process, and `/flagz` shows its flags. Both return plain text, or API
 * objects on request.
 */
import { errors } from '@kubelab/api';
import { KUBERNETES_VERSION } from '@kubelab/component-base';
import { acceptedClauses } from '../core/media-type.ts';
import type { ApiRequest, BodyResponse } from '../request/messages.ts';
import { jsonBody, textBody } from '../respond/body.ts';
import { yamlBody } from '../respond/yaml.ts';
import type { NonResourceRoute } from './handler.ts';

const COMPONENT = 'apiserver';
const GROUP = 'config.k8s.io';
const NO_INTERFACE =
  'This endpoint is not meant to be machine parseable, has no formatting compatibility guarantees ' +
  'and is for debugging purposes only.';
/** API paths that `/statusz` does not list, because they are not useful for troubleshooting. */
const WITHOUT_STATUS = new Set(['/apis', '/api', '/openid', '/openapi', '/.well-known']);

export interface StatuszFacts {
  readonly now: () => number;
  readonly startedMs: number;
  /** All non-resource paths that the server handles. */
  readonly paths: readonly string[];
}

export function statuszRoute({ now, startedMs, paths }: StatuszFacts): NonResourceRoute {
  const version = KUBERNETES_VERSION.slice(1);
  const folders = [...new Set([...paths, '/statusz'].map((path) => `/${path.split('/')[1] ?? ''}`))]
    .filter((folder) => folder !== '/' && !WITHOUT_STATUS.has(folder))
    .toSorted();
  return {
    path: '/statusz',
    handle: (request) => {
      const uptimeSeconds = Math.max(0, Math.floor((now() - startedMs) / 1000));
      const minutes = Math.floor(uptimeSeconds / 60);
      const lines = [
        `Started: ${new Date(startedMs).toUTCString()}`,
        `Up: ${Math.floor(minutes / 60)} hr ${twoDigits(minutes % 60)} min ${twoDigits(uptimeSeconds % 60)} sec`,
        `Node.js version: ${process.version}`,
        `Binary version: ${version}`,
        `Emulation version: ${emulated(version)}`,
        `Paths: ${folders.join(' ')}`,
      ];
      return answer(request, 'Statusz', lines, {
        startTime: new Date(startedMs).toISOString().replace(/\.\d+Z$/, 'Z'),
        uptimeSeconds,
        goVersion: process.version,
        binaryVersion: version,
        emulationVersion: emulated(version),
        paths: folders,
      });
    },
  };
}

/** Returns the `/flagz` route. No flag is redacted, because secrets are only passed as file paths. */
export function flagzRoute(flags: Readonly<Record<string, string>>): NonResourceRoute {
  const sorted = Object.entries(flags).toSorted(([a], [b]) => (a < b ? -1 : 1));
  const lines = sorted.map(([name, value]) => `${name}=${value}`);
  return {
    path: '/flagz',
    handle: (request) => answer(request, 'Flagz', lines, { flags: Object.fromEntries(sorted) }),
  };
}

/** Returns the emulated minor version, without the patch number. */
function emulated(version: string): string {
  return version.split('.', 2).join('.');
}

function twoDigits(number: number): string {
  return String(number).padStart(2, '0');
}

/**
 * Builds the response, which is plain text by default. JSON or YAML is only returned if the `Accept` header
 * explicitly names the kind and version, because their format may change between versions.
 */
function answer(
  { headers }: ApiRequest,
  kind: 'Statusz' | 'Flagz',
  lines: readonly string[],
  fields: object,
): BodyResponse {
  const name = kind.toLowerCase();
  const accepted = acceptedClauses(headers.accept ?? '');
  for (const { type, params } of accepted) {
    if (type === 'text/plain' || type === '*/*' || type === 'text/*' || type === '') break;
    const { as, v, g } = params;
    if ((type !== 'application/json' && type !== 'application/yaml') || as !== kind || g !== GROUP) continue;
    if (v !== 'v1beta1' && v !== 'v1alpha1') continue;
    const object = { kind, apiVersion: `${GROUP}/${v}`, metadata: { name: COMPONENT }, ...fields };
    const old = `This version of the ${name} endpoint is deprecated. Please use a newer version.`;
    const warnings = v === 'v1alpha1' ? [old] : [];
    return { ...(type === 'application/json' ? jsonBody : yamlBody)(200, object), warnings };
  }
  if (!accepted.some(({ type }) => type === '' || type.startsWith('text/') || type === '*/*')) {
    throw errors.notAcceptable([`text/plain`, `application/json;as=${kind};v=v1beta1;g=${GROUP}`]);
  }
  return textBody(200, `\n${COMPONENT} ${name}\nWarning: ${NO_INTERFACE}\n\n${lines.join('\n')}\n`);
}
