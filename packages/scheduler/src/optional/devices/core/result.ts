/** Converts the chosen devices to the allocation result of a claim. Pure. */
import type { AllocationResult, DeepReadonly, NodeSelector, NodeSelectorTerm } from '@kubelab/api';
import { semanticEqual } from '@kubelab/api';
import type { AnyNode } from '../../../core/node-info.ts';
import type { Choice, Option } from './allocate.ts';
import type { AnyClaim } from './types.ts';

type Results = NonNullable<NonNullable<AllocationResult['devices']>['results']>;
type Configurations = NonNullable<NonNullable<AllocationResult['devices']>['config']>;

export function allocationOf(
  claim: AnyClaim,
  choices: readonly Choice[],
  { node, newShareId }: { readonly node: AnyNode; readonly newShareId: () => string },
): AllocationResult {
  const config = configurationsOf(claim, choices);
  const nodeSelector = selectorOf(choices, node);
  return {
    devices: {
      results: choices.map((choice) => resultOf(choice, newShareId)),
      ...(config.length === 0 ? {} : { config }),
    },
    ...(nodeSelector === undefined ? {} : { nodeSelector }),
  };
}

function resultOf({ option, candidate, share }: Choice, newShareId: () => string): Results[number] {
  const { device, slice } = candidate;
  const { wanted, name: request } = option;
  const { bindingConditions = [], bindingFailureConditions = [] } = device;
  const { tolerations = [] } = wanted;
  const { skipNodeOperations = [] } = slice.spec;
  return {
    request,
    driver: slice.spec.driver,
    pool: slice.spec.pool.name,
    device: device.name,
    ...('adminAccess' in wanted && wanted.adminAccess === true ? { adminAccess: true } : {}),
    ...(tolerations.length === 0
      ? {}
      : { tolerations: tolerations.map((toleration) => ({ ...toleration })) }),
    ...(share === undefined ? {} : { shareID: newShareId() }),
    ...(share === undefined || Object.keys(share).length === 0 ? {} : { consumedCapacity: { ...share } }),
    ...(skipNodeOperations.length === 0 ? {} : { skipNodeOperations: [...skipNodeOperations] }),
    ...(bindingConditions.length === 0 ? {} : { bindingConditions: [...bindingConditions] }),
    ...(bindingFailureConditions.length === 0
      ? {}
      : { bindingFailureConditions: [...bindingFailureConditions] }),
  };
}

/**
 * Returns the driver configuration for the allocation. Each DeviceClass's configuration appears once, and
 * lists the requests that use the class. The claim's own configuration comes last. An entry that applies to
 * all requests lists none.
 */
function configurationsOf(claim: AnyClaim, choices: readonly Choice[]): Configurations {
  const requests = claim.spec.devices?.requests ?? [];
  const chosen = choices.map(({ option }) => option);
  const options = requests.flatMap(
    ({ name }) => chosen.find((option) => option.name === name || option.name.startsWith(`${name}/`)) ?? [],
  );
  const byClass = Map.groupBy(options, ({ deviceClass }) => deviceClass);
  const names = new Set(options.flatMap(({ name }) => [name, name.split('/')[0] ?? '']));
  const limitedTo = (only: readonly string[]) => {
    const isListed = ({ name }: Option) => only.includes(name) || only.includes(name.split('/')[0] ?? '');
    return only.length === 0 || options.every(isListed) ? {} : { requests: [...only] };
  };
  return [
    ...[...byClass].flatMap(([{ spec }, users]) =>
      (spec.config ?? []).map(({ opaque }) => ({
        source: 'FromClass',
        ...limitedTo(users.map(({ name }) => name)),
        ...copied(opaque),
      })),
    ),
    ...(claim.spec.devices?.config ?? [])
      .filter(({ requests: only = [] }) => only.length === 0 || only.some((name) => names.has(name)))
      .map(({ opaque, requests: only = [] }) => ({
        source: 'FromClaim',
        ...limitedTo(only),
        ...copied(opaque),
      })),
  ];
}

function copied(
  opaque: DeepReadonly<Configurations[number]['opaque']>,
): Pick<Configurations[number], 'opaque'> {
  return opaque === undefined ? {} : { opaque: { ...opaque, parameters: { ...opaque.parameters } } };
}

/** Returns a selector for the nodes that can use all of the devices, or undefined if every node can. */
function selectorOf(choices: readonly Choice[], node: AnyNode): NodeSelector | undefined {
  const term: Required<NodeSelectorTerm> = { matchExpressions: [], matchFields: [] };
  for (const { candidate } of choices) {
    const { device, slice } = candidate;
    const place = slice.spec.perDeviceNodeSelection === true ? device : slice.spec;
    if (place.nodeName !== undefined || device.bindsToNode === true) {
      const here = { key: 'metadata.name', operator: 'In', values: [node.metadata.name] };
      return { nodeSelectorTerms: [{ matchFields: [here] }] };
    }
    const [wanted] = place.nodeSelector?.nodeSelectorTerms ?? [];
    for (const part of ['matchExpressions', 'matchFields'] as const)
      for (const rule of wanted?.[part] ?? [])
        if (!term[part]?.some((known) => semanticEqual(known, rule)))
          term[part]?.push({ ...rule, values: [...(rule.values ?? [])] });
  }
  const parts = Object.entries(term).filter(([, rules]) => (rules ?? []).length > 0);
  return parts.length === 0 ? undefined : { nodeSelectorTerms: [Object.fromEntries(parts)] };
}
