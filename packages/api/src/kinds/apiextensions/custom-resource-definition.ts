import type { CustomResourceDefinition } from '../../generated/types.ts';
import type { KindRules } from '../../kind-rules.ts';
import { columns } from '../shared/table.ts';

/**
 * The API server adds the other rules in `custom-resources/definition-rules.ts`, as they need CEL and the
 * schemas of custom resources.
 */
export const customResourceDefinitionRules: KindRules<CustomResourceDefinition> = {
  acceptsAnyFinalizer: true,
  allowsUnconditionalUpdate: false,
  desiredState: ({ spec }) => spec,
  printer: {
    columns: columns(
      'Name',
      'Scope',
      'Versions',
      'Created At:date',
      '|Group',
      '|Kind',
      '|ShortNames',
      '|Established:boolean',
    ),
    cells: ({ metadata, spec, status }) => [
      metadata.name,
      spec.scope,
      spec.versions
        .filter(({ served }) => served)
        .map(({ name, storage }) => (storage ? `${name}(storage)` : name))
        .toSorted()
        .join(),
      metadata.creationTimestamp,
      spec.group,
      spec.names.kind,
      spec.names.shortNames?.join() ?? '',
      status?.conditions?.some((one) => one.type === 'Established' && one.status === 'True') === true,
    ],
  },
};
