import assert from 'node:assert/strict';
import { unpackedText, unpackRecording } from '@kubelab/inspect/recording-file';
import { namesIn } from '../support/recording.ts';
import { labOf } from './driver-part.ts';
import type { Guest } from './guest.ts';
import { ARCHIVES } from './home-disk.ts';
import { checkDown, checkUp, onlyPod } from './lab-checks.ts';
import { step } from './steps.ts';
import { USER } from './system-disk.ts';
import { KEEPER } from './workloads.ts';

const PASSWORD = 'guest-password-4711';

/** Tests `trace`, `why`, `save`, `reset` and `record` with the `docker` driver, as a non-root user. */
export function commandsPart(guest: Guest): void {
  const lab = labOf(guest, 'docker', USER.name);
  const { cluster } = lab;
  const kubelab = (words: string) => guest.ok(USER.name, `./kubelab ${words}`);
  const inKeeper = async (line: string) => cluster.exec(await onlyPod(lab, 'keeper'), line);
  const secrets = () => cluster.kubectl(['get', 'secrets', '--output=name']);

  step('the node image is loaded from the host', () => guest.loadImage());
  checkUp(lab);

  step('trace follows a Deployment to its container, and why finds it healthy', async () => {
    await kubelab(`load ${ARCHIVES.web.path}`);
    await cluster.create(...KEEPER);
    await onlyPod(lab, 'keeper');
    assert.match(
      await kubelab('trace deployment/keeper'),
      /creates replicaset\/keeper[^]*binds pod\/keeper[^]*starts the container main/,
    );
    const { explanation } = JSON.parse(await kubelab('why deployment keeper --json'));
    assert.equal(explanation, null);
  });

  step('reset restores objects, and files that only root can read', async () => {
    await inKeeper('echo saved >/data/file && chmod 600 /data/file');
    await kubelab('save one');
    await inKeeper('echo changed >/data/file; echo added >/data/later');
    await cluster.kubectl(['create', 'secret', 'generic', 'later', `--from-literal=password=${PASSWORD}`]);
    await kubelab('reset one --wait 15m');
    assert.equal(await inKeeper('cat /data/*; stat -c %u:%a /data/file'), 'saved\n0:600\n');
    assert.equal(await secrets(), '');
  });

  step('the reset is undone', async () => {
    await kubelab('reset before-reset --wait 15m');
    assert.equal(await inKeeper('cat /data/*'), 'changed\nadded\n');
    assert.equal(await secrets(), 'secret/later\n');
  });

  step('a recording contains the objects and the container logs, but no Secret values', async () => {
    await inKeeper(`echo "logged in with ${PASSWORD}" >/proc/1/fd/1`);
    await kubelab('record ~/run.html');
    const html = await guest.ok(USER.name, 'cat ~/run.html');
    assert.deepEqual(namesIn(unpackRecording(html), '/api/v1/namespaces/default/secrets'), ['later']);
    const text = unpackedText(html);
    assert.ok(text.includes('logged in with'), "the container's log is missing");
    for (const form of [PASSWORD, btoa(PASSWORD)]) assert.ok(!text.includes(form), `${form} is in the file`);
  });

  checkDown(lab);
}
