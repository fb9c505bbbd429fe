import type { Lab, Member, Operation } from '../api/lab.ts';
import { isLessonNode } from '../lesson/lesson-node.ts';
import { Button } from '../shell/button.tsx';
import { Menu, type MenuItem } from '../shell/menu.tsx';
import { type Leaders, roleOf } from './leaders.ts';
import { source } from '../api/source.ts';

const GROUPS: readonly (readonly [title: string, kinds: readonly string[]])[] = [
  ['etcd', ['etcd']],
  ['API servers', ['apiserver']],
  ['Controller managers', ['controller-manager']],
  ['Schedulers', ['scheduler']],
  ['Other components', ['addons', 'lb', 'images', 'dashboard']],
];

export type Act = (member: Member, operation: Operation) => void;

interface Props {
  readonly lab: Lab;
  readonly leaders: Leaders;
  readonly onAct: Act;
}

/** The control plane components, each with its role and actions. */
export function Members({ lab, leaders, onAct }: Props) {
  return (
    <section class="members card" aria-label="Control plane">
      {GROUPS.map(([title, kinds]) => {
        const members = lab.members.filter(({ kind }) => kinds.includes(kind));
        return members.length === 0 ? null : (
          <div key={title}>
            <h2 class="label">{title}</h2>
            {members.map((member) => (
              <MemberRow key={member.name} member={member} leaders={leaders} onAct={onAct} />
            ))}
          </div>
        );
      })}
    </section>
  );
}

function MemberRow({ member, leaders, onAct }: { member: Member } & Omit<Props, 'lab'>) {
  const role = roleOf(member, leaders);
  const state = member.isCut ? 'cut off' : member.state === 'running' ? undefined : member.state;
  const { store } = member;
  return (
    <div class={`member${member.state === 'down' ? ' is-down' : ''}`} data-member={member.name}>
      <span class={`lamp tone-${toneOf(member)}`} />
      <span class="name">{member.name}</span>
      <span class={`role${role === 'leader' ? ' leads' : ''}`}>
        {state ?? role ?? ''}
        {state === undefined && store !== undefined && ` · term ${store.term} · index ${store.index}`}
      </span>
      <Menu label={`Actions for ${member.name}`} items={memberActions(member, onAct)}>
        ⋯
      </Menu>
    </div>
  );
}

export function toneOf({ state, isCut }: Member): string {
  return state === 'running' && !isCut ? 'ready' : state === 'down' ? 'failing' : 'starting';
}

/** The button next to a node's or component's menu, for its most common action. */
export function KillOrStart({ member, onAct }: { member: Member } & Pick<Props, 'onAct'>) {
  if (member.state === 'down') return <Button onClick={() => onAct(member, 'start')}>Start</Button>;
  if (member.state !== 'running' || isLessonNode(member)) return null;
  return (
    <Button class="is-quiet is-danger" onClick={() => onAct(member, 'kill')}>
      Kill
    </Button>
  );
}

/** Returns the actions that are available in the current state of a node or component. */
export function memberActions(member: Member | undefined, onAct: Act): MenuItem[] {
  if (member === undefined || source.isReadOnly) return [];
  // A lesson cannot continue if the node that it runs on fails. For that node, the menu offers only recovery actions.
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
