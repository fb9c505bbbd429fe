import { type ApiError, errors } from '../errors.ts';
import type { StatusCause } from '../generated/types.ts';
import { pathText } from './field-set.ts';
import type { Owner } from './managed-fields.ts';

/** A field that another manager owns and that the apply would change. */
export interface FieldConflict {
  readonly owner: Owner;
  readonly path: readonly string[];
}

/** Builds the 409 Conflict error, with one cause for each conflicting field. */
export function conflictError(conflicts: readonly FieldConflict[]): ApiError {
  const causes = conflicts.map(
    ({ owner, path }): StatusCause => ({
      reason: 'FieldManagerConflict',
      message: `conflict with ${ownerText(owner)}`,
      field: pathText(path),
    }),
  );
  return errors.applyConflict(causes, conflictMessage(conflicts));
}

function conflictMessage(conflicts: readonly FieldConflict[]): string {
  const [first] = conflicts;
  if (conflicts.length === 1 && first !== undefined) {
    return `Apply failed with 1 conflict: conflict with ${ownerText(first.owner)}: ${pathText(first.path)}`;
  }
  const byOwner = Map.groupBy(conflicts, ({ owner }) => ownerText(owner));
  const lines = [...byOwner].flatMap(([owner, list]) => [
    `conflicts with ${owner}:`,
    ...list.map(({ path }) => `- ${pathText(path)}`),
  ]);
  return `Apply failed with ${conflicts.length} conflicts: ${lines.join('\n')}`;
}

function ownerText({ manager, operation, subresource, apiVersion }: Owner): string {
  const name =
    JSON.stringify(manager) + (subresource === '' ? '' : ` with subresource ${JSON.stringify(subresource)}`);
  if (operation === 'Apply') return name;
  return `${name} using ${apiVersion}`;
}
