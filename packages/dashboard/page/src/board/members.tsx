import { type Leaders, roleOf } from '@kubelab/inspect/members';
import type { Lab, Member, Operation } from '../api/lab.ts';
import { isLessonNode } from '../lesson/lesson-node.ts';
import { Button } from '../shell/button.tsx';
import { Menu, type MenuItem } from '../shell/menu.tsx';
import { act, LABELS } from './faults.tsx';

const GROUPS: readonly (readonly [title: string, kinds: readonly string[]])[] = [
  ['etcd', ['etcd']],
  ['API servers', ['apiserver']],
  ['Controller managers', ['controller-manager']],
  ['Schedulers', ['scheduler']],
  ['Other components', ['addons', 'lb', 'images', 'dashboard']],
];

interface Props {
  readonly lab: Lab;
  readonly leaders: Leaders;
  readonly mayControl: boolean;
}

/** The control plane components, each with its role and actions. */
export function Members({ lab, leaders, mayControl }: Props) {
  if (lab.members.length === 0) return null;
  return (
    <section class={`members card${lab.error === undefined ? '' : ' is-old'}`} aria-label="Control plane">
      {GROUPS.map(([title, kinds]) => {
        const members = lab.members.filter(({ kind }) => kinds.includes(kind));
        return members.length === 0 ? null : (
          <div key={title}>
            <h2 class="label">{title}</h2>
            {members.map((member) => (
              <MemberRow key={member.name} member={member} leaders={leaders} mayControl={mayControl} />
            ))}
          </div>
        );
      })}
    </section>
  );
}

function MemberRow({ member, leaders, mayControl }: { member: Member } & Omit<Props, 'lab'>) {
  const role = roleOf(member, leaders);
  const state = troubleOf(member);
  const { store } = member;
  return (
    <div class={`member${member.state === 'down' ? ' is-down' : ''}`} data-member={member.name}>
      <span class={`lamp tone-${toneOf(member)}`} />
      <span class="name">{member.name}</span>
      <span class={`role${role === 'leader' ? ' leads' : ''}`}>
        {state ?? [role, store && `term ${store.term} · index ${store.index}`].filter(Boolean).join(' · ')}
      </span>
      <Menu label={`Actions for ${member.name}`} items={mayControl ? memberActions(member) : []}>
        ⋯
      </Menu>
    </div>
  );
}

export function toneOf({ state, isCut }: Member): string {
  return state === 'running' && !isCut ? 'ready' : state === 'down' ? 'failing' : 'starting';
}

/** Returns the state of a member that does not work normally. */
export function troubleOf({ state, isCut }: Member): string | undefined {
  return state !== 'running' ? state : isCut ? 'cut off' : undefined;
}

/** The button next to a node's or component's menu, for its most common action. */
export function KillOrStart({ member }: { member: Member }) {
  const isDown = member.state === 'down';
  if (!isDown && (member.state !== 'running' || isLessonNode(member))) return null;
  const operation = isDown ? 'start' : 'kill';
  return (
    // The button may have changed its meaning between the clicks of a double click.
    <Button
      class={isDown ? '' : 'is-quiet is-danger'}
      onClick={(event) => event.detail > 1 || act(member, operation)}
    >
      {LABELS[operation]}
    </Button>
  );
}

/** Returns the actions that are available in the current state of a node or component. */
export function memberActions(member: Member): MenuItem[] {
  // A lesson cannot continue if the node that it runs on fails. For that node, the menu offers only recovery
  // actions.
  const mayFail = !isLessonNode(member);
  const mayHalt = mayFail && member.state === 'running';
  const available: readonly (readonly [Operation, boolean])[] = [
    ['kill', mayFail && member.state !== 'down'],
    ['start', member.state === 'down'],
    ['pause', mayHalt],
    ['resume', member.state === 'paused'],
    ['cut', mayHalt && !member.isCut],
    ['reconnect', member.isCut],
    ['stop', mayHalt],
  ];
  return available
    .filter(([, isAvailable]) => isAvailable)
    .map(([operation]) => ({
      label: LABELS[operation],
      isDanger: operation === 'kill',
      act: () => act(member, operation),
    }));
}
