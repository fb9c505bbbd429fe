import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { suite, test } from 'node:test';
import { engineUnavailable } from '../support/engine.ts';
import { ROOT } from '../support/lab.ts';
import { PLAYS } from './plays.ts';
import { playsUnavailable, scriptOf, titleOf, Workspace } from './workspace.ts';

// These tests do not reserve the machine's Docker engine. The netns driver needs Docker's binaries, but no
// running engine.
const skip = playsUnavailable() || (await engineUnavailable());

suite('documentation pages that create their own labs', { skip }, () => {
  for (const play of PLAYS.filter(({ lab }) => lab === 'none' || typeof lab === 'object')) {
    const needsUpstream = play.page === 'docs/upstream.md' && !existsSync(join(ROOT, '.cache/upstream/bin'));
    test(titleOf(play), { skip: needsUpstream && 'Kubernetes is not installed' }, async (t) => {
      const workspace = new Workspace();
      t.after(() => workspace.clear());
      await workspace.prepare(typeof play.lab === 'object' ? play.lab.own : 'hollow', play.isSmall);
      if (play.lab !== 'none') await workspace.run(scriptOf(play));
      else
        await workspace.run(
          `ip link set lo up; ip address add 10.0.0.1/24 dev lo\n${scriptOf(play)}`,
          'unshare',
          '--net',
        );
    });
  }
});
