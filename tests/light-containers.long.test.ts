import assert from 'node:assert/strict';
import { after, before, suite, test } from 'node:test';
import { stripVTControlCharacters } from 'node:util';
import { eventually } from '@kubelab/component-base/testing';
import { ensureImage } from '../packages/lab/src/drivers/docker/image.ts';
import { visitPage } from './support/control.ts';
import { reserveEngine, startEngine } from './support/engine.ts';
import { must, ownName, TestLab } from './support/lab.ts';
import { TestUser, userUnavailable } from './support/user.ts';

/** Light labs with real nodes. `kubelab demo` only returns after a request has passed through its Ingress, frontend and counter. */
const WAIT_MS = 400_000;
const noEngine = await reserveEngine();

async function checkLightLab(driver: string, kubelab: (line: string) => Promise<string>): Promise<void> {
  assert.match(await kubelab(`up --light --driver ${driver} --nodes 2`), /is ready/);
  assert.match(await kubelab('demo'), /The demo is running/);
  const { members } = await (await visitPage((await kubelab('open')).trim())).read();
  assert.deepEqual(members.flatMap(({ name, isLeader }) => (isLeader ? [name] : [])).toSorted(), [
    'controller-manager-1',
    'scheduler-1',
  ]);

  await kubelab('kill node-1');
  const isLeft = async () => /node-1 +Unknown/.test(stripVTControlCharacters(await kubelab('status')));
  await eventually('the killed node is silent', isLeft, 120_000, 2000);
  assert.match(await kubelab('demo'), /The demo is running: the frontend on node-2, the counter on node-2/);
}

test('a light lab with the netns driver runs containers, and recovers from a killed node', {
  skip: process.getuid?.() === 0 ? noEngine : 'needs root for network namespaces',
  timeout: 900_000,
}, async (t) => {
  const lab = new TestLab('lightns');
  t.after(() => lab.remove());
  await checkLightLab('netns', (line) => lab.ok(line.split(' '), { timeoutMs: WAIT_MS }));
});

suite('a user who is not root, at a terminal', {
  skip: noEngine || (await userUnavailable()),
  timeout: 900_000,
}, () => {
  const name = ownName('lightdocker');
  let user: TestUser;
  let stopEngine = () => Promise.resolve();
  const kubelab = async (line: string) =>
    must(line, await user.type(`./kubelab ${line} --name ${name}`, { timeoutMs: WAIT_MS }));

  before(async () => {
    stopEngine = await startEngine();
    // Build the image first, because creating a base image without a registry needs root.
    await ensureImage(() => undefined);
    user = new TestUser();
    await user.create();
  });
  after(async () => {
    await user.type(`./kubelab down --name ${name}`);
    await user.remove();
    await stopEngine();
  });

  test('a non-root user can start a lab of hollow nodes with "kubelab up --light"', async () => {
    assert.match(await kubelab('up --light'), /is ready/);
    assert.match(await kubelab('status'), /hollow[^]*node-1.*Ready/);
    await kubelab('down');
  });

  test("a non-root user's --light lab runs containers with the docker driver, and recovers from a killed node", () =>
    checkLightLab('docker', kubelab));
});
