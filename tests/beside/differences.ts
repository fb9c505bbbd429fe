import { type Difference, lineOf } from './facts.ts';

/** Differences between a lab and Kubernetes 1.34. Each pattern is matched against `scenario: step: path | kubelab VALUE | upstream VALUE`. */
export interface Known {
  readonly line: RegExp;
  readonly reason: string;
}

/** kubelab answers otherwise on purpose. */
const ON_PURPOSE: readonly Known[] = [
  {
    line: /\| kubelab \(absent\) \| upstream (null|\{\})$/,
    reason:
      'Answers are the stored JSON, which leaves out what Go writes as null and as an empty struct. Clients read both alike.',
  },
  {
    line: /metadata\.continue \| kubelab \(absent\) \| upstream $/,
    reason:
      'The last page of custom resources has no token, as that of built-in kinds. Upstream writes an empty one, which clients read alike.',
  },
  {
    line: /^(stateful-set-with-claims|claim-in-use|ephemeral-volume): events.*ExternalProvisioning \| kubelab \(absent\)/,
    reason: "The binder is also the provisioner of the lab's classes, so it has no other one to wait for.",
  },
  {
    line: /POST validatingadmissionpolicies.*object\.status\.\w+ \| .* upstream \(absent\)/,
    reason:
      'The API server checks the types of a policy when it is written. In upstream a controller adds the same status a moment later.',
  },
  {
    line: /status\.reason \| kubelab RBAC: allowed by .* upstream RBAC: allowed by /,
    reason: 'The sentence names the binding, and is shorter.',
  },
];

/** kubelab follows 1.36, and the programs are those of 1.34. */
const BY_VERSION: readonly Known[] = [
  {
    line: /status\.terminatingReplicas \| kubelab \d+ \| upstream \(absent\)/,
    reason: 'The feature gate DeploymentReplicaSetTerminatingReplicas is off in 1.34, and on in 1.36.',
  },
  {
    line: /^job-policies: .*jobs\/elastic.*status\.startTime \| kubelab \(absent\)/,
    reason:
      'A Job that is suspended loses its start time in 1.36 (MutableSchedulingDirectivesForSuspendedJobs), and keeps it in 1.34.',
  },
  {
    line: /status\.nominatedNodeName \| kubelab \(absent\) \| upstream node-1/,
    reason:
      'A binding takes the nomination away in 1.36 (ClearingNominatedNodeNameAfterBinding), and leaves it in 1.34.',
  },
];

/** Faults of kubelab that are not mended. They do not fail the comparison, which prints each below its scenario. */
export const OPEN: readonly Known[] = [
  {
    line: /^service-and-slices: see.*endpointslices.*metadata\.generation \| kubelab 1 \| upstream 2/,
    reason:
      'An EndpointSlice whose ports change is replaced by a new one, where upstream updates it. Watches see an addition and a deletion.',
  },
  {
    line: /^apply-and-patch: kubectl get configmap.*(kubelab \(absent\) \| upstream|: \{"f:data":\{"f:a":\{\}\}\} \| kubelab) 1×/,
    reason:
      'A manager that applies only an empty map (data: {}) leaves managedFields, where upstream keeps it as an owner of that map.',
  },
  {
    line: /POST subjectaccessreviews.*metadata\.name \| kubelab  \| upstream \(absent\)/,
    reason: 'The answer to an access review has an empty metadata.name, which upstream leaves out.',
  },
];

export function knownDifference(difference: Difference): Known | undefined {
  const line = lineOf(difference);
  return [...OPEN, ...ON_PURPOSE, ...BY_VERSION].find((known) => known.line.test(line));
}
