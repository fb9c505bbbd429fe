import { imageWaitOf } from '@kubelab/inspect/image-wait';
import { keyOf } from '@kubelab/inspect/objects';
import { memo } from 'preact/compat';
import { podState, podStateText } from '../../../src/core/pod-state.ts';
import { workloadOf } from '../../../src/core/workloads.ts';
import type { NodeObject, PodObject } from './types.ts';
import { useEffect, useRef, useState } from 'preact/hooks';

export interface CellsProps {
  readonly pods: readonly PodObject[];
  readonly node?: NodeObject;
  readonly hasNames: boolean;
  readonly lit: ReadonlySet<string> | undefined;
  readonly onPick: (pod: PodObject) => void;
}

export function Cells({ pods, node, hasNames, lit, onPick }: CellsProps) {
  const shown = useExitAnimation(pods);
  return (
    <div class="cells">
      {shown.map(({ item, isGone, isNew }) => (
        <Cell
          key={keyOf(item)}
          pod={item}
          imageWait={imageWaitOf(item, node)}
          hasName={hasNames}
          isGone={isGone}
          isNew={isNew}
          isLit={lit?.has(keyOf(item)) === true}
          onPick={onPick}
        />
      ))}
      {shown.length === 0 && hasNames && <span class="cells-empty">No pods</span>}
    </div>
  );
}

interface CellProps {
  readonly pod: PodObject;
  readonly imageWait: string | undefined;
  readonly hasName: boolean;
  readonly isGone: boolean;
  readonly isNew: boolean;
  readonly isLit: boolean;
  readonly onPick: (pod: PodObject) => void;
}

const Cell = memo(({ pod, imageWait, hasName, isGone, isNew, isLit, onPick }: CellProps) => {
  const [{ tone }, word] = [podState(pod), podStateText(pod)];
  const { name, namespace } = pod.metadata;
  const classes = `cell tone-${tone}${isGone ? ' is-gone' : ''}${isNew ? ' is-new' : ''}${isLit ? ' is-lit' : ''}`;
  const state = imageWait === undefined ? word : `${word}, ${imageWait}`;
  return (
    <button
      type="button"
      class={classes}
      title={`${namespace}/${name}\n${state}`}
      aria-label={`Pod ${name}, ${state}`}
      onClick={() => onPick(pod)}
    >
      {hasName && (
        <>
          <span class="lamp" />
          <span class="cell-name">{shortName(pod)}</span>
          {tone !== 'ready' && <span class="cell-word">{word}</span>}
          {imageWait !== undefined && <small class="image-wait">{imageWait}</small>}
        </>
      )}
    </button>
  );
});

/** Returns the pod's name without the pod template hash that a Deployment's pods share. */
function shortName(pod: PodObject): string {
  const { name } = pod.metadata;
  const workload = workloadOf(pod);
  return workload.kind === 'Deployment' ? `${workload.name}-${name.slice(name.lastIndexOf('-') + 1)}` : name;
}

const LINGER_MS = 260;

/**
 * Returns the items plus any that were just removed, so that their removal can be animated. `isNew` marks
 * items that were added after the first render.
 */
function useExitAnimation(items: readonly PodObject[]) {
  const last = useRef(items);
  const first = useRef(new Set(items.map(keyOf)));
  const [gone, setGone] = useState<readonly PodObject[]>([]);
  useEffect(() => {
    const here = new Set(items.map(keyOf));
    const left = last.current.filter((item) => !here.has(keyOf(item)));
    last.current = items;
    if (left.length === 0) return undefined;
    setGone((before) => [...before.filter((item) => !here.has(keyOf(item))), ...left]);
    const timer = setTimeout(
      () => setGone((before) => before.filter((item) => !left.includes(item))),
      LINGER_MS,
    );
    return () => clearTimeout(timer);
  }, [items]);
  const here = new Set(items.map(keyOf));
  const removed = gone.filter((item) => !here.has(keyOf(item)));
  return [
    ...items.map((item) => ({ item, isGone: false, isNew: !first.current.has(keyOf(item)) })),
    ...removed.map((item) => ({ item, isGone: true, isNew: false })),
  ];
}
