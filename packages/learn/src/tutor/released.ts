/** The entry point `tutor`. As in earlier releases, the caller does not have to handle the buttons. */
import type { OpenLab } from '@kubelab/lab';
import { ended, start } from '../machine.ts';
import { WITHIN_LESSON } from './presence.ts';
import * as current from './serve.ts';

export type { Press } from './serve.ts';

export function serveLab(lab: OpenLab, kubelab: readonly string[], press?: current.Press): Promise<void> {
  if (press !== undefined) return current.serveLab(lab, kubelab, press);
  const command = ['env', `${WITHIN_LESSON}=1`, ...kubelab];
  return current.serveLab(lab, command, async ({ button, skips }, tell) => {
    const flags = [`--name=${lab.plan.name}`, ...(skips ? ['--skip=true'] : [])];
    const child = start([...command, 'learn', ...flags, button]);
    child.stdin.end();
    child.stdout.resume();
    child.stderr.setEncoding('utf8').on('data', tell);
    return (await ended(child)) === 0;
  });
}
