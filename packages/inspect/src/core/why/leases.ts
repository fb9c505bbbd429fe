/**
 * An expired Lease does not prove that its holder is dead. This file looks for a reason why it cannot be
 * renewed.
 */
import type { Lease, Pod, ValidatingWebhookConfiguration } from '@kubelab/api';
import { admissionRuleMatches } from '@kubelab/api/rbac';
import { labelSelectorMatcher } from '@kubelab/api/labels';
import { isMemberPod, isPodReady } from '@kubelab/api/pods';
import { admissionStep, isMissing } from './admission.ts';
import { type AnyObject, because, type Explanation, nameOf, some } from './facts.ts';
import { LEASES, NAMESPACES, PODS, WEBHOOK_CONFIGURATIONS } from './kinds.ts';
import { type Lookup, subjectOf } from './rules.ts';

/** A tolerance for a late Lease renewal, and for a browser's clock skew. */
const LEASE_SLACK_MS = 5000;

/**
 * A component without leader election may keep a Lease only for its annotations. It has no duration, and
 * never expires.
 */
export function hasExpired(lease: Lease | undefined, nowMs: number): boolean {
  const { renewTime, leaseDurationSeconds = Infinity } = lease?.spec ?? {};
  return nowMs - Date.parse(renewTime ?? '') > leaseDurationSeconds * 1000 + LEASE_SLACK_MS;
}

/**
 * Explains an expired Lease by what blocks writes. Returns undefined if the fault seems to lie with its
 * holder.
 */
export async function whyNotRenewed(lease: Lease, look: Lookup): Promise<Explanation | undefined> {
  const webhooks = await webhooksFor(lease, look);
  const stopped = await allStopped(look);
  const evidence = [
    `Lease ${lease.metadata.namespace}/${nameOf(lease)} was last renewed at ${lease.spec.renewTime}`,
    stopped && `no component renews its Lease: ${some(stopped.map(nameOf))}`,
  ];

  for (const { name, clientConfig, configuration } of webhooks) {
    const isLeftOver = await isMissing(clientConfig.service, look);
    if (!isLeftOver && (stopped === undefined || webhooks.length > 1)) continue;

    const webhookConfiguration = `${configuration.resource}/${configuration.name}`;
    const next = admissionStep({ webhookConfiguration, isLeftOver }, `failed calling webhook "${name}"`);
    const answer =
      `The components cannot renew their Leases, ${isLeftOver ? '' : 'probably '}because webhook ${name} ` +
      `of ${configuration.kind} ${configuration.name} must admit these writes and fails.`;
    return { ...because('webhook', answer, evidence, next ?? ''), culprit: configuration };
  }

  if (stopped === undefined) return undefined;
  const found = because(
    'lease',
    'All components have stopped renewing their Leases, so the API server probably rejects their writes.',
    [...evidence, webhooks[0] && `webhooks for Leases: ${some(webhooks.map(({ name }) => name))}`],
    '`kubelab status` shows whether they are running, and `kubelab logs controller-manager-1` shows why writes fail.',
  );
  return { ...found, culprit: { ...LEASES, namespace: 'kube-system', name: 'kube-controller-manager' } };
}

/** Returns the webhooks that have to answer before the Lease can be updated. */
async function webhooksFor(lease: Lease, look: Lookup) {
  const { namespace = '', name, labels } = lease.metadata;
  const write = { resource: LEASES, subresource: '', operation: 'UPDATE', namespace, name };
  const place = await look.cluster.get<AnyObject>(NAMESPACES, namespace);
  const lists = WEBHOOK_CONFIGURATIONS.map(async (kind) =>
    (await look.cluster.list<ValidatingWebhookConfiguration>(kind)).flatMap((each) =>
      (each.webhooks ?? []).map((webhook) => ({ ...webhook, configuration: subjectOf(kind, each) })),
    ),
  );

  // Match conditions are usually there to exempt the cluster's own components.
  return (await Promise.all(lists))
    .flat()
    .filter(
      ({ failurePolicy, rules = [], matchConditions = [], namespaceSelector = {}, objectSelector = {} }) =>
        failurePolicy !== 'Ignore' &&
        matchConditions.length === 0 &&
        rules.some((rule) => admissionRuleMatches(rule, write)) &&
        labelSelectorMatcher(namespaceSelector).matches(place?.metadata.labels) &&
        labelSelectorMatcher(objectSelector).matches(labels),
    );
}

/**
 * Returns the Leases of the leaders and nodes if all of them are overdue, although their processes seem to
 * run.
 */
async function allStopped(look: Lookup): Promise<Lease[] | undefined> {
  const system = look.in('kube-system');
  const leaders = await Promise.all(
    ['kube-controller-manager', 'kube-scheduler'].map((name) => system.get<Lease>(LEASES, name)),
  );
  if (!leaders.every((lease) => hasExpired(lease, look.nowMs))) return undefined;

  // A kubelet renews its Lease four times per duration.
  const nodes = await look.in('kube-node-lease').list<Lease>(LEASES);
  const isOverdue = ({ spec: { renewTime = '', leaseDurationSeconds = Infinity } }: Lease) =>
    look.nowMs - Date.parse(renewTime) > leaseDurationSeconds * 500;
  if (!nodes.every(isOverdue)) return undefined;

  // If a process had been stopped while writes work, its pod would say so.
  const pods = await system.list<Pod>(PODS, { labelSelector: 'component=kube-controller-manager' });
  const members = pods.filter(isMemberPod);
  if (members.length > 0 && !members.some(isPodReady)) return undefined;
  return [...leaders.filter((lease) => lease !== undefined), ...nodes];
}

/** Like `whyNotRenewed`, for the Lease of a node that may be silent. */
export async function whyNoHeartbeat(node: string, look: Lookup): Promise<Explanation | undefined> {
  const lease = await look.in('kube-node-lease').get<Lease>(LEASES, node);
  return lease !== undefined && hasExpired(lease, look.nowMs) ? whyNotRenewed(lease, look) : undefined;
}
