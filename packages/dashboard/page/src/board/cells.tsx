import { memo } from 'preact/compat';
import { podState } from '../../../src/core/pod-state.ts';
import { workloadOf } from '../../../src/core/workloads.ts';
import type { PodObject } from './types.ts';
import { useExitAnimation } from './use-lingering.ts';

interface CellsProps {
  readonly pods: readonly PodObject[];
  readonly hasNames: boolean;
  readonly lit: ReadonlySet<string> | undefined;
  readonly onPick: (pod: PodObject) => void;
}

const uidOf = (pod: PodObject) => pod.metadata.uid ?? pod.metadata.name;

export function Cells({ pods, hasNames, lit, onPick }: CellsProps) {
  const shown = useExitAnimation(pods, uidOf);
  return (
    <div class="cells">
      {shown.map(({ item, isGone, isNew }) => (
        <Cell
          key={uidOf(item)}
          pod={item}
          hasName={hasNames}
          isGone={isGone}
          isNew={isNew}
          isLit={lit?.has(uidOf(item)) === true}
          onPick={onPick}
        />
      ))}
      {shown.length === 0 && hasNames && <span class="cells-empty">No pods</span>}
    </div>
  );
}

interface CellProps {
  readonly pod: PodObject;
  readonly hasName: boolean;
  readonly isGone: boolean;
  readonly isNew: boolean;
  readonly isLit: boolean;
  readonly onPick: (pod: PodObject) => void;
}

const Cell = memo(({ pod, hasName, isGone, isNew, isLit, onPick }: CellProps) => {
  const { tone, word } = podState(pod);
  const { name, namespace } = pod.metadata;
  const classes = `cell tone-${tone}${isGone ? ' is-gone' : ''}${isNew ? ' is-new' : ''}${isLit ? ' is-lit' : ''}`;
  return (
    <button
      type="button"
      class={classes}
      title={`${namespace}/${name}\n${word}`}
      aria-label={`Pod ${name}, ${word}`}
      onClick={() => onPick(pod)}
    >
      {hasName && (
        <>
          <span class="lamp" />
          <span class="cell-name">{shortName(pod)}</span>
          {tone !== 'ready' && <span class="cell-word">{word}</span>}
        </>
      )}
    </button>
  );
});

/** The name without the hash of the template, which all pods of a Deployment share. */
export function shortName(pod: PodObject): string {
  const { name } = pod.metadata;
  const workload = workloadOf(pod);
  return workload.kind === 'Deployment' ? `${workload.name}-${name.slice(name.lastIndexOf('-') + 1)}` : name;
}
