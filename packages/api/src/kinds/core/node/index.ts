import { ipFamilyOf } from '@kubelab/component-base/ip';
import {
  duplicate,
  forbidden,
  invalid,
  ratcheted,
  required,
  tooMany,
  unique,
  validateEach,
  withPaths,
} from '../../../field-errors.ts';
import type {
  ConfigMapNodeConfigSource,
  Node,
  NodeConfigSource,
  NodeSpec,
} from '../../../generated/types.ts';
import { semanticEqual } from '../../../helpers/semantic-equal.ts';
import type { KindRules } from '../../../kind-rules.ts';
import { configMapKeyErrors, SUBDOMAIN_CHARACTERS_MAX } from '../../../names.ts';
import { complete } from '../../../schema/index.ts';
import { cidr, cidrWarnings } from '../../shared/addresses.ts';
import {
  aboveZero,
  because,
  dnsLabel,
  dnsSubdomain,
  type Errors,
  qualifiedName,
  requiredAs,
} from '../../shared/checks.ts';
import { validateTaints } from '../../shared/pod-template/affinity.ts';
import { canonicalizeResources, validateAmount } from '../../shared/resources.ts';
import { validateNodeAnnotations } from './annotations.ts';
import { nodeFields } from './fields.ts';
import { nodePrinter } from './table.ts';

export const nodeRules: KindRules<Node> = {
  applyDefaults: defaultNode,
  // Keep the status that the client sent, because a kubelet includes it when it registers its node.
  firstStatus: (node) => node.status ?? {},
  prepareForCreate: prepareStatus,
  prepareForUpdate: dropNodeConfig,
  subresources: { status: prepareStatus },
  validate: validateNode,
  validateStatus: validateNode,
  warnings: nodeWarnings,
  fields: nodeFields,
  printer: nodePrinter,
};

function defaultNode(node: Node): void {
  node.spec ??= {};
  const podCIDRs = podCidrsOf(node.spec);
  if (podCIDRs.length > 0) Object.assign(node.spec, { podCIDR: podCIDRs[0], podCIDRs });
  canonicalizeResources(node.status?.capacity);
  canonicalizeResources(node.status?.allocatable);
  if (node.status?.capacity !== undefined) node.status.allocatable ??= { ...node.status.capacity };
}

/**
 * `podCIDR` repeats the first of `podCIDRs`. If they disagree, it takes precedence, because older clients
 * know only this field.
 */
function podCidrsOf({ podCIDR, podCIDRs = [] }: NodeSpec = {}): string[] {
  return podCIDR && podCIDR !== podCIDRs[0] ? [podCIDR] : podCIDRs;
}

function prepareStatus(node: Node, old?: Node): void {
  dropNodeConfig(node, old);
  // Clients such as `kubectl describe` and scripts expect these fields even on a node without a kubelet.
  const { daemonEndpoints, nodeInfo = {} } = node.status ?? {};
  const kubeletEndpoint = daemonEndpoints?.kubeletEndpoint ?? { Port: 0 };
  complete('NodeSystemInfo', nodeInfo);
  Object.assign((node.status ??= {}), { daemonEndpoints: { kubeletEndpoint }, nodeInfo });
}

/**
 * Drops `spec.configSource` and `status.config`, because kubelets no longer read their configuration from the
 * API. A field that the stored node already has is not dropped.
 */
function dropNodeConfig(node: Node, old?: Node): void {
  if (old?.spec?.configSource === undefined) delete node.spec?.configSource;
  if (old?.status?.config === undefined) delete node.status?.config;
}

function* validateNode(node: Node, old?: Node): Errors {
  yield* validateNodeAnnotations(node.metadata.annotations);
  yield* validateTaints(node.spec?.taints, 'metadata.taints');
  for (const list of ['capacity', 'allocatable'] as const) {
    for (const [name, amount] of Object.entries(node.status?.[list] ?? {})) {
      yield* validateAmount(name, amount, `status.${list}.${name}`);
    }
  }
  yield* ratcheted(validateDeclaredFeatures(node.status?.declaredFeatures ?? []));
  yield* validatePreemptionPolicy(node.spec?.podPreemptionPolicy?.disableResizePreemption ?? []);
  if (old !== undefined) yield* validateNodeUpdate(node, old);
  else yield* aboveZero('metadata.nodeSwapStatus.capacity', node.status?.nodeInfo?.swap?.capacity);
  if (!semanticEqual(podCidrsOf(node.spec), podCidrsOf(old?.spec)))
    yield* validatePodCidrs(podCidrsOf(node.spec));
}

const PREEMPTION_OWNERS_MAX = 20;

/** Each entry names a controller that has disabled preemption for resizes on this node. */
function* validatePreemptionPolicy(owners: readonly string[]): Errors {
  const path = 'spec.podPreemptionPolicy.disableResizePreemption';
  if (owners.length > PREEMPTION_OWNERS_MAX) return yield tooMany(path, owners.length, PREEMPTION_OWNERS_MAX);
  const seen = new Set<string>();
  for (const [owner, at] of withPaths(owners, path)) {
    yield* qualifiedName(at, owner);
    yield* unique(at, owner, seen);
  }
}

