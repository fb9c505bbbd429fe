import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Place, problems } from '../../../testing/problems.ts';

const NODES: Place = ['', 'nodes'];

test('a node can have one pod CIDR per IP family', () => {
  const node = (...podCIDRs: string[]) => ({ spec: { podCIDR: podCIDRs[0], podCIDRs } });
  assert.equal(problems(NODES, node('10.1.0.0/24', 'fd00::/64')), '');
  assert.match(
    problems(NODES, node('10.1.0.0/24', '10.2.0.0/24')),
    /no more than one CIDR for each IP family$/,
  );
  assert.match(
    problems(NODES, node('10.1.0.0/24', '10.1.0.0/24')),
    /no more than one CIDR for each IP family/,
  );
  assert.match(
    problems(NODES, node('10.2.0.0/24'), node('10.1.0.0/24')),
    /may not change podCIDR except from/,
  );
});

test('a kubelet config source must name a ConfigMap key', () => {
  const map = { namespace: 'kube-system', name: 'kubelet', kubeletConfigKey: 'kubelet' };
  const source = (configMap?: object) => problems(NODES, { spec: { configSource: { configMap } } }, {});
  assert.equal(source(map), '');
  assert.match(source(), /^spec\.configSource: .*exactly one reference subfield must be non-nil$/);
  assert.match(source({ ...map, uid: 'u' }), /configMap\.uid: Forbidden: uid must not be set in spec$/);
  assert.match(source({ ...map, name: '' }), /configMap\.name: Required value$/);
  const used = { status: { config: { active: { configMap: map } } } };
  assert.match(problems(NODES, used, {}), /status\.config\.active\.configMap\.uid: Required value/);
});

test('the controllers that disable preemption for resizes are a set of label keys', () => {
  const policy = (...disableResizePreemption: string[]) =>
    problems(NODES, { spec: { podPreemptionPolicy: { disableResizePreemption } } });
  assert.equal(policy('example.com/a', 'b'), '');
  assert.match(policy('a', 'a'), /\[1\]: Duplicate value/);
  assert.match(policy('a b'), /\[0\]: Invalid value/);
});
