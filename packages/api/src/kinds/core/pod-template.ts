import { required } from '../../field-errors.ts';
import type { PodTemplate } from '../../generated/types.ts';
import type { Errors } from '../shared/checks.ts';
import { defaultPodTemplate } from '../shared/pod-template/defaults.ts';
import { validatePodTemplateSpec } from '../shared/pod-template/spec.ts';
import { columns, containerCells, labelsText, type TablePrinter } from '../shared/table.ts';

export function defaultPodTemplateKind(template: PodTemplate): void {
  defaultPodTemplate(template.template);
}

export function* validatePodTemplate({ template }: PodTemplate): Errors {
  if (template === undefined) yield required('template');
  else yield* validatePodTemplateSpec(template, 'template');
}

export const podTemplatePrinter: TablePrinter<PodTemplate> = {
  columns: columns('Name', 'Containers', 'Images', 'Pod Labels'),
  cells: ({ metadata, template }) => [
    metadata.name,
    ...containerCells(template?.spec),
    labelsText(template?.metadata?.labels),
  ],
};
