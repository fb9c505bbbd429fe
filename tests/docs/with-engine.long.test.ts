// needs: engine
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { reserveEngine, startEngine } from '../support/engine.ts';
import { findBusybox, writeTestImage } from '../support/test-image.ts';
import { PLAYS } from './plays.ts';
import { playsUnavailable, scriptOf, titleOf, Workspace } from './workspace.ts';

const skip = playsUnavailable() || (await reserveEngine());

suite("manual pages that use the machine's Docker engine", { skip }, () => {
  const workspace = new Workspace();
  let stopEngine = () => Promise.resolve();
  let withPorts = (script: string) => script;

  before(async () => {
    stopEngine = await startEngine();
    await workspace.prepare('netns');
    await writeTestImage(join(workspace.folder, 'web.tar'), String(findBusybox()), { name: 'web:1' });
    await workspace.run('docker load --input web.tar');
    withPorts = await workspace.up('--light');
  });
  after(async () => {
    await workspace.run(withPorts('docker rmi web:1 localhost:5000/web:1 || true'));
    await workspace.clear();
    await stopEngine();
  });

  for (const play of PLAYS.filter(({ lab }) => lab === 'engine'))
    test(titleOf(play), async () => void (await workspace.run(withPorts(scriptOf(play)))));
});
