import { type Difference, lineOf } from './facts.ts';

/**
 * Differences between a lab and Kubernetes. Each pattern is matched against
 * `scenario: step: path | kubelab VALUE | upstream VALUE`.
 */
export interface Known {
  readonly line: RegExp;
  readonly reason: string;
}

/** Cases in which kubelab deliberately responds differently from upstream. */
const ON_PURPOSE: readonly Known[] = [
  {
    line: /\| kubelab \(absent\) \| upstream \{\}$/,
    reason:
      'Responses are the stored JSON, which omits what Go writes as an empty struct. Clients treat both the same.',
  },
  {
    line: /\.(currentMetrics|boundObjectRef|rules|apiGroup|topologyKeys) \| kubelab \(absent\) \| upstream null$/,
    reason:
      "Go's nulls are reproduced only for pods, claims, Events and slices. Clients treat the others like omitted fields.",
  },
  {
    line: /POST customresourcedefinitions.*status\.conditions \| kubelab \(absent\) \| upstream null$/,
    reason:
      "A new definition has no conditions. Upstream's null makes `kubectl wait` fail if it comes before the controller.",
  },
  {
    line: /^(node-without-kubelet|watch nodes\/v1): .*status(\.(nodeInfo|daemonEndpoints)\.\S+ \| kubelab \(absent\) \| upstream 0?| \| kubelab \{\} .*)$/,
    reason: 'Empty structs are left out in the same way from a node for which no kubelet has reported.',
  },
  {
    line: /annotations\.node\.alpha\.kubernetes\.io\/ttl \| kubelab \(absent\)/,
    reason:
      "There is no ttl-controller. Its annotation is for kubelets that cache Secrets with a TTL, which kubelab's kubelet does not do.",
  },
  {
    line: /^(stateful-set-with-claims|claim-in-use|ephemeral-volume): events.*ExternalProvisioning \| kubelab \(absent\)/,
    reason: "The binder is also the provisioner of the lab's classes, so it has no other one to wait for.",
  },
  {
    line: /POST validatingadmissionpolicies.*object\.status\.\S+ \| .* upstream \(absent\)/s,
    reason:
      'The API server checks the types of a policy when it is written. In upstream a controller adds the same status a moment later.',
  },
  {
    line: /status\.reason \| kubelab RBAC: allowed by .* upstream RBAC: allowed by /,
    reason: 'The message names the binding, and is shorter.',
  },
  {
    line: /^conversion-webhook: .* cause \.spec\.\w+ FieldManagerConflict /,
    reason:
      "Managed fields are not converted between versions, which would take a call of the webhook for each manager. A conflict names the field of the request's version.",
  },
  {
    line: /^watch events\/v1: .*\.reporting(Component|Instance) \| kubelab \(absent\) \| upstream $/,
    reason: 'Go writes these two strings even if they are empty. Clients treat both the same.',
  },
  {
    line: /^watch .*: scale-zero\.events\.1\.managers /,
    reason:
      'A client that scales to 0 becomes the manager of `replicas`, as for other numbers. Upstream records no manager, because a Scale omits the 0.',
  },
  {
    line: /^watch custom resources with subresources: scale-applied\b/,
    reason: 'Server-side apply to the scale of a custom resource works. Upstream responds with 500.',
  },
  {
    line: /^watch customresourcedefinitions: things\.collection\./,
    reason:
      'A deletecollection of definitions deletes their objects first, as a DELETE does. Upstream skips the cleanup finalizer.',
  },
  {
    line: /^watch namespaces\/v1: .*metadata\.finalizers\.\d \| kubelab [\w./]+ \| upstream [\w./]+$/,
    reason:
      'When a propagation policy changes the finalizers of a namespace, upstream writes them in random order.',
  },
  {
    line: /^watch podtemplates\/v1: charged quotas\.events\.\d\.managers /,
    reason:
      'The usage of a quota is written in the transaction of the object that it counts, and records no manager.',
  },
  {
    line: /^watch \S*roles\.\S+ .*\.body\.rules \| kubelab \(absent\) \| upstream \[\]$/,
    reason: 'An empty list is omitted. Clients treat both the same.',
  },
];

export function knownDifference(difference: Difference): Known | undefined {
  const line = lineOf(difference);
  return ON_PURPOSE.find((known) => known.line.test(line));
}
