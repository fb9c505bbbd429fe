import { forbidden } from '../../field-errors.ts';
import type { ResourceClaimTemplate } from '../../generated/types.ts';
import type { KindRules, ValidationOptions } from '../../kind-rules.ts';
import { type Errors, immutable } from '../shared/checks.ts';
import { validateAnnotations, validateLabels } from '../shared/labels.ts';
import { agePrinter } from '../shared/table.ts';
import { defaultDeviceClaim, validateDeviceClaim } from './requests.ts';

export const resourceClaimTemplateRules: KindRules<ResourceClaimTemplate> = {
  applyDefaults: ({ spec }) => defaultDeviceClaim(spec?.spec?.devices),
  validate: validateResourceClaimTemplate,
  deletion: { answersWithObject: true },
  printer: agePrinter,
};

function* validateResourceClaimTemplate(
  { spec }: ResourceClaimTemplate,
  old: ResourceClaimTemplate | undefined,
  _subresource?: string,
  options: ValidationOptions = {},
): Errors {
  if (old !== undefined) {
    yield* immutable('spec', spec, old.spec);
    return;
  }
  yield* validateTemplateMeta(spec?.metadata, 'spec.metadata');
  yield* validateDeviceClaim(spec?.spec?.devices, 'spec.spec.devices', options);
}

/**
 * Validates the template's metadata. Only labels and annotations are allowed, because no other metadata is
 * copied to the claims.
 */
function* validateTemplateMeta(meta: ResourceClaimTemplate['spec']['metadata'], path: string): Errors {
  const { annotations, labels, ...others } = meta ?? {};
  yield* validateAnnotations(annotations, `${path}.annotations`);
  yield* validateLabels(labels, `${path}.labels`);
  for (const [field, value] of Object.entries(others))
    if (value !== undefined && value !== null && value !== '')
      yield forbidden(`${path}.${field}`, 'cannot be set');
}
