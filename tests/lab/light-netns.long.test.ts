import { test } from 'node:test';
import { engineUnavailable } from '../support/engine.ts';
import { TestLab } from '../support/lab.ts';
import { checkLightLab, WAIT_MS } from '../support/light-containers.ts';

/**
 * This test needs Docker to be installed. It does not have to reserve the host's Docker engine, because each
 * node runs its own engine.
 */
const noEngine = await engineUnavailable();

test('a light lab with the netns driver runs containers, and recovers from a killed node', {
  skip: process.getuid?.() === 0 ? noEngine : 'needs root for network namespaces',
  timeout: 900_000,
}, async (t) => {
  const lab = new TestLab('lightns');
  t.after(() => lab.remove());
  await checkLightLab('netns', (line) => lab.ok(line.split(' '), { timeoutMs: WAIT_MS }));
});
