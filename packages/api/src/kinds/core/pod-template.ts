import { required } from '../../field-errors.ts';
import type { PodTemplate } from '../../generated/types.ts';
import type { KindRules } from '../../kind-rules.ts';
import type { Errors } from '../shared/checks.ts';
import { defaultPodTemplate } from '../shared/pod-template/defaults.ts';
import { validatePodTemplateSpec } from '../shared/pod-template/spec.ts';
import { podWarnings } from '../shared/pod-template/warnings.ts';
import { columns, containerCells, labelsText } from '../shared/table.ts';
import { onNewSpec } from '../shared/warnings.ts';

// #region example-kind
export const podTemplateRules: KindRules<PodTemplate> = {
  podSpecPath: 'template.spec',
  applyDefaults: ({ template }) => defaultPodTemplate(template),
  desiredState: ({ template }) => template,
  validate: validatePodTemplate,
  warnings: onNewSpec(({ template }) => podWarnings(template, 'template.')),
  deletion: { answersWithObject: true },
  printer: {
    columns: columns('Name', 'Containers', 'Images', 'Pod Labels'),
    cells: ({ metadata, template }) => [
      metadata.name,
      ...containerCells(template?.spec),
      labelsText(template?.metadata?.labels),
    ],
  },
};
// #endregion

function* validatePodTemplate({ template }: PodTemplate): Errors {
  if (template === undefined) yield required('template');
  else yield* validatePodTemplateSpec(template, 'template');
}
