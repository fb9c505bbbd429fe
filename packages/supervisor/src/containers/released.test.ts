import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test, type TestContext } from 'node:test';
import { realClock, silentLogger } from '@kubelab/component-base';
import { COMPOSE_LABELS, ContainerLab, LABELS } from '@kubelab/lab/docker';
import type { Site } from '@kubelab/lab/saves';
import { onlyPrograms } from '@kubelab/lab/testing';
import {
  containerLab,
  containerSite,
  HostRoutes,
  isOfCompose,
  saveComposeLab,
  showContainers,
  shownMember,
  usageOfContainers,
} from './released.ts';

/** Pretends that this process runs in a container of a lab that has no other containers. Returns a folder. */
function insideLab(t: TestContext, memberLabel: string = LABELS.member): string {
  t.mock.method(ContainerLab.prototype, 'own', async () => ({
    lab: 'a',
    image: 'b',
    filter: [],
    memberLabel,
  }));
  return onlyPrograms(t, { docker: '' });
}

test('containerLab controls the lab that it runs in', async (t) => {
  const control = containerLab(insideLab(t));
  assert.partialDeepStrictEqual(await control.read(), { name: 'a', driver: 'docker', isBusy: false });
  await assert.rejects(control.operate('node-1', 'stop'), /no member "node-1"/);
});

for (const [label, waits] of [
  [LABELS.member, false],
  [COMPOSE_LABELS.service, true],
] as const) {
  test(`saveComposeLab ${waits ? 'waits for a Compose lab' : 'ignores other labs'}`, async (t) => {
    insideLab(t, label);
    const access = t.mock.fn(() => Promise.reject(new Error('etcd is down')));
    const saved = saveComposeLab({ access } as unknown as Site, AbortSignal.abort());
    await (waits ? assert.rejects(saved, { name: 'AbortError' }) : saved);
    assert.equal(access.mock.callCount(), Number(waits));
  });
}

test("showContainers lists the lab's containers, and can be stopped", async (t) => {
  const images = insideLab(t);
  const listed = Promise.withResolvers<string>();
  t.mock.method(ContainerLab.prototype, 'containers', async function (this: ContainerLab) {
    listed.resolve(this.images);
    return [];
  });
  // The folder has no certificates, so no request is sent.
  const server = 'https://127.0.0.1:0';
  t.after(showContainers({ server, pki: images, images, routes: [], clock: realClock, log: silentLogger }));
  assert.equal(await listed.promise, images);
});

/** Returns a container in the released format, which has no `kind`. */
function container(member: string) {
  const network = { networks: [], address: '192.0.2.2', gateway: '192.0.2.1' };
  const run = { state: 'running', pid: 1, command: [], restarts: 0, exitCode: 0 } as const;
  return { id: 'abc1', member, hosted: [], ...network, ...run };
}

test('isOfCompose and shownMember take their released arguments', () => {
  assert.equal(isOfCompose({ memberLabel: COMPOSE_LABELS.service }), true);
  assert.equal(isOfCompose({ memberLabel: LABELS.member }), false);
  assert.deepEqual(shownMember(container('etcd-2')), { name: 'etcd-2', kind: 'etcd', index: 2 });
});

test('usageOfContainers measures the given containers, except nodes', async (t) => {
  onlyPrograms(t, { docker: "echo 'abc|50%|2KiB / 1GiB'" });
  const usage = await usageOfContainers(['etcd-1', 'node-1'].map(container));
  assert.deepEqual(
    usage.map((one) => [one.container, one.cpuNanoCores, one.memoryBytes]),
    [['etcd', 5e8, 2048]],
  );
});

test('HostRoutes adds routes through a running node', async (t) => {
  const folder = onlyPrograms(t, { docker: 'echo "$@" >"$0.args"' });
  await new HostRoutes(['198.51.100.0/24'], silentLogger).follow('image', [container('node-1')]);
  assert.match(readFileSync(`${folder}/docker.args`, 'utf8'), /replace 198.51.100.0\/24 via 192.0.2.2/);
});

test('containerSite uses the given containers, control service and etcd', async (t) => {
  const identity = { ca: 'ca', cert: 'cert', key: 'key' };
  const members = [{ name: 'node-1', kind: 'node', state: 'paused', isCut: false }] as const;
  const operations: string[][] = [];
  const site = containerSite({
    images: onlyPrograms(t, {}),
    containers: async () => ['etcd-1', 'node-1'].map(container),
    storeOf: async () => ({ ...identity, urls: new Map([['etcd-1', 'url']]) }),
    control: {
      read: async () => ({ name: 'a', driver: 'docker', members }),
      operate: async (...args) => void operations.push(args),
    },
  });
  assert.deepEqual(await site.nodes(), { 'node-1': {} });
  assert.deepEqual(await site.access(), { ...identity, urls: ['url'] });
  await site.revive();
  assert.deepEqual(operations, [['node-1', 'resume']]);
});
