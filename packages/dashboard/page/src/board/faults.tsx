import { FAULTS } from '@kubelab/inspect/members';
import { ApiError } from '../api/http.ts';
import { lab, type Member, type Operation, operate } from '../api/lab.ts';
import { Store, useStore } from '../api/store.ts';
import { CONTROL_LAB, useCan } from '../api/use-can.ts';
import { Command, commandLine } from '../shell/command.tsx';
import { confirmAction } from '../shell/dialog.tsx';
import { notifyDone, notifyOnError } from '../shell/notices.tsx';

export const LABELS: Readonly<Record<Operation, string>> = {
  kill: 'Kill',
  start: 'Start',
  pause: 'Pause',
  resume: 'Resume',
  cut: 'Disconnect from the network',
  reconnect: 'Reconnect',
  stop: 'Stop gracefully',
};
const DONE = { ...FAULTS, start: 'started', resume: 'resumed', reconnect: 'reconnected' };
const UNDO: Partial<Record<Operation, Operation>> = {
  kill: 'start',
  stop: 'start',
  pause: 'resume',
  cut: 'reconnect',
};

/** The command that brings back a member that the dashboard needs, after the user has disabled it here. */
export const rescue = new Store<string | undefined>(undefined);
/** The operations that have been requested, and have not finished. */
const pending = new Set<string>();

/** Reports whether the user can act on the lab's members now. */
export function useMayControl(): boolean {
  const isKnown = useStore(lab)?.error === undefined;
  return useCan(CONTROL_LAB) === true && isKnown;
}

/** Applies an operation to a member, and reports the result. The lab times the recovery from a fault. */
export function act(member: Member, operation: Operation): void {
  const command = commandLine('kubelab', operation, member.name);
  if (pending.has(command)) return;

  pending.add(command);
  notifyOnError(async () => {
    try {
      if (await perform(member, operation)) notifyDone(`${member.name} was ${DONE[operation]}.`, command);
    } finally {
      pending.delete(command);
    }
  });
}

/** Returns false if the user has declined, or if the result is not known because the dashboard is gone. */
async function perform({ name, kind, runsControl }: Member, operation: Operation): Promise<boolean> {
  const isNeeded = kind === 'dashboard' || runsControl === true;
  const undo = isNeeded && UNDO[operation] && commandLine('kubelab', UNDO[operation], name);
  if (!undo) return operate(name, operation).then(() => true);

  const warning = (
    <>
      <p>The dashboard needs {name}, so you cannot undo this here. To undo it, run:</p>
      <Command text={undo} />
    </>
  );
  if (!(await confirmAction(`${LABELS[operation]}: ${name}`, LABELS[operation], warning))) return false;

  rescue.set(undo);
  await operate(name, operation).catch((error: unknown) => {
    if (error instanceof ApiError && error.isTemporary) return;
    rescue.set(undefined);
    throw error;
  });
  return false;
}
