import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BUILT_IN_CONTAINER, type ConfigMap } from '@kubelab/api';
import { ignoredConfigEdit, ignoredTemplateEdit } from './edits.ts';

const template = (
  fields: object,
  annotations: Record<string, string> = { [BUILT_IN_CONTAINER]: 'coredns' },
) => ({
  metadata: { annotations },
  spec: { containers: [{ name: 'coredns', image: 'a', ...fields }] },
});

test('changes to the image or arguments of a built-in container are reported by field', () => {
  assert.match(
    ignoredTemplateEdit(template({}), template({ image: 'b', args: ['-x'] })) ?? '',
    /^The change to image, args of container coredns has no effect/,
  );
});

test('edits that take effect are not reported', () => {
  const restarted = { [BUILT_IN_CONTAINER]: 'coredns', 'kubectl.kubernetes.io/restartedAt': 'now' };
  for (const after of [
    template({}, restarted),
    template({ readinessProbe: { periodSeconds: 5 } }),
    template({ image: 'b' }, {}),
  ])
    assert.equal(ignoredTemplateEdit(template({}), after), undefined);
});

test("edits to kubeadm's ConfigMaps are reported as ignored, but edits to the Corefile only if the nodes are hollow", () => {
  const map = (name: string, text: string) =>
    ({ metadata: { name }, data: { text } }) as unknown as ConfigMap;
  const reported = (text: string, isHollow: boolean) =>
    ['kube-proxy', 'kubeadm-config', 'coredns', 'other'].filter((name) =>
      ignoredConfigEdit(map(name, 'a'), map(name, text), () => isHollow),
    );
  assert.deepEqual(reported('b', false), ['kube-proxy', 'kubeadm-config']);
  assert.deepEqual(reported('b', true), ['kube-proxy', 'kubeadm-config', 'coredns']);
  assert.deepEqual(reported('a', true), []);
});
