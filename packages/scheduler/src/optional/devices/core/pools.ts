/** Pure functions that collect the devices available to a node from the ResourceSlices of all drivers. */
import {
  type DeepReadonly,
  type Device,
  type DeviceTaintRule,
  nodeSelectorMatcher,
  parseQuantity,
  taintsByRules,
} from '@kubelab/api';
import { compareText } from '@kubelab/component-base/text';
import type { AnyNode } from '../../../core/node-info.ts';
import { type AnyDevice, type AnySlice, type Candidate, deviceId, type Pool } from './types.ts';

type Place = DeepReadonly<Pick<Device, 'nodeName' | 'allNodes' | 'nodeSelector'>>;

function isFor(node: AnyNode, { nodeName, allNodes, nodeSelector }: Place): boolean {
  if (nodeName) return node.metadata.name === nodeName;
  return allNodes === true || (nodeSelector !== undefined && nodeSelectorMatcher(nodeSelector)(node));
}

/** Adds the taints from DeviceTaintRules to the devices of the slices. */
export function withTaints(
  slices: readonly AnySlice[],
  rules: readonly DeepReadonly<DeviceTaintRule>[] = [],
): readonly AnySlice[] {
  if (rules.length === 0) return slices;
  return slices.map((slice) => {
    const { driver, pool, devices } = slice.spec;
    const tainted = devices?.map((device) => {
      const added = taintsByRules(rules, { driver, pool: pool.name, device: device.name });
      return added.length === 0 ? device : { ...device, taints: [...(device.taints ?? []), ...added] };
    });
    return { ...slice, spec: { ...slice.spec, devices: tainted } };
  });
}

/**
 * Returns the pools that have devices for the node, in the order in which they are tried: sorted by name, but
 * with pools that have binding conditions last.
 */
export function poolsFor(node: AnyNode, byPool: ReadonlyMap<string, readonly AnySlice[]>): readonly Pool[] {
  const pools = [...byPool].flatMap(([id, slices]) => {
    const here = slices.filter((slice) => isUsable(slice, node));
    return here.length === 0 ? [] : [poolOf(id, slices, here, node)];
  });
  const mustWait = ({ candidates }: Pool) =>
    candidates.some(({ device }) => device.bindingConditions !== undefined);
  const rank = (pool: Pool) => [Number(mustWait(pool)), ...pool.id.split('/')];
  return pools.toSorted((a, b) => compareLists(rank(a), rank(b)));
}

/** Reports whether the slice applies to the node. Slices with shared counters apply to all nodes. */
function isUsable({ spec }: AnySlice, node: AnyNode): boolean {
  if ((spec.sharedCounters ?? []).length > 0) return true;
  if (spec.perDeviceNodeSelection !== true) return isFor(node, spec);
  return spec.devices?.some((device) => isFor(node, device)) === true;
}

function poolOf(id: string, slices: readonly AnySlice[], here: readonly AnySlice[], node: AnyNode): Pool {
  const empty = { id, candidates: [], devices: [], counters: new Map() };
  if (slices.length !== here[0]?.spec.pool.resourceSliceCount) return { ...empty, state: 'incomplete' };
  const counters = countersOf(slices);
  const devices = slices.flatMap(({ spec }) => spec.devices ?? []);
  const offers = here.filter(({ spec }) => (spec.sharedCounters ?? []).length === 0);
  const names = offers.flatMap(({ spec }) => spec.devices ?? []).map(({ name }) => name);
  if (counters === undefined || new Set(names).size < names.length || !devices.every(hasCounters))
    return { ...empty, state: 'invalid' };
  const candidates: Candidate[] = [];
  const pool: Pool = { id, state: 'ready', candidates, devices, counters };
  for (const slice of offers.toSorted((a, b) => compareText(a.metadata.name, b.metadata.name))) {
    const { driver, devices: own = [], pool: ofSlice, perDeviceNodeSelection } = slice.spec;
    for (const device of own)
      if (perDeviceNodeSelection !== true || isFor(node, device))
        candidates.push({ id: deviceId(driver, ofSlice.name, device.name), device, slice, pool });
  }
  return pool;

  function hasCounters({ consumesCounters = [] }: AnyDevice): boolean {
    return consumesCounters.every(({ counterSet, counters: used }) =>
      Object.keys(used).every((name) => counters?.has(`${counterSet}/${name}`)),
    );
  }
}

/**
 * Returns the amount of each shared counter, keyed by `set/counter`. Returns undefined if two counter sets
 * have the same name.
 */
function countersOf(slices: readonly AnySlice[]): ReadonlyMap<string, bigint> | undefined {
  const sets = slices.flatMap(({ spec }) => spec.sharedCounters ?? []);
  if (new Set(sets.map(({ name }) => name)).size < sets.length) return undefined;
  return new Map(
    sets.flatMap(({ name, counters }) =>
      Object.entries(counters).map(
        ([counter, { value }]) => [`${name}/${counter}`, parseQuantity(value).nanos] as const,
      ),
    ),
  );
}

function compareLists(a: readonly (string | number)[], b: readonly (string | number)[]): number {
  for (const [index, part] of a.entries()) {
    const other = b[index] ?? '';
    if (part !== other) return part < other ? -1 : 1;
  }
  return a.length - b.length;
}
