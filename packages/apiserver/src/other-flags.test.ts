import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseFlags } from '@kubelab/component-base';
import { FLAGS } from './flags.ts';
import { OTHER_FLAGS } from './other-flags.ts';

const parse = (argv: readonly string[]) => parseFlags(OTHER_FLAGS, { argv });

test('unsupported kube-apiserver flags are rejected with a reason, unless they would have no effect', () => {
  // Pass the flags exactly as kubeadm writes them.
  parse(['--allow-privileged=true', '--kubelet-preferred-address-types=InternalIP,ExternalIP,Hostname']);
  assert.throws(() => parse(['--tracing-config-file=t.yaml']), /not supported: traces are not recorded/);
  assert.throws(
    () => parse(['--egress-selector-config-file', 'e.yaml']),
    /not supported: .*reached directly/,
  );
  assert.throws(() => parse(['--profiling']), /not supported: use a Node\.js profiler/);
});

test('flags that have an effect are not listed as unsupported', () => {
  assert.deepEqual(
    Object.keys(OTHER_FLAGS).filter((name) => name in FLAGS),
    [],
  );
});

test('the error for a rejected flag gives its reason and the accepted value', () => {
  assert.throws(() => parse(['--request-timeout=5m']), /request timeout .*accepted value: 1m0s/);
  assert.throws(() => parse(['--goaway-chance=0.01']), /rebalance clients/);
  assert.throws(() => parse(['--emulated-version=1.30']), /cannot emulate another version/);
});
