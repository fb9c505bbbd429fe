import assert from 'node:assert/strict';
import { test } from 'node:test';
import { kubeconfigText } from '@kubelab/pki';
import { kubeconfigWithin, lastLine } from './machine.ts';

test("a lesson check's message is the last line of its output that contains a letter or digit", () => {
  assert.equal(lastLine('=====\n  the Service selects no pod\n=====\n\n'), 'the Service selects no pod');
  assert.equal(lastLine('-----\n'), '');
});

test("a lesson's kubeconfig uses kubeadm's names and the API server's address inside the lab", () => {
  const text = (cluster: string, server: string) =>
    kubeconfigText({ cluster, server, user: 'kubernetes-admin', token: 'v1' });
  assert.equal(
    kubeconfigWithin(text('v1', 'https://127.0.0.1:1'), 'v1', 'https://lb:2'),
    text('kubernetes', 'https://lb:2'),
  );
  const yaml = (name: string) =>
    `- context:\n    cluster: ${name}\n  name: kubernetes-admin@${name}\n- name: learner\n`;
  assert.equal(kubeconfigWithin(yaml('learn'), 'learn', ''), yaml('kubernetes'));
});
