/** Checks the query parameters of create, update and patch before anything else is done. */
import { errors, type FieldError, forbidden, invalid, notSupported, required, tooLong } from '@kubelab/api';

const FIELD_MANAGER_BYTES_MAX = 128;
const APPLY_TYPE = 'application/apply-patch+yaml';

const OPTIONS_OF_VERB: Readonly<Record<string, string>> = {
  create: 'CreateOptions',
  update: 'UpdateOptions',
  patch: 'PatchOptions',
};

/**
 * Validates the query options of a write, and throws ApiError 422 if any are invalid. `contentType`
 * distinguishes an apply from other patches.
 */
export function checkWriteOptions(
  verb: string,
  query: URLSearchParams,
  contentType: string | undefined,
): void {
  const kind = OPTIONS_OF_VERB[verb];
  if (kind === undefined) return;
  const problems = [
    ...(verb === 'patch' ? patchProblems(query, contentType) : []),
    ...managerProblems(query.get('fieldManager') ?? ''),
    ...wordProblems('dryRun', query.getAll('dryRun'), ['All']),
    ...wordProblems('fieldValidation', [query.get('fieldValidation') ?? ''], ['Ignore', 'Strict', 'Warn']),
  ];
  if (problems.length > 0) throw errors.invalid({ group: 'meta.k8s.io', kind }, '', problems);
}

function patchProblems(query: URLSearchParams, contentType: string | undefined): FieldError[] {
  const isApply = (contentType ?? '').split(';', 1)[0]?.trim().toLowerCase() === APPLY_TYPE;
  // Server-side apply requires an explicit `fieldManager`. Later applies must use the same name, and a
  // default name could change.
  if (isApply)
    return query.get('fieldManager') ? [] : [required('fieldManager', 'is required for apply patch')];
  return query.has('force') ? [forbidden('force', 'may not be specified for non-apply patch')] : [];
}

function managerProblems(manager: string): FieldError[] {
  const problems: FieldError[] = [];
  if (Buffer.byteLength(manager) > FIELD_MANAGER_BYTES_MAX)
    problems.push(tooLong('fieldManager', FIELD_MANAGER_BYTES_MAX));
  const invalidCharacter = /[^\p{L}\p{M}\p{N}\p{P}\p{S} ]/u.exec(manager);
  if (invalidCharacter !== null) {
    const code = (invalidCharacter[0].codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, '0');
    const detail = `invalid character U+${code} (at position ${invalidCharacter.index})`;
    problems.push(invalid('fieldManager', manager, detail));
  }
  return problems;
}

function wordProblems(field: string, values: readonly string[], supported: readonly string[]): FieldError[] {
  return values
    .filter((value) => value !== '' && !supported.includes(value))
    .map((badValue) => notSupported(field, badValue, supported));
}