const FEATURE_NAME = /^[A-Z][a-zA-Z0-9]*(\/[a-zA-Z][a-zA-Z0-9]*)*$/;
const FEATURE_FORMAT =
  "must start with an UpperCamelCase segment, with subsequent segments separated by '/' (e.g., MyFeature or MyFeature/mySubFeature), " +
  'and contain only alphanumeric characters and slashes';

function* validateDeclaredFeatures(features: readonly string[]): Errors {
  let previous = '';
  for (const [name, at] of withPaths(features, 'status.declaredFeatures')) {
    const wrong = (why: string) => invalid(at, name, `invalid feature name ${JSON.stringify(name)}: ${why}`);
    if (name.length > SUBDOMAIN_CHARACTERS_MAX)
      yield wrong(`must be no more than ${SUBDOMAIN_CHARACTERS_MAX} characters`);
    else if (!FEATURE_NAME.test(name)) yield wrong(FEATURE_FORMAT);
    else if (name === previous) yield duplicate(at, name);
    else if (name < previous) yield invalid(at, name, 'list must be sorted alphabetically');
    previous = name;
  }
}

function* validatePodCidrs(ranges: readonly string[]): Errors {
  const path = 'spec.podCIDRs';
  const found = ranges.flatMap((range, index) => [...cidr(`${path}[${index}]`, range)]);
  yield* found;
  if (ranges.length > 1 && found.length === 0 && new Set(ranges.map(ipFamilyOf)).size < ranges.length)
    yield invalid(path, ranges, 'may specify no more than one CIDR for each IP family');
}

/** Rejects duplicate node addresses, and changes to `podCIDRs` or `providerID` once they are set. */
function* validateNodeUpdate(node: Node, old: Node): Errors {
  const seen = new Set<string>();
  for (const [index, address] of (node.status?.addresses ?? []).entries()) {
    const key = `${address.type}/${address.address}`;
    if (seen.has(key)) yield duplicate(`status.addresses[${index}]`, address);
    seen.add(key);
  }
  const [ranges, before] = [podCidrsOf(node.spec), podCidrsOf(old.spec)];
  if (before.length > 0 && ranges.length === 0)
    yield invalid('spec.podCIDRs', null, 'field cannot be cleared once set');
  else if (before.length > 0 && !semanticEqual(ranges, before))
    yield forbidden('spec.podCIDRs', 'node updates may not change podCIDR except from "" to valid');
  const { providerID } = node.spec ?? {};
  if (old.spec?.providerID && providerID !== old.spec.providerID)
    yield invalid('spec.providerID', null, `field cannot be ${providerID ? 'modified' : 'cleared'} once set`);
  yield* validateConfigSources(node);
  if ((node.spec?.externalID ?? '') !== (old.spec?.externalID ?? ''))
    yield forbidden('spec.externalID', 'may not be updated');
}

/**
 * Validates `spec.configSource` and `status.config`. The fields still exist, although kubelets no longer read
 * their configuration from ConfigMaps.
 */
function* validateConfigSources({ spec, status }: Node): Errors {
  if (spec?.configSource !== undefined) yield* validateSource(spec.configSource, false, 'spec.configSource');
  for (const field of ['assigned', 'active', 'lastKnownGood'] as const) {
    const source = status?.config?.[field];
    if (source !== undefined) yield* validateSource(source, true, `status.config.${field}`);
  }
}

function* validateSource(source: NodeConfigSource, isStatus: boolean, path: string): Errors {
  if (source.configMap === undefined)
    yield invalid(path, source, 'exactly one reference subfield must be non-nil');
  else yield* validateReference(source.configMap, isStatus, `${path}.configMap`);
}

function* validateReference(map: ConfigMapNodeConfigSource, isStatus: boolean, path: string): Errors {
  for (const field of ['uid', 'resourceVersion'] as const) {
    if (isStatus && !map[field]) yield required(`${path}.${field}`);
    if (!isStatus && map[field]) yield forbidden(`${path}.${field}`, `${field} must not be set in spec`);
  }
  const { namespace, name, kubeletConfigKey: key } = map;
  yield* requiredAs(dnsLabel, `${path}.namespace`, namespace);
  yield* requiredAs(dnsSubdomain, `${path}.name`, name);
  if (key) yield* because(`${path}.kubeletConfigKey`, key, configMapKeyErrors(key));
  else yield required(`${path}.kubeletConfigKey`);
}

function* nodeWarnings({ spec }: Node): Iterable<string> {
  if (spec?.configSource !== undefined) yield 'spec.configSource: the feature is removed';
  if (spec?.externalID) yield 'spec.externalID: this field is deprecated, and is unused by Kubernetes';
  yield* validateEach(spec?.podCIDRs, 'spec.podCIDRs', cidrWarnings);
}
