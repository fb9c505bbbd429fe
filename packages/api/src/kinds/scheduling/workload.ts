import { required, withPaths } from '../../field-errors.ts';
import type { Workload } from '../../generated/types.ts';
import type { KindRules } from '../../kind-rules.ts';
import { type Errors, immutable, present } from '../shared/checks.ts';
import { agePrinter } from '../shared/table.ts';
import { validateClaims, validateNames, validatePolicy } from './pod-group.ts';

const TEMPLATES_MAX = 8;

export const workloadRules: KindRules<Workload> = {
  validate: validateWorkload,
  printer: agePrinter,
};

function* validateWorkload({ spec }: Workload, old: Workload | undefined): Errors {
  const { controllerRef, podGroupTemplates: templates } = spec;
  if (controllerRef !== undefined) {
    yield* present('spec.controllerRef.kind', controllerRef.kind);
    yield* present('spec.controllerRef.name', controllerRef.name);
  }
  if (templates.length === 0) yield required('spec.podGroupTemplates');
  yield* validateNames('spec.podGroupTemplates', templates, TEMPLATES_MAX);
  for (const [template, path] of withPaths(templates, 'spec.podGroupTemplates')) {
    yield* validatePolicy(template.schedulingPolicy, `${path}.schedulingPolicy`);
    yield* validateClaims(template.resourceClaims ?? [], `${path}.resourceClaims`);
  }
  if (old === undefined) return;
  yield* immutable('spec.podGroupTemplates', templates, old.spec.podGroupTemplates);
  if (old.spec.controllerRef !== undefined)
    yield* immutable('spec.controllerRef', controllerRef, old.spec.controllerRef);
}
