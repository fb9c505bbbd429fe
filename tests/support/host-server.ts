import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { eventually } from '@kubelab/component-base/testing';

/** Checks that a pod reaches a server on this machine by name. `inPod` runs a command in the test image. */
export async function checkHostNames(inPod: (script: string) => Promise<string>): Promise<void> {
  const found = await inPod('nslookup host.minikube.internal.');
  const [, address] = /^Name:.*\nAddress: (\S+)/m.exec(found) ?? [];
  assert.ok(address !== undefined, found);

  // Listening fails unless the address belongs to this machine.
  await using server = createServer((_, response) => response.end('from the host'));
  await once(server.listen(0, address), 'listening');
  const { port } = server.address() as AddressInfo;
  for (const name of ['host.minikube.internal', 'host.docker.internal'])
    assert.equal(await inPod(`wget -qO- http://${name}:${port}/`), 'from the host');
}

/** Checks that a node, an Ingress and a webhook reach a server on this machine by name. */
export async function checkHostNamesOutsidePods(
  kubectl: (...words: string[]) => Promise<string>,
  onNode: (script: string) => Promise<string>,
): Promise<void> {
  const [address = ''] = (await onNode('getent hosts host.minikube.internal')).split(/\s/);
  await using server = createServer((_, response) => response.end('from the host'));
  await once(server.listen(0, address), 'listening');
  const { port } = server.address() as AddressInfo;
  const get = (words: string) => onNode(`curl -fsS --noproxy '*' -m 5 ${words}`);
  assert.equal(await get(`http://host.docker.internal:${port}/`), 'from the host');

  await kubectl('create', 'service', 'externalname', 'laptop', '--external-name=host.docker.internal');
  await kubectl('create', 'ingress', 'laptop', `--rule=laptop.example/*=laptop:${port}`);
  const node = await kubectl('get', 'nodes', '-o', 'jsonpath={.items[0].status.addresses[0].address}');
  const routed = await eventually(
    'the Ingress responds',
    () => get(`-H Host:laptop.example ${node}`),
    30_000,
  );
  assert.equal(routed, 'from the host');
  await kubectl('delete', 'ingress/laptop', 'service/laptop');

  // An API server that runs on the host connects to loopback. The servers only count the TLS handshakes.
  await using local = createServer();
  await once(local.listen(port, '127.0.0.1'), 'listening');
  let calls = 0;
  for (const each of [server, local]) each.on('clientError', (_, socket) => (calls++, socket.destroy()));
  await using folder = await mkdtempDisposable(join(tmpdir(), 'kubelab-webhook-'));
  const file = join(folder.path, 'webhook.yaml');
  await writeFile(
    file,
    `apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: laptop}
webhooks:
- name: laptop.kubelab.test
  clientConfig: {url: 'https://host.minikube.internal:${port}/'}
  rules: [{apiGroups: [''], apiVersions: [v1], operations: [CREATE], resources: [resourcequotas]}]
  failurePolicy: Ignore
  sideEffects: None
  admissionReviewVersions: [v1]`,
  );
  await kubectl('create', '-f', file);
  const call = () => kubectl('create', 'quota', 'laptop', '--dry-run=server').then(() => calls > 0);
  await eventually('the API server calls the webhook', call, 30_000);
  await kubectl('delete', '-f', file);
}
