import { errorMessage } from '@kubelab/component-base/errors';
import { fieldOf } from '@kubelab/inspect/recording';
import { useEffect, useRef, useState } from 'preact/hooks';
import { podState } from '../../../src/core/pod-state.ts';
import type { KubeObject } from '../api/live-list.ts';
import { listAt, moment, readShown } from '../api/moment.ts';
import { poll } from '../api/poll.ts';
import { useStore } from '../api/store.ts';
import { link } from '../shell/route.ts';
import { collectionPath, findKind, idOf, type Kind, kinds, objectParts, objectPath } from './kinds.ts';
import { useShowMore } from '../shell/show-more.tsx';

interface Place {
  readonly kind: Kind | undefined;
  readonly label: string;
  readonly object: KubeObject;
}

const REFRESH_MS = 3000;
/** Limits the length of an owner chain. The chains that Kubernetes itself creates are shorter. */
const CHAIN_MAX = 6;
const CHILDREN_AT_ONCE = 24;
/** The resources that each kind creates. */
const CHILDREN: Readonly<Record<string, readonly string[]>> = {
  'deployments.apps': ['replicasets.apps'],
  'replicasets.apps': ['pods'],
  'statefulsets.apps': ['pods', 'persistentvolumeclaims'],
  'daemonsets.apps': ['pods'],
  'jobs.batch': ['pods'],
  'cronjobs.batch': ['jobs.batch'],
  services: ['endpointslices.discovery.k8s.io'],
};

/** Shows a row of columns, with the object's owners on the left and its dependents on the right. */
export function Owners({ kind, object }: { kind: Kind; object: KubeObject }) {
  const list = useStore(kinds);
  const at = useStore(moment);
  const [columns, setColumns] = useState<readonly (readonly Place[])[]>([]);
  const [failure, setFailure] = useState<string | undefined>();
  const latest = useRef(object);
  latest.current = object;
  useEffect(
    () =>
      poll(async (signal) => {
        const self: Place = { kind, label: kind.kind, object: latest.current };
        const failures: string[] = [];
        const report = (error: unknown) => void failures.push(errorMessage(error));
        const children = async (places: readonly Place[]) =>
          (await childrenOf(places, list).catch(report)) ?? [];

        const [up, down] = await Promise.all([ownersOf(self.object, list, report), children([self])]);
        const grandchildren = await children(down);
        if (signal.aborted) return undefined;
        setFailure(failures[0]);
        setColumns([...up, [self], down, grandchildren].filter((column) => column.length > 0));
        return REFRESH_MS;
      }),
    [object.metadata.uid, list, at],
  );
  if (columns.length < 2 && failure === undefined) return null;
  return (
    <section class="card block">
      <h2>Owners and dependents</h2>
      {failure !== undefined && <p class="quiet">Some could not be read: {failure}</p>}
      <div class="chain">
        {columns.map((column, index) => (
          <Column key={index} places={column} uid={object.metadata.uid} />
        ))}
      </div>
    </section>
  );
}

function Column({ places, uid }: { places: readonly Place[]; uid: string | undefined }) {
  const [shown, more] = useShowMore(places, CHILDREN_AT_ONCE, 'objects');
  return (
    <ul>
      {shown.map((place) => (
        <li key={place.object.metadata.uid}>
          <PlaceLink place={place} isHere={place.object.metadata.uid === uid} />
        </li>
      ))}
      {more && <li>{more}</li>}
    </ul>
  );
}

function PlaceLink({ place: { kind, label, object }, isHere }: { place: Place; isHere: boolean }) {
  const { name, namespace } = object.metadata;
  const tone = kind !== undefined && idOf(kind) === 'pods' ? podState(object).tone : undefined;
  const text = (
    <>
      <small>
        {tone !== undefined && <span class={`lamp tone-${tone}`} />} {label}
      </small>
      {name}
    </>
  );
  if (kind === undefined || isHere) return <span class={`place${isHere ? ' is-here' : ''}`}>{text}</span>;
  return (
    <a class="place" href={link(objectParts(kind, namespace, name))}>
      {text}
    </a>
  );
}

/** Returns the object's chain of owners, starting with the top-level owner. */
async function ownersOf(
  object: KubeObject,
  list: readonly Kind[],
  report: (error: unknown) => undefined,
): Promise<Place[][]> {
  const columns: Place[][] = [];
  let current = object;
  for (let depth = 0; depth < CHAIN_MAX; depth++) {
    const { namespace, ownerReferences = [] } = current.metadata;
    const owner = ownerReferences.find(({ controller }) => controller === true) ?? ownerReferences[0];
    if (owner === undefined) break;
    const kind = findKind(list, owner.apiVersion, owner.kind);
    const found =
      kind === undefined
        ? undefined
        : await readShown<KubeObject>(
            objectPath(kind, kind.namespaced ? namespace : undefined, owner.name),
          ).catch(report);
    // Another object of the same name is not the owner.
    const real = found?.metadata.uid === owner.uid ? found : undefined;
    columns.unshift([{ kind: real && kind, label: owner.kind, object: real ?? { metadata: owner } }]);
    if (real === undefined) break;
    current = real;
  }
  return columns;
}

/** Returns the dependents of objects that have the same kind and namespace. */
async function childrenOf(places: readonly Place[], list: readonly Kind[]): Promise<Place[]> {
  const [first] = places;
  if (first?.kind === undefined) return [];
  const { namespace } = first.object.metadata;
  const uids = new Set(places.map(({ object }) => object.metadata.uid));
  const wanted = (fieldOf(CHILDREN, idOf(first.kind)) ?? []) as readonly string[];
  const found = wanted.flatMap((id) => list.filter((each) => idOf(each) === id));

  const lists = await Promise.all(
    found.map(async (child) => {
      const items = await listAt<KubeObject>(collectionPath(child, namespace), moment.value);
      const own = items.filter(({ metadata }) =>
        metadata.ownerReferences?.some((each) => uids.has(each.uid)),
      );
      return own.map((each): Place => ({ kind: child, label: child.kind, object: each }));
    }),
  );
  // Hide the empty ReplicaSets that are left over from a Deployment's earlier rollouts.
  return lists
    .flat()
    .filter(({ object: child }) => (child as { spec?: { replicas?: number } }).spec?.replicas !== 0);
}
