import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fieldErrorMessage } from '../../field-errors.ts';
import type { PodGroupTemplate, Workload } from '../../generated/types.ts';
import { workloadRules } from './workload.ts';

const gang = (name: string, minCount = 2): PodGroupTemplate => ({
  name,
  schedulingPolicy: { gang: { minCount } },
});

function problems(templates: PodGroupTemplate[], old?: PodGroupTemplate[]): string {
  const workload = (podGroupTemplates: PodGroupTemplate[]) => ({ spec: { podGroupTemplates } }) as Workload;
  const errors = workloadRules.validate?.(workload(templates), old && workload(old), undefined, {}) ?? [];
  return [...errors].map(fieldErrorMessage).join('\n');
}

test("a Workload's templates have one priority, and only a gang can be disrupted as a whole", () => {
  assert.equal(problems([gang('a'), { ...gang('b'), disruptionMode: { all: {} } }]), '');
  assert.match(problems([gang('a'), { ...gang('b'), priority: 1 }]), /values must be identical/);
  const loose = { name: 'a', schedulingPolicy: { basic: {} }, disruptionMode: { all: {} } };
  assert.match(problems([loose]), /disruptionMode: Invalid value: cannot have "all" disruption mode/);
});

test("an update of a Workload can change only a gang's minCount", () => {
  assert.equal(problems([gang('a', 3)], [gang('a')]), '');
  assert.match(problems([gang('b')], [gang('a')]), /item may not be added\n.*item may not be removed$/);
  assert.match(problems([{ ...gang('a'), priority: 1 }], [gang('a')]), /priority: .*field is immutable$/);
});
