import { errorMessage } from '@kubelab/component-base/errors';
import { useEffect, useState } from 'preact/hooks';
import { podState } from '../../../src/core/pod-state.ts';
import type { KubeObject } from '../api/live-list.ts';
import { listAt, moment, readShown } from '../api/moment.ts';
import { useStore } from '../api/store.ts';
import { link } from '../shell/route.ts';
import { collectionPath, findKind, type Kind, kinds, objectParts, objectPath } from './kinds.ts';

interface Place {
  readonly kind: Kind | undefined;
  readonly label: string;
  readonly object: KubeObject;
}

const REFRESH_MS = 3000;
/** Limits the length of an owner chain. The chains that Kubernetes itself creates are shorter. */
const CHAIN_MAX = 6;
const CHILDREN_MAX = 24;
/** The resources that each kind creates. */
const CHILDREN: Readonly<Record<string, readonly string[]>> = {
  deployments: ['replicasets'],
  replicasets: ['pods'],
  statefulsets: ['pods', 'persistentvolumeclaims'],
  daemonsets: ['pods'],
  jobs: ['pods'],
  cronjobs: ['jobs'],
  services: ['endpointslices'],
};

/** Shows a row of columns, with the object's owners on the left and its dependents on the right. */
export function Owners({ kind, object }: { kind: Kind; object: KubeObject }) {
  const list = useStore(kinds);
  const at = useStore(moment);
  const [columns, setColumns] = useState<readonly (readonly Place[])[]>([]);
  const [failure, setFailure] = useState<string | undefined>();
  useEffect(() => {
    let isOver = false;
    const look = async () => {
      const self: Place = { kind, label: kind.kind, object };
      const failures: string[] = [];
      const report = (error: unknown) => void failures.push(errorMessage(error));
      const children = async (place: Place) => (await childrenOf(place, list).catch(report)) ?? [];
      const [up, down] = await Promise.all([ownersOf(object, list, report), children(self)]);
      const grandchildren = (await Promise.all(down.map(children))).flat();
      if (isOver) return;
      setFailure(failures[0]);
      setColumns([...up, [self], down, grandchildren].filter((column) => column.length > 0));
    };
    void look();
    const timer = setInterval(() => void look(), REFRESH_MS);
    return () => {
      isOver = true;
      clearInterval(timer);
    };
  }, [object.metadata.uid, list, at]);
  if (columns.length < 2 && failure === undefined) return null;
  return (
    <section class="card block">
      <h2>Owners and dependents</h2>
      {failure !== undefined && <p class="quiet">Some could not be read: {failure}</p>}
      <div class="chain">
        {columns.map((column) => (
          <ul key={column[0]?.object.metadata.uid}>
            {column.slice(0, CHILDREN_MAX).map((place) => (
              <li key={place.object.metadata.uid}>
                <PlaceLink place={place} isHere={place.object.metadata.uid === object.metadata.uid} />
              </li>
            ))}
            {column.length > CHILDREN_MAX && <li class="quiet">and {column.length - CHILDREN_MAX} more</li>}
          </ul>
        ))}
      </div>
    </section>
  );
}

function PlaceLink({ place: { kind, label, object }, isHere }: { place: Place; isHere: boolean }) {
  const { name, namespace } = object.metadata;
  const tone = kind?.resource === 'pods' ? podState(object).tone : undefined;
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
    columns.unshift([{ kind: found && kind, label: owner.kind, object: found ?? { metadata: owner } }]);
    if (found === undefined) break;
    current = found;
  }
  return columns;
}

async function childrenOf({ kind, object }: Place, list: readonly Kind[]): Promise<Place[]> {
  const { uid, namespace } = object.metadata;
  const found = (CHILDREN[kind?.resource ?? ''] ?? []).flatMap((resource) =>
    list.filter((each) => each.resource === resource),
  );
  const lists = await Promise.all(
    found.map(async (child) => {
      const items = await listAt<KubeObject>(collectionPath(child, namespace), moment.value);
      const own = items.filter(({ metadata }) => metadata.ownerReferences?.some((each) => each.uid === uid));
      return own.map((each): Place => ({ kind: child, label: child.kind, object: each }));
    }),
  );
  // Hide the empty ReplicaSets that are left over from a Deployment's earlier rollouts.
  return lists
    .flat()
    .filter(({ object: child }) => (child as { spec?: { replicas?: number } }).spec?.replicas !== 0);
}
