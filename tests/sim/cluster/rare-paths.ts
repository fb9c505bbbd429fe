/** The rare paths that the random seeds should reach. The summary reports in how many seeds each one ran. */
import type { KubeObject } from '@kubelab/api';
import { beginsDeletion } from './checks/safety.ts';
import type { Change, State } from './state.ts';
import type { World } from './world/world.ts';

/** Each path should run in at least this share of the seeds. */
export const SHARE_MIN = 0.1;

/** Faults that hit a write reach the most error handling, so they have more weight. */
export const FAULT_WEIGHTS = {
  'crash after a write': 2,
  'pause after a write': 2,
  'lost response': 1,
  'lost response from etcd': 1,
  'failing writes': 2,
  'late watch after a write': 2,
  'write outlives its timeout': 2,
  'pod replaced during a write': 2,
  'late watch': 1,
  'expired watch': 3,
  'late etcd watch': 1,
  'expired etcd watch': 1,
  pause: 1,
  partition: 1,
  'one-way partition': 1,
  restart: 1,
  'hung runtime': 1,
  'node dies': 1,
  'node dies and is deleted': 1,
  'node shuts down': 1,
} as const;

const isOwned = (object?: KubeObject) => object?.metadata.ownerReferences?.[0]?.controller === true;
const isByUser = ({ caller }: Change) => caller?.client === 'user';
const isUpdate = ({ before, after }: Change) => before !== undefined && after !== undefined;
const deletesPod = (change: Change) => change.object.kind === 'Pod' && beginsDeletion(change);
const deletesWith = (finalizer: string) => (change: Change) =>
  isByUser(change) &&
  beginsDeletion(change) &&
  change.object.metadata.finalizers?.includes(finalizer) === true;
const holderOf = (lease?: KubeObject & { spec?: { holderIdentity?: string } }) => lease?.spec?.holderIdentity;

/** These paths count only if etcd commits a matching write, so an attempt that fails does not count. */
const WRITES: Readonly<Record<string, (change: Change) => boolean>> = {
  'user edits an owned object': (change) =>
    isByUser(change) && isOwned(change.before) && change.caller?.request.verb === 'patch',
  'user deletes an owned object that is not a pod': (change) =>
    isByUser(change) && isOwned(change.before) && beginsDeletion(change) && !deletesPod(change),
  'user deletes in the foreground': deletesWith('foregroundDeletion'),
  'user orphans dependents': deletesWith('orphan'),
  'user deletes the namespace': (change) => change.object.kind === 'Namespace' && beginsDeletion(change),
  'user evicts a pod': (change) =>
    deletesPod(change) && change.caller?.request.path.endsWith('/eviction') === true,
  'controller adopts an object': (change) =>
    isUpdate(change) && !isOwned(change.before) && isOwned(change.after),
  'controller releases a pod': (change) =>
    isUpdate(change) &&
    isOwned(change.before) &&
    !isOwned(change.after) &&
    !isByUser(change) &&
    change.controller !== 'garbage-collector',
  'taint evicts a pod': (change) => deletesPod(change) && change.controller === 'taint-eviction-controller',
  'scheduler preempts a pod': (change) =>
    deletesPod(change) && change.caller?.client.startsWith('scheduler') === true,
  'leader changes': (change) =>
    isUpdate(change) && change.object.kind === 'Lease' && holderOf(change.before) !== holderOf(change.after),
};

export const RARE_PATHS = [
  ...Object.keys(FAULT_WEIGHTS),
  ...Object.keys(WRITES),
  'expired watch hides a deletion',
];

export function countRareWrites(world: World, state: State): void {
  state.on('any', (change) => {
    for (const [name, matches] of Object.entries(WRITES)) if (matches(change)) world.count(name);
  });
}
