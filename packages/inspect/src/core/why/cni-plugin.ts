/**
 * Points out that the user's CNI plugin may drop packets for reasons that `why` cannot see, such as policies
 * in its own API.
 */
import type { Node } from '@kubelab/api';
import { cniPluginsOf, otherEnforcerOf } from '@kubelab/api/cni';
import { because, type Clear, type Explanation, type Finding } from './facts.ts';

/** The kubelet's messages for an HTTP, TCP or gRPC probe that got no response. */
const NO_RESPONSE = /context deadline exceeded|i\/o timeout|EHOSTUNREACH|ENETUNREACH|no route to host/;

/**
 * Returns a sentence about the program that enforces policies on the node, or undefined if that is kubelab.
 */
export function enforcerNote(node: Node | undefined): string | undefined {
  const name = otherEnforcerOf(node);
  return (
    name &&
    `${name} enforces NetworkPolicies on node ${node?.metadata.name}, and its own policies may apply too.`
  );
}

export function hasEnforcerNote(found: Finding | undefined): found is Clear {
  return found !== undefined && 'outcome' in found && found.hasEnforcer === true;
}

/** Adds the plugin's possible part to a finding about a pod on `node`. */
export function withCniPlugin(node: Node | undefined, found: Finding): Finding {
  const note = enforcerNote(node);
  if ('outcome' in found)
    return note === undefined ? found : { ...found, summary: `${found.summary} ${note}` };
  const plugin = otherEnforcerOf(node) ?? cniPluginsOf(node)[0];
  if (
    plugin !== undefined &&
    found.cause === 'probe' &&
    found.evidence.some((line) => NO_RESPONSE.test(line))
  )
    return whyUnanswered(found, plugin);
  if (note === undefined || !['crash', 'probe', 'init'].includes(found.cause)) return found;
  return { ...found, evidence: [...found.evidence, note] };
}

function whyUnanswered({ answer, evidence }: Explanation, plugin: string): Explanation {
  return because(
    'probe',
    `${answer} The probe got no response, so the CNI plugin (${plugin}) may have dropped its packets: the plugin's policies may apply.`,
    evidence,
    "Check the plugin's policies and the logs of its pod on this node. " +
      'If they allow the traffic, check whether the program responds in time.',
  );
}
