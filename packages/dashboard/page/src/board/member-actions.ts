import type { Member, Operation } from '../api/lab.ts';
import { source } from '../api/source.ts';
import { isLessonNode } from '../lesson/lesson-node.ts';
import type { MenuItem } from '../shell/menu.tsx';

/** The actions that are available in the current state of a node or component. */
export function memberActions(
  member: Member | undefined,
  onAct: (member: Member, operation: Operation) => void,
): MenuItem[] {
  if (member === undefined || source.isReadOnly) return [];
  // A lesson cannot continue without its node, so that node only gets the recovery actions.
  const mayFail = !isLessonNode(member);
  const mayHalt = mayFail && member.state === 'running';
  const item = (label: string, operation: Operation, isShown: boolean, isDanger = false) => ({
    label,
    isHidden: !isShown,
    isDanger,
    act: () => onAct(member, operation),
  });
  return [
    item('Kill', 'kill', mayFail && member.state !== 'down', true),
    item('Start', 'start', member.state === 'down'),
    item('Pause', 'pause', mayHalt),
    item('Resume', 'resume', member.state === 'paused'),
    item('Disconnect from the network', 'cut', mayHalt && !member.isCut),
    item('Reconnect', 'reconnect', member.isCut),
    item('Stop gracefully', 'stop', mayHalt),
  ];
}
