import type { Member, Operation } from '../api/lab.ts';
import { source } from '../api/source.ts';
import type { MenuItem } from '../shell/menu.tsx';

/** The actions that are possible in a member's present state. */
export function memberActions(
  member: Member | undefined,
  onAct: (member: Member, operation: Operation) => void,
): MenuItem[] {
  if (member === undefined || source.isReadOnly) return [];
  const isRunning = member.state === 'running';
  const item = (label: string, operation: Operation, isShown: boolean, isDanger = false) => ({
    label,
    isHidden: !isShown,
    isDanger,
    act: () => onAct(member, operation),
  });
  return [
    item('Kill', 'kill', member.state !== 'down', true),
    item('Start', 'start', member.state === 'down'),
    item('Pause', 'pause', isRunning),
    item('Resume', 'resume', member.state === 'paused'),
    item('Cut off from the others', 'cut', isRunning && !member.isCut),
    item('Reconnect', 'reconnect', member.isCut),
    item('Stop in good order', 'stop', isRunning),
  ];
}
