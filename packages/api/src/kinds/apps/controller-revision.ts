import { required } from '../../field-errors.ts';
import type { ControllerRevision } from '../../generated/types.ts';
import { controllerOf } from '../../helpers/owners.ts';
import type { KindRules } from '../../kind-rules.ts';
import { parseGroupVersion } from '../../meta.ts';
import { isObject } from '../../schema/values.ts';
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
  const { data } = revision;
  yield* nonNegative('revision', revision.revision);
  if (old !== undefined) yield* immutable('data', data, old.data);
  else if (data === undefined || data === null) yield required('data', 'data is mandatory');
  else if (!isObject(data)) yield required('data', 'data must be a valid JSON object');
}

/** Formats the revision's controller, such as `statefulset.apps/web`. */
function controllerName(revision: ControllerRevision): string {
  const owner = controllerOf(revision);
  if (owner === undefined) return NONE;
  const { group } = parseGroupVersion(owner.apiVersion);
  return `${[owner.kind, group].filter(Boolean).join('.').toLowerCase()}/${owner.name}`;
}
