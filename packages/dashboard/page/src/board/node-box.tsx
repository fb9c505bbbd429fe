import { isNodeReady } from '@kubelab/api/conditions';
import { memo } from 'preact/compat';
import { podState, type PodTone } from '../../../src/core/pod-state.ts';
import type { Member } from '../api/lab.ts';
import { Menu, type MenuItem } from '../shell/menu.tsx';
import { notifyOnError } from '../shell/notices.tsx';
import { Cells, type CellsProps } from './cells.tsx';
import { memberActions, KillOrStart, troubleOf } from './members.tsx';
import { cordon, drain } from './node-actions.tsx';
import type { NodeObject, PodObject } from './types.ts';

/** The actions to offer. None is offered for the past. */
export interface Allowed {
  readonly control: boolean;
  readonly cordon: boolean;
  readonly drain: boolean;
}

export interface NodeProps extends Omit<CellsProps, 'hasNames'> {
  readonly node: NodeObject;
  readonly member: Member | undefined;
  readonly may: Allowed;
  /** False if the pods cannot be listed. */
  readonly arePodsKnown: boolean;
}

interface Props extends NodeProps {
  readonly hasNames: boolean;
  readonly isRoomy: boolean;
  /** With very many nodes, each node is drawn as just a name and a bar that is split by pod state. */
  readonly isBar: boolean;
  readonly onPickNode: (node: NodeObject) => void;
}

export const NodeBox = memo((props: Props) => {
  const { node, member, pods, hasNames, isRoomy, may, arePodsKnown, lit, onPick, onPickNode } = props;
  const { name } = node.metadata;
  const ready = isNodeReady(node);
  const isCordoned = node.spec?.unschedulable === true;
  const isDown = member !== undefined && troubleOf(member) !== undefined;
  const word = wordOf(ready, isCordoned, member);
  const classes = `node${ready ? '' : ' is-silent'}${isDown || !ready ? ' is-down' : ''}`;
  const tone = ready && !isDown ? (isCordoned ? 'starting' : 'ready') : 'failing';
  if (props.isBar) {
    const litCount = pods.filter(({ metadata }) => lit?.has(metadata.uid ?? '') === true).length;
    return (
      <section class={`${classes}${litCount > 0 ? ' is-lit' : ''}`} data-node={name}>
        <button type="button" class="node-bar plain" onClick={() => onPickNode(node)} title={name}>
          <span class={`lamp tone-${tone}`} />
          <b>{name}</b>
          <small>{!arePodsKnown ? '' : lit === undefined ? pods.length : litCount}</small>
          <PodBar pods={pods} />
        </button>
      </section>
    );
  }
  return (
    <section class={classes} aria-label={`Node ${name}`} data-node={name}>
      <header class="node-head">
        <span class={`lamp tone-${tone}`} />
        <button type="button" class="node-name plain" onClick={() => onPickNode(node)} title={name}>
          {name}
        </button>
        {isRoomy && <span class="node-word">{word}</span>}
        <span class="acts">
          {may.control && isRoomy && member !== undefined && <KillOrStart member={member} />}
          <Menu label={`More actions for ${name}`} items={nodeActions(props)}>
            ⋯
          </Menu>
        </span>
      </header>
      {arePodsKnown && <Cells pods={pods} node={node} hasNames={hasNames} lit={lit} onPick={onPick} />}
    </section>
  );
});

export function nodeActions({ node, member, may }: NodeProps): MenuItem[] {
  const isCordoned = node.spec?.unschedulable === true;
  const isUp = member === undefined || troubleOf(member) === undefined;
  return [
    ...(may.control && member !== undefined ? memberActions(member) : []),
    {
      label: isCordoned ? 'Uncordon' : 'Cordon',
      isHidden: !may.cordon,
      act: () => notifyOnError(() => cordon(node, !isCordoned)),
    },
    { label: 'Drain', isHidden: !may.drain || !isUp, act: () => notifyOnError(() => drain(node)) },
  ];
}

const TONES: readonly PodTone[] = ['ready', 'done', 'starting', 'waiting', 'leaving', 'failing'];

function PodBar({ pods }: { pods: readonly PodObject[] }) {
  const counts = Map.groupBy(pods, (pod) => podState(pod).tone);
  return (
    <span class="pod-bar">
      {TONES.map((tone) => {
        const { length } = counts.get(tone) ?? [];
        return length === 0 ? null : <i key={tone} class={`tone-${tone}`} style={{ flexGrow: length }} />;
      })}
    </span>
  );
}

function wordOf(ready: boolean, isCordoned: boolean, member: Member | undefined): string {
  if (member?.state === 'down') return ready ? 'just went down' : 'down';
  if (member?.state === 'paused') return 'paused';
  if (member?.isCut === true) return 'cut off';
  if (!ready) return 'not ready';
  return isCordoned ? 'cordoned' : '';
}
