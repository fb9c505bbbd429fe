import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseFlags } from '@kubelab/component-base';
import { kubeletSettings } from '../children.ts';
import { nodeFlags } from '../flags.ts';
import { kubeletEnvironment, kubeletFiles } from './kubelet-files.ts';

const argv = [
  '--name=node-1',
  '--runtime=containerd',
  '--config-dir=/c',
  '--data-dir=/d',
  '--master=grpcs://a:6444',
];
const more = [
  '--images-endpoint=https://i',
  '--pod-cidr=10.244.9.0/24',
  '--feature-gates=ImageVolume=true',
  '--removed-pod-logs-max=1Mi',
];
const settings = kubeletSettings(
  parseFlags(nodeFlags, { argv: [...argv, ...more] }),
  { nodeIp: '172.18.0.2' },
  ['cpu'],
);
const files = kubeletFiles(settings, ['max-pods=20', 'eviction-hard=memory.available<1Gi'], {
  command: 'node',
  args: ['kubelet.js'],
});

test('every setting of the kubelet is either in its environment or in one of its files', () => {
  const environment = kubeletEnvironment(settings, {});
  const inFiles = Object.keys(settings).filter(
    (flag) => !environment.includes(`_KUBELET_${flag.replaceAll('-', '_').toUpperCase()}=`),
  );
  // When you add a kubelet flag, either pass it in the environment, or add it to both config.yaml and this
  // list. --master is an exception: it is in this list but not in config.yaml, because the kubeconfig holds
  // the server's address.
  const expected = `kubeconfig master hostname-override address port container-runtime-endpoint cluster-dns cluster-domain client-ca-file
    tls-cert-file tls-private-key-file node-lease-duration-seconds node-status-update-frequency pod-manifest-path feature-gates pod-cidr
    eviction-hard eviction-pressure-transition-period image-gc-high-threshold cgroup-root`;
  assert.deepEqual(inFiles.toSorted(), expected.split(/\s+/).toSorted());
  const config = files['/var/lib/kubelet/config.yaml'] ?? '';
  assert.doesNotMatch(config, /undefined|NaN|172\.18/);
  assert.match(config, /^featureGates:\n {2}ImageVolume: true$/m);
  assert.match(config, /^ {2}anonymous:\n {4}enabled: false$[^]*^authorization:\n {2}mode: Webhook$/m);
  assert.match(config, /^podCIDR: 10\.244\.9\.0\/24$/m);
});

test("the user's flags are quoted for systemd", () => {
  assert.equal(
    files['/var/lib/kubelet/kubeadm-flags.env'],
    `KUBELET_KUBEADM_ARGS="--hostname-override=node-1 --max-pods=20 '--eviction-hard=memory.available<1Gi'"\n`,
  );
});
