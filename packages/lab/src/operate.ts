import type { MemberPlan } from './core/plan.ts';
import { noteFault } from './last-fault.ts';
import { type OpenLab, setDown } from './open.ts';

/** The operations on members that the command line and the dashboard offer. */
export const OPERATIONS = ['kill', 'pause', 'resume', 'start', 'stop', 'cut', 'reconnect'] as const;
export type Operation = (typeof OPERATIONS)[number];

export function isOperation(text: string): text is Operation {
  return (OPERATIONS as readonly string[]).includes(text);
}

/** A member that is stopped on request is recorded first, so that a supervisor which starts in the meantime does not start it again. */
export async function operate(lab: OpenLab, member: MemberPlan, operation: Operation): Promise<void> {
  const { driver } = lab;
  if (['kill', 'pause', 'cut'].includes(operation)) await noteFault(lab.folder.images, member.name);
  switch (operation) {
    case 'kill':
    case 'stop':
      await setDown(lab, (down) => [...down, member.name]);
      return driver[operation](lab, member);
    case 'start':
      await setDown(lab, (down) => down.filter((each) => each !== member.name));
      return driver.start(lab, [member]);
    case 'pause':
    case 'resume':
    case 'cut':
    case 'reconnect':
      return driver[operation](lab, member);
  }
}
