import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { KubeObject } from '../../meta.ts';
import { must } from '@kubelab/component-base';
import { resources } from '../../scheme.ts';
import { prepareForCreate, prepareForUpdate } from '../../steps/prepare.ts';
import { validate } from '../../steps/validate.ts';

const GENERATION = 'deprecated.daemonset.template.generation';
const type = must(
  resources.find(({ kind }) => kind === 'DaemonSet'),
  'the resource',
);

const daemonSet = (generation: string) =>
  ({
    metadata: { name: 'a', namespace: 'ns', annotations: { [GENERATION]: generation } },
    spec: { selector: {}, template: { spec: { containers: [] } } },
  }) as unknown as KubeObject;

function isRejected(generation: string, stored?: string): boolean {
  const set = daemonSet(generation);
  const old = stored === undefined ? undefined : daemonSet(stored);
  if (old === undefined) prepareForCreate(type, set);
  else prepareForUpdate(type, set, old);
  return validate(type, set, old).some(({ field }) => field.includes(GENERATION));
}

test("a DaemonSet's template generation must be an integer, unless the stored one is not", () => {
  assert.deepEqual([isRejected('x'), isRejected(''), isRejected('1.5', '1')], [true, true, true]);
  assert.deepEqual([isRejected('-3'), isRejected('7', '1'), isRejected('x', 'x')], [false, false, false]);
});

test("a write to a DaemonSet's status keeps the template generation", () => {
  const set = daemonSet('0');
  prepareForUpdate(type, set, daemonSet('3'), 'status');
  assert.equal(set.metadata.annotations?.[GENERATION], '3');
});
