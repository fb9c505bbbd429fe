import { type IpNetwork, isInNetwork, parseNetwork } from '@kubelab/component-base/ip';
import { forbidden, invalid, ratcheted, required, validateEach, withPaths } from '../../field-errors.ts';
import type { IPBlock, NetworkPolicy, NetworkPolicyPeer, NetworkPolicyPort } from '../../generated/types.ts';
import type { KindRules } from '../../kind-rules.ts';
import { formatLabelSelector } from '../../selectors/labels.ts';
import { cidr, cidrWarnings } from '../shared/addresses.ts';
import { type Errors, optionalOneOf, portNumber, portNumberOrName } from '../shared/checks.ts';
import { validateLabelSelector } from '../shared/labels.ts';
import { withNameAndAge } from '../shared/table.ts';

export const networkPolicyRules: KindRules<NetworkPolicy> = {
  applyDefaults: defaultNetworkPolicy,
  desiredState: ({ spec }) => spec,
  validate: (policy) => ratcheted(validateNetworkPolicy(policy)),
  warnings: policyWarnings,
  printer: withNameAndAge(['Name', 'Pod-Selector', 'Age'], ({ spec }) => [
    formatLabelSelector(spec?.podSelector ?? {}),
  ]),
};

function defaultNetworkPolicy(policy: NetworkPolicy): void {
  policy.spec ??= {};
  const { spec } = policy;
  spec.podSelector ??= {};
  for (const rule of [...(spec.ingress ?? []), ...(spec.egress ?? [])]) {
    for (const port of rule.ports ?? []) port.protocol ??= 'TCP';
  }
  if ((spec.policyTypes ?? []).length > 0) return;
  spec.policyTypes = (spec.egress ?? []).length > 0 ? ['Ingress', 'Egress'] : ['Ingress'];
}

function* validateNetworkPolicy({ spec }: NetworkPolicy): Errors {
  if (spec === undefined) return;
  yield* validateLabelSelector(spec.podSelector, 'spec.podSelector');
  for (const [{ ports, from }, at] of withPaths(spec.ingress, 'spec.ingress'))
    yield* validatePolicyRule(ports ?? [], from ?? [], 'from', at);
  for (const [{ ports, to }, at] of withPaths(spec.egress, 'spec.egress'))
    yield* validatePolicyRule(ports ?? [], to ?? [], 'to', at);
  const types = spec.policyTypes ?? [];
  if (types.length > 2) yield invalid('spec.policyTypes', types, 'may not specify more than two policyTypes');
  else
    for (const [index, type] of types.entries())
      yield* optionalOneOf(`spec.policyTypes[${index}]`, type, ['Ingress', 'Egress']);
}

function* validatePolicyRule(
  ports: readonly NetworkPolicyPort[],
  peers: readonly NetworkPolicyPeer[],
  peersField: string,
  path: string,
): Errors {
  for (const [{ protocol, port, endPort }, at] of withPaths(ports, `${path}.ports`)) {
    yield* optionalOneOf(`${at}.protocol`, protocol, ['TCP', 'UDP', 'SCTP']);
    if (port !== undefined) yield* portNumberOrName(`${at}.port`, port);
    if (endPort === undefined) continue;
    if (typeof port === 'number') {
      if (endPort < port) yield invalid(`${at}.endPort`, endPort, 'must be greater than or equal to `port`');
      yield* portNumber(`${at}.endPort`, endPort);
    } else {
      const isWhat = port === undefined ? 'not specified' : 'non-numeric';
      yield invalid(`${at}.endPort`, endPort, `may not be specified when \`port\` is ${isWhat}`);
    }
  }
  yield* validateEach(peers, `${path}.${peersField}`, validatePeer);
}

function* validatePeer(peer: NetworkPolicyPeer, path: string): Errors {
  const { podSelector, namespaceSelector, ipBlock } = peer;
  yield* validateLabelSelector(podSelector, `${path}.podSelector`);
  yield* validateLabelSelector(namespaceSelector, `${path}.namespaceSelector`);
  if (ipBlock !== undefined) {
    yield* validateBlock(ipBlock, `${path}.ipBlock`);
    if (podSelector !== undefined || namespaceSelector !== undefined)
      yield forbidden(path, 'may not specify both ipBlock and another peer');
  } else if (podSelector === undefined && namespaceSelector === undefined)
    yield required(path, 'must specify a peer');
}

function* validateBlock({ cidr: range, except = [] }: IPBlock, path: string): Errors {
  if (!range) {
    yield required(`${path}.cidr`);
    return;
  }
  yield* cidr(`${path}.cidr`, range);
  const whole = parseNetwork(range);
  if (whole === undefined) return;
  for (const [text, at] of withPaths(except, `${path}.except`)) {
    yield* cidr(at, text);
    const part = parseNetwork(text);
    if (part !== undefined && !isInside(part, whole))
      yield invalid(at, text, 'must be a strict subset of `cidr`');
  }
}

function isInside(part: IpNetwork, whole: IpNetwork): boolean {
  return part.prefixBits > whole.prefixBits && isInNetwork(whole, { family: part.family, value: part.first });
}

function* policyWarnings({ spec }: NetworkPolicy): Iterable<string> {
  const rules = [
    ...(spec?.ingress ?? []).map(({ from }, i) => ({ peers: from, path: `spec.ingress[${i}].from` })),
    ...(spec?.egress ?? []).map(({ to }, i) => ({ peers: to, path: `spec.egress[${i}].to` })),
  ];
  for (const { peers = [], path } of rules) {
    for (const [index, { ipBlock }] of peers.entries()) {
      if (ipBlock === undefined) continue;
      const at = `${path}[${index}].ipBlock`;
      yield* cidrWarnings(ipBlock.cidr, `${at}.cidr`);
      yield* validateEach(ipBlock.except, `${at}.except`, cidrWarnings);
    }
  }
}
