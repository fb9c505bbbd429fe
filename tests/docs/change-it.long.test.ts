import { suite } from 'node:test';
import { probeDocker, probeNetns } from '@kubelab/cli';
import { editSteps } from '../support/edit-steps.ts';

const probes = { hollow: { ok: true, why: '' }, netns: await probeNetns(), docker: await probeDocker() };
const LABS = [
  ['hollow', '--light', '--nodes', '3'],
  ['netns'],
  ['netns', '--control-plane', 'pods', '--apiservers', '1', '--nodes', '2'],
  ['docker', '--apiservers', '1'],
] as const;

for (const [driver, ...flags] of LABS) {
  const probe = probes[driver];
  suite(
    `changing the code of a lab with ${[driver, ...flags].join(' ')}`,
    { skip: !probe.ok && probe.why },
    () => editSteps(['--driver', driver, '--timings', 'kubernetes', ...flags]),
  );
}
