import { forbidden, invalid } from '../../field-errors.ts';
import type { PodGroupTemplate, Workload } from '../../generated/types.ts';
import type { KindRules } from '../../kind-rules.ts';
import { set, unchanged } from '../resource/checks.ts';
import { dnsLabel, type Errors, pathSegment, requiredAs } from '../shared/checks.ts';
import { agePrinter } from '../shared/table.ts';
import { exactlyOne } from '../shared/union.ts';
import { validateGroup } from './pod-group.ts';

const TEMPLATES = 'spec.podGroupTemplates';
const TEMPLATES_MAX = 8;

export const workloadRules: KindRules<Workload> = {
  allowsUnconditionalUpdate: false,
  validate: validateWorkload,
  printer: agePrinter,
};

function* validateWorkload({ spec }: Workload, old: Workload | undefined): Errors {
  const { controllerRef, podGroupTemplates: templates = [] } = spec;
  if (old === undefined && new Set(templates.map(priorityOf)).size > 1) {
    const why = 'all priority, priorityClassName, and preemptionPolicy values must be identical';
    yield invalid('spec', undefined, `${why}, detected multiple values`);
  }
  yield* exactlyOne('spec', spec, ['podGroupTemplates', 'compositePodGroupTemplates']);

  if (old !== undefined) yield* unchanged('spec', spec, old.spec, ['controllerRef']);
  else if (controllerRef !== undefined) {
    yield* requiredAs(pathSegment, 'spec.controllerRef.kind', controllerRef.kind);
    yield* requiredAs(pathSegment, 'spec.controllerRef.name', controllerRef.name);
  }

  const before = new Map(old?.spec.podGroupTemplates?.map((template) => [template.name, template]));
  yield* set(templates, TEMPLATES, TEMPLATES_MAX, {
    *check(template, path) {
      if (old !== undefined && !before.has(template.name)) yield forbidden(path, 'item may not be added');
      yield* requiredAs(dnsLabel, `${path}.name`, template.name);
      yield* validateGroup(template, before.get(template.name), path);
    },
    key: ({ name }) => name,
  });
  if (before.keys().some((name) => !templates.some((template) => template.name === name)))
    yield forbidden(TEMPLATES, 'item may not be removed');
}

function priorityOf({ priority, priorityClassName = '', preemptionPolicy }: PodGroupTemplate): string {
  return JSON.stringify([priority, priorityClassName, preemptionPolicy]);
}
