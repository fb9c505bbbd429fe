// needs: engine
import assert from 'node:assert/strict';
import { after, before, suite, test } from 'node:test';
import { ensureImage } from '../../packages/lab/src/drivers/docker/image.ts';
import { reserveEngine, startEngine } from '../support/engine.ts';
import { must, ownName } from '../support/lab.ts';
import { checkLightLab, WAIT_MS } from '../support/light-containers.ts';
import { TestUser, userUnavailable } from '../support/user.ts';

/** Tests `--light` labs, run by a non-root user who has access to the machine's Docker engine. */
const noEngine = await reserveEngine();

suite('a non-root user at a terminal', {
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
    // Without --yes, the command waits for a confirmation, because the demo has stored data.
    await kubelab('down --yes');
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
