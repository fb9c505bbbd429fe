import { isMemberPod } from '@kubelab/api/pods';
import { leadersOf } from '@kubelab/inspect/members';
import type { RefObject } from 'preact';
import { useCallback, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { layoutBoard } from '../../../src/core/board-layout.ts';
import { summarize } from '../../../src/core/summary.ts';
import { countWorkloads, selects, workloadOf } from '../../../src/core/workloads.ts';
import { type Lab, labAt, lab as labStore, type Member } from '../api/lab.ts';
import { moment } from '../api/moment.ts';
import { session } from '../api/session.ts';
import { source } from '../api/source.ts';
import { useStore } from '../api/store.ts';
import { useCan } from '../api/use-can.ts';
import { useObjects } from '../api/use-objects.ts';
import { Problems } from '../objects/problems.tsx';
import { Boundary } from '../shell/boundary.tsx';
import { Button } from '../shell/button.tsx';
import { Command } from '../shell/command.tsx';
import { Cells } from './cells.tsx';
import { DemoCard } from './demo.tsx';
import { doubtOf } from './doubt.ts';
import { useMayControl } from './faults.tsx';
import { Members } from './members.tsx';
import { drains } from './node-actions.tsx';
import { type Allowed, NodeBox } from './node-box.tsx';
import { NodeCard, PodCard } from './pick-card.tsx';
import { RecordedStopwatch, Stopwatches } from './stopwatch-card.tsx';
import { type LeaseObject, type NodeObject, PATHS, type PodObject, type ServiceObject } from './types.ts';
import { type Lit, Workloads } from './workloads.tsx';

/**
 * The start page: nodes with their pods, the control plane beside them, and a stopwatch when something fails.
 */
export function BoardPage() {
  const nodes = useObjects<NodeObject>(PATHS.nodes);
  const pods = useObjects<PodObject>(PATHS.pods);
  const podItems = useMemo(() => pods.items.filter((pod) => !isMemberPod(pod)), [pods.items]);
  const services = useObjects<ServiceObject>(PATHS.services);
  const leases = useObjects<LeaseObject>(PATHS.leases);
  const at = useStore(moment);
  const present = useStore(labStore);
  const lab = useMemo(() => labAt(present, at), [present, at]);
  const leaders = useMemo(
    () => leadersOf(lab?.members ?? [], leases.isOld ? [] : leases.items),
    [lab, leases],
  );
  // The past can be viewed but not changed.
  const isLive = at === undefined && !source.isReadOnly;
  const may = useAllowed(isLive);
  // A recording has the state of every moment, even of an outage.
  const doubt = doubtOf(isLive ? lab : undefined, nodes, pods);
  const isOld = doubt !== undefined || (!source.isReadOnly && (nodes.isOld || pods.isOld));
  const error = nodes.error ?? pods.error;

  const [choice, setChoice] = useState<Lit | undefined>();
  const [picked, setPicked] = useState<{ kind: 'pod' | 'node'; uid: string } | undefined>();
  const [zoom, setZoom] = useState(0);
  const [box, widthPx] = useWidth();

  const byNode = useGroups(podItems);
  const sorted = useMemo(() => nodes.items.toSorted(compareNodes), [nodes.items]);
  const workloads = useMemo(() => countWorkloads(podItems), [podItems]);
  const lit = useMemo(() => litPods(choice, podItems), [choice, podItems]);
  const summary = useMemo(() => summarize(nodes.items, podItems), [nodes.items, podItems]);
  const layout = layoutBoard({
    widthPx,
    zoom,
    podCounts: sorted.map(({ metadata }) => byNode.get(metadata.name)?.length ?? 0),
  });
  const members = useMembers(lab);
  const hasNames = layout.density === 'names';
  const unplaced = byNode.get('') ?? NO_PODS;

  const onPick = useCallback((pod: PodObject) => {
    setPicked({ kind: 'pod', uid: pod.metadata.uid ?? '' });
    const { key } = workloadOf(pod);
    setChoice((before) => (before?.key === key ? before : { key }));
  }, []);
  const onPickNode = useCallback(
    (node: NodeObject) => setPicked({ kind: 'node', uid: node.metadata.uid ?? '' }),
    [],
  );
  const isPicked = ({ metadata }: PodObject | NodeObject) => metadata.uid === picked?.uid;
  const pickedPod = picked?.kind === 'pod' ? podItems.find(isPicked) : undefined;
  const pickedNode = picked?.kind === 'node' ? nodes.items.find(isPicked) : undefined;
  const onClose = () => {
    setPicked(undefined);
    setChoice(undefined);
  };

  return (
    <>
      <header class="board-head">
        <h1 class="headline">
          {doubt?.headline ?? summary.headline}
          <small>{doubt?.detail ?? (pods.isLoaded ? summary.detail : ' ')}</small>
        </h1>
        <div class="zoom">
          <Button
            aria-label="Zoom out"
            disabled={layout.density === 'bars'}
            onClick={() => setZoom(zoom - 1)}
          >
            −
          </Button>
          <Button
            aria-label="Zoom in"
            disabled={layout.density === 'names'}
            onClick={() => setZoom(zoom + 1)}
          >
            +
          </Button>
        </div>
      </header>
      {/* If the whole lab is unreachable, the page already says so. */}
      {error !== undefined && present?.error?.isTemporary !== true && error.code !== 401 && (
        <div class="notices">
          <p class="notice is-bad">{error.message}</p>
          {error.code === 403 && (
            <p>
              <a class="button" href="#/objects">
                Open the objects{session.value.namespace && ` in namespace ${session.value.namespace}`}
              </a>
            </p>
          )}
        </div>
      )}
      <div class="board">
        <div ref={box} class={isOld ? 'is-old' : ''}>
          <div
            class={`nodes is-${layout.density}${lit === undefined ? '' : ' is-lighting'}`}
            style={{ '--columns': String(layout.columns) }}
          >
            {/* Wait for the pods, because they would otherwise be animated as new ones. */}
            {(pods.isLoaded || pods.error !== undefined ? sorted : []).map((node) => (
              <NodeBox
                key={node.metadata.name}
                node={node}
                member={members.get(node.metadata.name)}
                pods={byNode.get(node.metadata.name) ?? NO_PODS}
                hasNames={hasNames}
                isRoomy={layout.isRoomy}
                isBar={layout.density === 'bars'}
                may={may}
                arePodsKnown={pods.isLoaded}
                lit={lit}
                onPick={onPick}
                onPickNode={onPickNode}
              />
            ))}
          </div>
          {unplaced.length > 0 && (
            <section
              class={`unplaced is-${layout.density === 'bars' ? 'dots' : layout.density}${lit === undefined ? '' : ' is-lighting'}`}
            >
              <p class="label">Waiting for a node</p>
              <Cells pods={unplaced} hasNames={hasNames} lit={lit} onPick={onPick} />
            </section>
          )}
          <Drains />
          {!isOld && <DemoCard workloads={workloads} />}
          {pods.isLoaded && (
            <Workloads workloads={workloads} services={services.items} choice={choice} onChoose={setChoice} />
          )}
          {/* When a node fails or is back, the earlier result no longer holds. */}
          <Boundary>
            {isLive && pods.isLoaded && doubt === undefined && <Problems key={summary.headline} />}
          </Boundary>
        </div>
        <aside class="aside">
          {source.replay !== undefined && <RecordedStopwatch replay={source.replay} />}
          <Stopwatches />
          {pickedPod !== undefined && (
            <PodCard
              pod={pickedPod}
              node={nodes.items.find(({ metadata }) => metadata.name === pickedPod.spec?.nodeName)}
              onClose={onClose}
            />
          )}
          {pickedNode !== undefined && (
            <NodeCard
              node={pickedNode}
              member={members.get(pickedNode.metadata.name)}
              pods={byNode.get(pickedNode.metadata.name) ?? NO_PODS}
              lit={lit}
              onPick={onPick}
              may={may}
              arePodsKnown={pods.isLoaded}
              onClose={onClose}
            />
          )}
          {lab !== undefined && <Members lab={lab} leaders={leaders} mayControl={may.control} />}
        </aside>
      </div>
    </>
  );
}

/** Shows what each drain is waiting for. */
function Drains() {
  return (
    <div class="notices" role="status">
      {[...useStore(drains)].map(([node, { text, command, stop }]) => (
        <div key={node} class="notice drain-notice">
          <p>{text}</p>
          <Command text={command} />
          <Button onClick={() => stop.abort()}>Stop draining</Button>
        </div>
      ))}
    </div>
  );
}

function useAllowed(isLive: boolean): Allowed {
  const control = useMayControl() && isLive;
  const cordon = useCan({ verb: 'patch', resource: 'nodes' }) === true && isLive;
  const drain = useCan({ verb: 'create', resource: 'pods', subresource: 'eviction' }) === true && cordon;
  return useMemo(() => ({ control, cordon, drain }), [control, cordon, drain]);
}

const NO_PODS: readonly PodObject[] = [];

/**
 * Returns the nodes' members by name. They keep their identity until one changes, so that no node is
 * re-rendered.
 */
function useMembers(lab: Lab | undefined): ReadonlyMap<string, Member> {
  const nodes = lab?.members.filter(({ kind }) => kind === 'node') ?? [];
  return useMemo(() => new Map(nodes.map((member) => [member.name, member])), [JSON.stringify(nodes)]);
}

/**
 * Groups pods by node. If a node's pods have not changed, its previous array is reused, so that the node is
 * not re-rendered.
 */
function useGroups(pods: readonly PodObject[]): ReadonlyMap<string, readonly PodObject[]> {
  const last = useRef<ReadonlyMap<string, readonly PodObject[]>>(new Map());
  return useMemo(() => {
    const groups = Map.groupBy(pods, (pod) => pod.spec?.nodeName ?? '');
    last.current = new Map(
      [...groups].map(([node, list]) => {
        const sorted = list.sort(comparePods);
        const before = last.current.get(node);
        const isSame = before?.length === sorted.length && sorted.every((pod, i) => pod === before[i]);
        return [node, isSame ? before : sorted];
      }),
    );
    return last.current;
  }, [pods]);
}

function comparePods(a: PodObject, b: PodObject): number {
  return (
    (a.metadata.namespace ?? '').localeCompare(b.metadata.namespace ?? '') ||
    a.metadata.name.localeCompare(b.metadata.name)
  );
}

/** `localeCompare` with options would create a collator for each comparison. */
const BY_NUMBER = new Intl.Collator(undefined, { numeric: true });

function compareNodes(a: NodeObject, b: NodeObject): number {
  return BY_NUMBER.compare(a.metadata.name, b.metadata.name);
}

function litPods(choice: Lit | undefined, pods: readonly PodObject[]): ReadonlySet<string> | undefined {
  if (choice === undefined) return undefined;
  const isChosen = (pod: PodObject) =>
    choice.service === undefined
      ? workloadOf(pod).key === choice.key
      : pod.metadata.namespace === choice.service.metadata.namespace &&
        selects(choice.service.spec?.selector, pod.metadata.labels);
  return new Set(pods.filter(isChosen).map(({ metadata }) => metadata.uid ?? ''));
}

/** Returns a ref and the width of its element, which is updated on resize. */
function useWidth(): [RefObject<HTMLDivElement | null>, number] {
  const box = useRef<HTMLDivElement>(null);
  const [widthPx, setWidth] = useState(1000);
  useLayoutEffect(() => {
    const element = box.current;
    if (element === null) return undefined;
    setWidth(element.clientWidth);
    const observer = new ResizeObserver(([entry]) => setWidth(entry?.contentRect.width ?? 1000));
    observer.observe(element);
    return () => observer.disconnect();
  }, []);
  return [box, widthPx];
}
