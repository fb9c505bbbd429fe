import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { test, type TestContext } from 'node:test';
import { must } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import { ROOT } from '../support/lab.ts';
import { labTraces } from '../support/traces.ts';

/** Starts a process that creates a lab, prints the progress and then the API's address, and waits. */
async function startOwner(t: TestContext) {
  const folder = await mkdtemp(join(tmpdir(), 'kubelab-owner-'));
  const name = `owner-${randomBytes(4).toString('hex')}`;
  const script = `
    import { createLab } from ${JSON.stringify(join(ROOT, 'packages/cli/src/library/index.ts'))};
    const lab = await createLab({ name: '${name}', light: true, onOutput: console.log });
    console.log('API', JSON.parse(await lab.kubelab('labs', '--json')).find((each) => each.name === lab.name).server);
    setInterval(() => {}, 1000);`;
  const owner = spawn(process.execPath, ['--input-type=module', '-e', script], {
    env: { ...process.env, TMPDIR: folder },
    detached: true,
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  t.after(() => owner.kill());

  return {
    pid: must(owner.pid),
    async line(pattern: RegExp) {
      for await (const line of createInterface({ input: owner.stdout })) if (pattern.test(line)) return line;
      return assert.fail(`no line matches ${pattern}`);
    },
    async leavesNothing() {
      await once(owner, 'exit');
      const homes = async () => (await readdir(folder)).filter((each) => each.startsWith('kubelab-'));
      await eventually('its folder is deleted', async () => (await homes()).length === 0, 120_000);
      await eventually('its processes have exited', async () => (await labTraces(name)).length === 0, 60_000);
      await rm(folder, { recursive: true });
    },
  };
}

test('a test lab takes no well-known port, and is removed after Ctrl+C', { timeout: 300_000 }, async (t) => {
  const owner = await startOwner(t);
  assert.match(await owner.line(/^API /), /:2\d{4}$/);

  process.kill(-owner.pid, 'SIGINT');
  await owner.leavesNothing();
});

test('a test lab is removed if its owner is killed while it starts', { timeout: 300_000 }, async (t) => {
  const owner = await startOwner(t);
  await owner.line(/Creating certificates/);

  process.kill(owner.pid, 'SIGKILL');
  await owner.leavesNothing();
});
