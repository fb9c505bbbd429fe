import { type ApiError, errors, type KubeObject, notSupported } from '@kubelab/api';
import {
  type Decoded,
  decodeAs,
  decodeObject,
  type Patch,
  parsePatch,
  type ServedResource,
} from '@kubelab/api/server';
import type { Call } from './call.ts';

/**
 * Decodes the request's body as an object of the path's kind. `fieldValidation` decides whether unknown
 * fields are dropped, reported or rejected.
 */
export async function objectOfBody(call: Call, into: ServedResource): Promise<KubeObject> {
  const decoded = decodeObject(await call.request.body(), call.request.headers['content-type'], { into });
  checkUnknown(call, decoded, (why) => errors.badRequest(`${unhandled(into)}: ${why}`));
  return withMetadata(decoded.object);
}

function unhandled({ kind, version }: ServedResource): string {
  return `${kind} in version ${JSON.stringify(version)} cannot be handled as a ${kind}`;
}

/** Decodes the body of a subresource that has its own kind. */
export async function bodyAs<T extends object>(call: Call, definitionName: string): Promise<T> {
  const decoded = decodeAs<T>(
    definitionName,
    await call.request.body(),
    call.request.headers['content-type'],
  );
  checkUnknown(call, decoded);
  return decoded.object;
}

/**
 * Parses the body of a PATCH. Duplicate fields are reported here for server-side apply. For other patch
 * types, duplicates are reported later, together with unknown fields.
 */
export async function patchOfBody(call: Call): Promise<Patch> {
  const patch = parsePatch(await call.request.body(), call.request.headers['content-type']);
  if (patch.kind === 'apply') {
    const what = 'error strict decoding patch: error converting YAML to JSON: yaml: unmarshal errors:';
    const refuse = () => errors.badRequest([what, ...patch.duplicates].join('\n  '));
    checkUnknown(call, { unknown: [...patch.duplicates] }, refuse);
  }
  return patch;
}

/**
 * Handles unknown and duplicate fields according to `fieldValidation`. `Ignore` drops them silently. `Warn`
 * (the default) drops them with a warning. `Strict` rejects the request with the error from `refuse`.
 */
export function checkUnknown(
  { query, warnings }: Pick<Call, 'query' | 'warnings'>,
  decoded: Pick<Decoded, 'unknown'>,
  refuse = (why: string): ApiError => errors.badRequest(why),
): void {
  const mode = query.get('fieldValidation') || 'Warn';
  if (mode === 'Ignore' || decoded.unknown.length === 0) return;
  if (mode === 'Strict') throw refuse(`strict decoding error: ${strictErrors(decoded.unknown).join(', ')}`);
  for (const text of decoded.unknown) warnings.add(text);
}

/** The duplicate keys of a YAML body are reported together, as one error. */
function strictErrors(messages: readonly string[]): readonly string[] {
  const { ofYaml, others = [] } = Object.groupBy(messages, (text) =>
    text.startsWith('line ') ? 'ofYaml' : 'others',
  );
  return ofYaml === undefined ? others : [['yaml: unmarshal errors:', ...ofYaml].join('\n  '), ...others];
}

/**
 * Reports whether `dryRun=All` is set. Throws for any other value, so that an intended dry run never writes
 * by mistake.
 */
export function isDryRun(values: readonly string[], optionsKind = 'CreateOptions'): boolean {
  const asked = values.filter((value) => value !== '');
  const wrong = asked.find((value) => value !== 'All');
  if (wrong !== undefined)
    throw errors.invalid({ group: 'meta.k8s.io', kind: optionsKind }, '', [
      notSupported('dryRun', wrong, ['All']),
    ]);
  return asked.length > 0;
}

/** Adds metadata if the body has none, so that later code need not check for it. */
export function withMetadata(object: KubeObject): KubeObject {
  const { kind, apiVersion, metadata, ...rest } = object;
  const named = { ...metadata };
  named.name ??= '';
  return { kind, apiVersion, metadata: named, ...rest };
}

/**
 * Returns the field manager's name: the `fieldManager` query parameter, or else the User-Agent up to its
 * first slash.
 */
export function fieldManagerOf({ query, request }: Pick<Call, 'query' | 'request'>): string {
  const given = query.get('fieldManager') ?? '';
  return (
    given ||
    (request.headers['user-agent'] ?? '').split('/', 1)[0]?.slice(0, FIELD_MANAGER_LENGTH_MAX) ||
    'unknown'
  );
}

const FIELD_MANAGER_LENGTH_MAX = 128;
