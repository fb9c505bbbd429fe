import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { realClock, silentLogger } from '@kubelab/component-base';
import { COMPOSE_LABELS, ContainerLab, LABELS } from '@kubelab/lab/docker';
import type { Site } from '@kubelab/lab/saves';
import { onlyPrograms } from '@kubelab/lab/testing';
import { containerLab, saveComposeLab, showContainers } from './released.ts';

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
