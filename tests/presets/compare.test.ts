import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compare, type Difference, DIFFERENCES, PRESETS, realFacts } from './compare.ts';

test('a comparison reports the differences that are not listed, and the listed ones that do not exist', () => {
  const token = 'Secret kube-system/bootstrap-token-abcdef';
  const real = realFacts('kubeadm');
  const lab = [...real.filter((fact) => fact !== token), 'Namespace a.b'];
  const listed: Difference[] = [
    { in: ['kubeadm'], what: '', why: '', missing: ['Secret *'], extra: ['Namespace a.b'] },
  ];

  assert.deepEqual(compare('kubeadm', lab, []), [
    `not listed as missing: ${token}`,
    'not listed as extra: Namespace a.b',
  ]);
  assert.deepEqual(compare('kubeadm', lab, listed), []);
  assert.deepEqual(compare('kubeadm', real, listed), [
    'no longer missing: Secret *',
    'no longer extra: Namespace a.b',
  ]);
});

test('each listed difference has a reason and facts, and each missing fact is one of the real cluster', () => {
  for (const { what, why, missing = [], extra = [], ...where } of DIFFERENCES) {
    assert.ok(what && why && missing.length + extra.length > 0, what);
    assert.ok(where.in.length > 0 && where.in.every((preset) => PRESETS.includes(preset)), what);
  }
  for (const preset of PRESETS)
    assert.deepEqual(
      compare(preset, []).filter((line) => line.startsWith('no longer missing')),
      [],
    );
});
