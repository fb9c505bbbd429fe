import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { reserveEngine, startEngine } from '../support/engine.ts';
import { findBusybox, writeTestImage } from '../support/test-image.ts';
import { PLAYS } from './plays.ts';
import { playsUnavailable, scriptOf, titleOf, Workspace } from './workspace.ts';

const skip = playsUnavailable() || (await reserveEngine());

/** Replaces the manual's default ports in `script` with the ports that the lab actually uses. */
async function withPortsOf({ folder }: Workspace, script: string): Promise<string> {
  const path = join(folder, 'up.log');
  if (!existsSync(path)) return script;
  const printed = await readFile(path, 'utf8');
  const web = /kubelab\.localhost:(\d+)/.exec(printed)?.[1];
  const registry = /docker push localhost:(\d+)/.exec(printed)?.[1];
  assert.ok(web !== undefined && registry !== undefined, printed);
  return script.replaceAll(':6080', `:${web}`).replaceAll('localhost:5000', `localhost:${registry}`);
}

suite('manual pages that share a lab', { skip }, () => {
  const workspace = new Workspace();
  let stopEngine = () => Promise.resolve();

  before(async () => {
    stopEngine = await startEngine();
    await workspace.prepare('netns');
    await writeTestImage(join(workspace.folder, 'web.tar'), String(findBusybox()), { name: 'web:1' });
    await workspace.run(`docker load --input web.tar
      ./kubelab up 2>&1 | tee up.log
      kubectl create deployment web --image=web:1 --replicas=2 --port=8080
      kubectl rollout status deployment/web --timeout=2m`);
  });
  after(async () => {
    await workspace.run(await withPortsOf(workspace, 'docker rmi web:1 localhost:5000/web:1 || true'));
    await workspace.clear();
    await stopEngine();
  });

  for (const play of PLAYS.filter(({ lab }) => lab === 'usual'))
    test(titleOf(play), async () => void (await workspace.run(await withPortsOf(workspace, scriptOf(play)))));
});
