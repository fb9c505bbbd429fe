import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, suite } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { ipFamiliesUnavailable } from '../support/dual-stack.ts';
import { addressesOf, askFromHost, checkAnswers, gatewayFor } from '../support/gateways.ts';
import { TestLab } from '../support/lab.ts';
import { prerequisite, test } from '../support/story.ts';
import { findBusybox, TEST_IMAGE, writeTestImage } from '../support/test-image.ts';
import { assertWhyIsSilent } from '../support/why.ts';

/**
 * The nodes use 53 and 10250 themselves, reserve 443 for TLS, and serve the address of the Ingresses
 * on 61080.
 */
const PORTS = [80, 53, 443, 10_250, 61_080];

suite('the addresses of Gateways and Ingresses', { skip: ipFamiliesUnavailable(), timeout: 900_000 }, () => {
  const lab = new TestLab('gateways');
  after(() => lab.remove());
  const apply = (input: string) => lab.kubectlOk(['apply', '-f', '-'], { input });
  const field = (object: string, path: string) => lab.kubectlOk(['get', object, '-o', `jsonpath={${path}}`]);
  const allAddresses = async () =>
    (
      await Promise.all(['gateway/a', 'gateway/b', 'ingress/web'].map((object) => addressesOf(lab, object)))
    ).flat();
  async function checkAll(): Promise<string[]> {
    const addresses = await allAddresses();
    for (const [index, deployment] of ['web', 'other', 'other'].entries())
      await checkAnswers(lab, deployment, addresses[index] ?? '');
    return addresses;
  }

  prerequisite('two Gateways and an Ingress route the same path, each at its own address', async () => {
    await lab.ok(['up', '--driver', 'netns', '--nodes', '3', '--etcd', '1', '--apiservers', '1'], {
      timeoutMs: 400_000,
    });
    const archive = join(lab.home, 'web.tar');
    await writeTestImage(archive, findBusybox() ?? '');
    await lab.ok(['load', archive]);
    for (const name of ['web', 'other']) {
      await lab.kubectlOk(['create', 'deployment', name, `--image=${TEST_IMAGE}`]);
      await lab.kubectlOk(['expose', 'deployment', name, '--port=80', '--target-port=8080']);
    }
    await apply(gatewayFor('a', 'web', PORTS));
    await apply(gatewayFor('b', 'other'));
    await lab.kubectlOk(['create', 'ingress', 'web', '--rule=/*=other:80']);
    assert.equal(new Set(await checkAll()).size, 3);
    await assertWhyIsSilent(lab);
  });

  test('any listener port works, and only on the Gateway that has it', async () => {
    const [a = '', b = ''] = await allAddresses();
    for (const port of PORTS) await checkAnswers(lab, 'web', a, port);
    assert.match(await askFromHost(b, 443), /ECONNREFUSED/);
  });

  test("the nodes' port 80 serves the older Gateway, and an event says so", async () => {
    assert.match(await askFromHost(await field('nodes', '.items[0].status.addresses[0].address')), /^web-/);
    const words = ['get', 'events', '--field-selector=reason=SharedPortConflict,involvedObject.name=b'];
    assert.match(await lab.kubectlOk(words), /TCP 80, Gateway default\/a is served instead of default\/b/);
  });

  test('the class nginx serves an Ingress with its own default backend and authentication server', async () => {
    const [address = ''] = await addressesOf(lab, 'ingress/web');
    const create = (name: string, ...flags: string[]) =>
      lab.kubectlOk([
        'create',
        'ingress',
        name,
        '--class=nginx',
        `--rule=${name}.test/api*=other:80`,
        ...flags,
      ]);
    const authUrl = (path: string) =>
      `--annotation=nginx.ingress.kubernetes.io/auth-url=http://other.default.svc.cluster.local${path}`;
    await create('open', '--default-backend=web:8080', authUrl('/'));
    await create('closed', authUrl('/absent'));
    const answers = (host: string, path: string, wanted: RegExp) =>
      eventually(
        `${host}${path} answers ${wanted}`,
        async () => wanted.test(await askFromHost(address, 80, { path, headers: { host } })),
        30_000,
      );

    await answers('closed.test', '/api', /^500$/);
    await assertWhyIsSilent(lab);
    // The other Ingress has a rule without a host, which would come before a default backend.
    await lab.kubectlOk(['patch', 'ingress/web', '-p', '{"spec":{"ingressClassName":"nginx"}}']);
    await answers('open.test', '/cgi-bin/who', /^web-/);
    await answers('unknown.test', '/cgi-bin/who', /^other-/);
    await lab.kubectlOk(['patch', 'ingress/web', '-p', '{"spec":{"ingressClassName":"kubelab"}}']);
    await lab.kubectlOk(['delete', 'ingress', 'open', 'closed']);
  });

  test('the addresses survive the death of the node that announces one of them', async () => {
    const before = await allAddresses();
    const nodes = (await field('nodes', '.items[*].metadata.name')).trim().split(' ');
    const lists = await Promise.all(nodes.map((node) => lab.ok(['shell', node, '--', 'ip', 'address'])));
    const node = nodes[lists.findIndex((list) => list.includes(` ${before[0]}/32`))] ?? '';
    await lab.ok(['kill', node]);
    assert.deepEqual(await checkAll(), before);
  });

  test('the addresses survive a restart of the lab', async () => {
    const before = await allAddresses();
    await lab.ok(['stop'], { timeoutMs: 200_000 });
    await lab.ok(['start'], { timeoutMs: 400_000 });
    assert.deepEqual(await checkAll(), before);
    await assertWhyIsSilent(lab);
  });

  test('a Gateway says that no address is left, and gets the one of a deleted Gateway', async () => {
    const [, b = ''] = await allAddresses();
    const spec = '{type: LoadBalancer, ports: [{port: 80}]}';
    const others = Array.from(
      { length: 47 },
      (_, i) => `{apiVersion: v1, kind: Service, metadata: {name: s${i}}, spec: ${spec}}`,
    );
    await apply(`---\n${others.join('\n---\n')}`);
    const assigned = async () =>
      (await field('services', '.items[*].status.loadBalancer.ingress[*].ip')).split(' ').length;
    // The last of the 50 belongs to the Ingresses, whose Service is in kube-system.
    await eventually('all addresses are in use', async () => (await assigned()) === 49, 60_000);
    await apply(gatewayFor('late', 'web'));
    const programmed = () => field('gateway/late', '.status.conditions[?(@.type=="Programmed")]');
    const isExplained = async () => /no address is left.*AddressNotAssigned.*False/.test(await programmed());
    await eventually('the condition says why', isExplained, 30_000);
    await lab.kubectlOk(['delete', 'gateway/b']);
    assert.deepEqual(await addressesOf(lab, 'gateway/late'), [b]);
    await checkAnswers(lab, 'web', b);
  });

  test('the Service of the Ingresses is deleted with the last Ingress', async () => {
    await lab.kubectlOk(['delete', 'ingress/web']);
    const isGone = async () =>
      !(await lab.kubectlOk(['get', 'services', '-n', 'kube-system'])).includes('kubelab-ingress');
    await eventually('the Service is gone', isGone, 30_000);
  });
});
