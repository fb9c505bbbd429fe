import {
  errors,
  type FieldError,
  fieldErrorsMessage,
  forbidden,
  invalid,
  notSupported,
  queryBoolean,
} from '@kubelab/api';
import { decodeContinue } from './continue-token.ts';
import type { RequestInfo } from './request-info.ts';

/** The validated query of a list or watch. */
export interface ListOptions {
  readonly labelSelector: string;
  readonly fieldSelector: string;
  /**
   * Which revision to read: the latest, any, one that is not older than a given revision, or an exact
   * revision.
   */
  readonly version: VersionRule;
  /** 0 for no limit. */
  readonly limit: number;
  readonly continueToken: string | undefined;
  readonly allowWatchBookmarks: boolean;
  readonly sendInitialEvents: boolean | undefined;
  readonly timeoutSeconds: number | undefined;
}

export type VersionRule =
  | { readonly type: 'most-recent' }
  | { readonly type: 'any' }
  | { readonly type: 'not-older'; readonly revision: number }
  | { readonly type: 'exact'; readonly revision: number };

export function listOptions(query: URLSearchParams, verb: 'list' | 'watch'): ListOptions {
  const continueToken = query.get('continue') || undefined;
  const sendInitialEvents = query.has('sendInitialEvents')
    ? queryBoolean(query.get('sendInitialEvents'))
    : undefined;
  const limit = wholeNumber(query, 'limit') ?? 0;
  return {
    labelSelector: query.get('labelSelector') ?? '',
    fieldSelector: query.get('fieldSelector') ?? '',
    version: versionRule(query, verb, limit > 0),
    limit,
    continueToken,
    allowWatchBookmarks: queryBoolean(query.get('allowWatchBookmarks')),
    sendInitialEvents,
    timeoutSeconds: wholeNumber(query, 'timeoutSeconds'),
  };
}

/**
 * Parses the resourceVersion of a get request: `0` means any version, and `N` means a version that is not
 * older than N.
 */
export function versionOfGet(query: URLSearchParams, { group, resource, name }: RequestInfo): VersionRule {
  const text = query.get('resourceVersion') ?? '';
  if (text !== '' && !REVISION.test(text))
    throw errors.invalid({ group, kind: resource }, name, [notARevision(text)]);
  return fromText(text);
}

function versionRule(query: URLSearchParams, verb: 'list' | 'watch', isPage: boolean): VersionRule {
  const text = query.get('resourceVersion') ?? '';
  const match = query.get('resourceVersionMatch') ?? '';
  const hasContinue = Boolean(query.get('continue'));
  const isStream = query.has('sendInitialEvents');
  const problems =
    verb === 'watch'
      ? watchProblems(match, isStream, hasContinue)
      : listProblems(match, text, isStream, hasContinue);
  if (problems.length > 0) throw errors.invalid({ group: 'meta.k8s.io', kind: 'ListOptions' }, '', problems);
  if (verb === 'watch' || match === 'NotOlderThan') return fromText(text);
  if (match === 'Exact') return { type: 'exact', revision: revisionOf(text) };
  if (hasContinue && text !== '' && text !== '0') {
    // An invalid token is reported first.
    decodeContinue(query.get('continue') ?? '');
    throw errors.badRequest('specifying resource version is not allowed when using continue');
  }
  const rule = fromText(text);
  // All pages of a list must come from the same revision, so a paginated request for a given version uses
  // exactly that version.
  return rule.type === 'not-older' && isPage ? { type: 'exact', revision: rule.revision } : rule;
}

const REVISION = /^\d{1,16}$/;
const MATCH = 'resourceVersionMatch';

function listProblems(match: string, version: string, isStream: boolean, hasContinue: boolean): FieldError[] {
  const problems: FieldError[] = [];
  if (match !== '') {
    if (version === '')
      problems.push(forbidden(MATCH, `${MATCH} is forbidden unless resourceVersion is provided`));
    if (hasContinue) problems.push(forbidden(MATCH, `${MATCH} is forbidden when continue is provided`));
    if (match !== 'Exact' && match !== 'NotOlderThan')
      problems.push(notSupported(MATCH, match, ['Exact', 'NotOlderThan', '']));
    if (match === 'Exact' && version === '0')
      problems.push(forbidden(MATCH, `${MATCH} "exact" is forbidden for resourceVersion "0"`));
  }
  if (isStream) problems.push(forbidden('sendInitialEvents', 'sendInitialEvents is forbidden for list'));
  return problems;
}

function watchProblems(match: string, isStream: boolean, hasContinue: boolean): FieldError[] {
  const problems: FieldError[] = [];
  if (isStream && match !== 'NotOlderThan')
    problems.push(forbidden(MATCH, `sendInitialEvents requires setting ${MATCH} to NotOlderThan`));
  if (match === '') return problems;
  if (!isStream)
    problems.push(forbidden(MATCH, `${MATCH} is forbidden for watch unless sendInitialEvents is provided`));
  if (match !== 'NotOlderThan') problems.push(notSupported(MATCH, match, ['NotOlderThan']));
  if (hasContinue) problems.push(forbidden(MATCH, `${MATCH} is forbidden when continue is provided`));
  return problems;
}

function fromText(text: string): VersionRule {
  if (text === '') return { type: 'most-recent' };
  if (text === '0') return { type: 'any' };
  return { type: 'not-older', revision: revisionOf(text) };
}

/** Parses a resourceVersion. Throws 400 unless it consists of digits. */
export function revisionOf(text: string): number {
  if (REVISION.test(text)) return Number(text);
  throw errors.badRequest(`invalid resource version: ${fieldErrorsMessage([notARevision(text)])}`);
}

function notARevision(text: string): FieldError {
  const shown = text.slice(0, 40);
  return invalid(
    'resourceVersion',
    shown,
    `strconv.ParseUint: parsing ${JSON.stringify(shown)}: invalid syntax`,
  );
}

function wholeNumber(query: URLSearchParams, name: string): number | undefined {
  const text = query.get(name);
  if (text === null || text === '') return undefined;
  // Treat a negative number as unset, as upstream does.
  if (/^-\d{1,15}$/.test(text)) return undefined;
  if (!/^\d{1,15}$/.test(text)) {
    throw errors.badRequest(
      `invalid value "${text.slice(0, 40)}" for query parameter "${name}": must be a whole number`,
    );
  }
  return Number(text);
}
