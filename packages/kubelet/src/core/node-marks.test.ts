import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseFlags } from '@kubelab/component-base';
import { kubeletFlags } from '../flags.ts';

const parse = (flag: string) =>
  parseFlags(kubeletFlags, { argv: ['--kubeconfig=k', '--node-ip=10.0.0.1', '--client-ca-file=ca', flag] });

test('taints and labels that the API server would reject are invalid flags', () => {
  parse('--register-with-taints=a.example/b=x:NoSchedule,a.example/b:NoExecute');
  parse('--node-labels=a.example/b=x,empty=');
  for (const [flag, problem] of [
    ['--register-with-taints=a.example/b/c=x:NoSchedule', /invalid taint .*a valid label key/],
    ['--register-with-taints=a=-x:NoSchedule', /invalid taint .*a valid label must/],
    ['--register-with-taints=a:Never', /expected key=value:effect/],
    ['--register-with-taints=a=1:NoSchedule,a=2:NoSchedule', /must be unique/],
    ['--node-labels=a b=c', /invalid label "a b=c"/],
  ] as const)
    assert.throws(() => parse(flag), problem);
});
