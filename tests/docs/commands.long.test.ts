import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { engineUnavailable } from '../support/engine.ts';
import { findBusybox, writeTestImage } from '../support/test-image.ts';
import { PLAYS } from './plays.ts';
import { playsUnavailable, scriptOf, titleOf, Workspace } from './workspace.ts';

const skip = playsUnavailable() || (await engineUnavailable());

suite('manual pages that share a lab', { skip }, () => {
  const workspace = new Workspace();
  let withPorts = (script: string) => script;

  before(async () => {
    await workspace.prepare('netns');
    await writeTestImage(join(workspace.folder, 'web.tar'), String(findBusybox()), { name: 'web:1' });
    withPorts = await workspace.up('--apiservers 1');
    await workspace.run(`./kubelab load web.tar
      kubectl create deployment web --image=web:1 --replicas=2 --port=8080
      kubectl rollout status deployment/web --timeout=2m`);
  });
  after(() => workspace.clear());

  for (const play of PLAYS.filter(({ lab }) => lab === 'usual'))
    test(titleOf(play), async () => void (await workspace.run(withPorts(scriptOf(play)))));
});
