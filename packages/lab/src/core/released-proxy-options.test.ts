import assert from 'node:assert/strict';
import { test } from 'node:test';
import { KUBE_PROXY_OPTIONS, kubeProxyFlags } from '../entries/plan.ts';

test('the released kube-proxy options map the fields of a plan to flag declarations', () => {
  assert.deepEqual(
    KUBE_PROXY_OPTIONS.map(({ field, flag }) => `${field} ${flag}`),
    ['proxyMode proxy-mode', 'ipvsScheduler ipvs-scheduler'],
  );
  for (const { flag, values, description } of KUBE_PROXY_OPTIONS)
    assert.deepEqual(kubeProxyFlags[flag], { type: 'string', suggest: values, description });
  assert.ok(kubeProxyFlags['proxy-mode'].suggest.includes('ipvs'));
});
