/**
 * Prints the facts for `real/kubeadm-init.yaml`. Run it as root, with kubeadm on `PATH`. kubeadm gets no
 * network, and empty folders in place of the machine's.
 */
import { execFileSync } from 'node:child_process';
import { parse, stringify } from 'yaml';
import { type AnyObject, KUBECONFIGS, kubeconfigFacts, listFiles, objectFacts } from './facts.ts';

const SCRIPT = `
for folder in /etc /root /run /var/lib; do mount -t tmpfs none $folder; done
hostname controlplane
ip link set lo up
ip address add 192.0.2.10/32 dev lo
cat >/root/config.yaml <<END
apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
localAPIEndpoint: {advertiseAddress: 192.0.2.10}
bootstrapTokens: [{token: abcdef.0123456789abcdef}]
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
kubernetesVersion: $(kubeadm version -o short | grep -o '^v[0-9.]*')
END
run() { kubeadm init "$@" --config /root/config.yaml; }
run --dry-run --skip-phases preflight
echo '[end]'
# A dry run writes its files to another folder, but these phases use the real paths.
rm -r /etc/kubernetes
for phase in 'certs all' 'kubeconfig all' 'etcd local' 'control-plane all'; do run phase $phase >&2; done
# It writes the kubelet's files, and then finds no init system to start the kubelet.
run phase kubelet-start >&2
${listFiles('controlplane')}
for file in ${KUBECONFIGS.join(' ')}; do echo "[kubeconfig] $file"; cat $file; done
`;

const output = execFileSync('unshare', ['--net', '--mount', '--uts', 'sh', '-ec', SCRIPT], {
  encoding: 'utf8',
  env: { PATH: process.env.PATH, HOME: '/root' },
});
const sections = (heading: RegExp) => [
  ...output.matchAll(new RegExp(`${heading.source}\\n([^]*?)(?=^\\[|$(?![^]))`, 'gm')),
];

const written = sections(/action CREATE .*\n.*Attached object:/);
const pods = sections(/Would write file ".*\/manifests\/.*/).map(([, text = '']) => {
  const { metadata, spec } = parse(text) as { metadata: { name: string }; spec: object };
  const name = `${metadata.name}-controlplane`;
  return { kind: 'Pod', metadata: { ...metadata, name }, spec: { ...spec, nodeName: 'controlplane' } };
});
const objects = [...written.map(([, text = '']) => parse(text) as unknown), ...pods] as AnyObject[];

const marks = [...output.matchAll(/by adding the (label|taint)s:? \[(.*)\]/g)].flatMap(
  ([, type, list = '']) =>
    list.split(' ').map((each) => `Node controlplane: ${type} ${each}${type === 'label' ? '=' : ''}`),
);

const facts = [
  ...marks,
  ...objectFacts(objects),
  ...(output.match(/^file .*/gm) ?? []),
  ...sections(/\[kubeconfig\] (\/etc\S+)/).flatMap(([, file = '', text = '']) => kubeconfigFacts(file, text)),
];
// The phase kubelet-finalize, which needs a running kubelet, replaces this certificate with the path of a
// file.
const lasting = facts.filter((fact) => !fact.includes('kubelet.conf: certificate'));
const version = /Using Kubernetes version: (\S+)/.exec(output)?.[1];
process.stdout.write(`# Written by record-kubeadm.ts with kubeadm ${version}.\n`);
process.stdout.write(stringify(lasting.toSorted(), { lineWidth: 0 }));
