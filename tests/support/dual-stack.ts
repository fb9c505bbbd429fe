import assert from 'node:assert/strict';
import { isIPv6 } from 'node:net';
import { join } from 'node:path';
import { eventually } from '@kubelab/component-base/testing';
import { addressesOf, checkAnswers, gatewayFor } from './gateways.ts';
import { checkHostNames } from './host-server.ts';
import { installedKubectls, type TestLab } from './lab.ts';
import { findBusybox, TEST_IMAGE, writeTestImage } from './test-image.ts';

const kubectl = [...installedKubectls(['1.33', '1.32', '1.31', '1.30']).values()][0];
const busybox = findBusybox();

/** Returns the reason why `checkIpFamily` cannot run on this machine, or false. */
export function ipFamiliesUnavailable(): string | false {
  if (process.getuid?.() !== 0) return 'needs root for network namespaces';
  if (kubectl === undefined) return 'no kubectl is installed';
  return busybox === undefined ? 'no static busybox is installed' : false;
}

/** By default, the test image listens only on IPv4. */
const SERVE = 'trap "exit 0" TERM; httpd -f -p "[::]:8080" -h /www & wait';
const manifest = (ipFamilyPolicy: string) => `
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers:
        - name: web
          image: ${TEST_IMAGE}
          command: [sh, -c, '${SERVE}']
          env: [{name: POD_IPS, valueFrom: {fieldRef: {fieldPath: status.podIPs}}}]
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  ipFamilyPolicy: ${ipFamilyPolicy}
  selector: {app: web}
  ports: [{port: 80, targetPort: 8080}]
`;

export const FAMILIES = [
  { family: 'dual', policy: 'RequireDualStack', addresses: [/^10\./, /^fd00:/] },
  { family: 'ipv6', policy: 'SingleStack', addresses: [/^fd00:/] },
];

/**
 * Starts the lab with this IP family, and checks that pods reach a Service at each of its addresses and that
 * DNS returns all of them. Then checks that a Gateway and an Ingress have a working address in each family.
 */
export async function checkIpFamily(
  lab: TestLab,
  driver: string,
  { family, policy, addresses }: (typeof FAMILIES)[number],
): Promise<void> {
  lab.kubectlPath = kubectl ?? 'kubectl';
  const few = ['--nodes', '2', '--etcd', '1', '--apiservers', '1', '--timings', 'kubernetes'];
  await lab.ok(['up', '--driver', driver, '--ip-family', family, ...few], { timeoutMs: 400_000 });
  const archive = join(lab.home, 'web.tar');
  await writeTestImage(archive, busybox ?? '');
  await lab.ok(['load', archive]);
  await lab.kubectlOk(['apply', '-f', '-'], { input: manifest(policy) });
  await lab.kubectlOk(['rollout', 'status', 'deployment/web', '--timeout=120s']);
  const found = await lab.kubectlOk(['get', 'service', 'web', '-o', 'jsonpath={.spec.clusterIPs[*]}']);
  const clusterIps = found.trim().split(' ');
  assert.equal(clusterIps.length, addresses.length);
  const inPod = (script: string) => lab.kubectlOk(['exec', 'deployment/web', '--', 'sh', '-c', script]);
  await checkHostNames(inPod);
  const podIps = (await inPod('echo $POD_IPS')).trim().split(',');
  const names = await inPod('nslookup web.default.svc.cluster.local');
  for (const [index, address] of clusterIps.entries()) {
    assert.match(address, addresses[index] ?? /never/);
    assert.match(podIps[index] ?? '', addresses[index] ?? /never/);
    assert.ok(names.includes(address), names);
    const ask = `printf 'GET /cgi-bin/who HTTP/1.0\\r\\n\\r\\n' | nc -w 3 ${address} 80 | tail -1`;
    // Wait until both endpoints have responded, which proves that a request reached the other node.
    const isComplete = async () => {
      const answers = await inPod(`for i in $(seq 20); do ${ask}; done`);
      return new Set(answers.match(/^web-\S+/gm)).size === 2;
    };
    await eventually(`both pods answer at ${address}`, isComplete, 60_000);
  }
  await lab.kubectlOk(['apply', '-f', '-'], { input: gatewayFor('web', 'web') });
  await lab.kubectlOk(['create', 'ingress', 'web', '--rule=/*=web:80']);
  for (const object of ['gateway/web', 'ingress/web']) {
    const assigned = await addressesOf(lab, object);
    assert.deepEqual(assigned.map(isIPv6), clusterIps.map(isIPv6));
    for (const address of assigned) await checkAnswers(lab, 'web', address);
  }
}
