import { required } from '../../field-errors.ts';
import type { ControllerRevision } from '../../generated/types.ts';
import { controllerOf } from '../../helpers/owners.ts';
import type { KindRules } from '../../kind-rules.ts';
import { parseGroupVersion } from '../../meta.ts';
import { type Errors, immutable, nonNegative } from '../shared/checks.ts';
import { NONE, withNameAndAge } from '../shared/table.ts';

export const controllerRevisionRules: KindRules<ControllerRevision> = {
  validate: validateControllerRevision,
  printer: withNameAndAge(['Name', 'Controller', 'Revision', 'Age'], (revision) => [
    controllerName(revision),
    revision.revision ?? 0,
  ]),
};

function* validateControllerRevision(revision: ControllerRevision, old?: ControllerRevision): Errors {
  if (revision.data === undefined) yield required('data', 'data is mandatory');
  yield* nonNegative('revision', revision.revision);
  if (old !== undefined) yield* immutable('data', revision.data, old.data);
}

/** Formats the revision's controller, such as `statefulset.apps/web`. */
function controllerName(revision: ControllerRevision): string {
  const owner = controllerOf(revision);
  if (owner === undefined) return NONE;
  const { group } = parseGroupVersion(owner.apiVersion);
  return `${[owner.kind, group].filter(Boolean).join('.').toLowerCase()}/${owner.name}`;
}
