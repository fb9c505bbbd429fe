/**
 * A rejected object leaves no trace in the cluster, so these rules point to the quota that may have rejected
 * it.
 */
import type { ResourceQuota } from '@kubelab/api';
import { compareQuantities } from '@kubelab/api/quantity';
import { because, type Explanation, healthy, kubectlIn, nameOf, title } from './facts.ts';
import { CLAIMS, isKind, type Kind, QUOTAS } from './kinds.ts';
import type { Lookup, Rules } from './rules.ts';

function limitsOf({ status }: ResourceQuota) {
  return Object.entries(status?.hard ?? {}).map(([key, hard]) => {
    const used = status?.used?.[key] ?? '0';
    return { key, isFull: compareQuantities(used, hard) >= 0, text: `${key}: ${used} of ${hard} used` };
  });
}

function raiseStep({ metadata }: ResourceQuota): string {
  return `Raise the quota with ${kubectlIn(metadata.namespace, 'edit', 'resourcequota', metadata.name)}, or use less of it.`;
}

/** Finds a quota that leaves no room for another object of this kind, or that limits the size of a claim. */
export async function quotaFor(kind: Kind, look: Lookup): Promise<Explanation | undefined> {
  const counts = [kind.resource, `count/${kind.resource}${kind.group && `.${kind.group}`}`];
  for (const quota of (await look.optional(look.list<ResourceQuota>(QUOTAS))) ?? []) {
    const limit = limitsOf(quota).find(({ key, isFull }) =>
      key.endsWith('requests.storage') ? isKind(kind, CLAIMS) : isFull && counts.includes(key),
    );
    if (limit === undefined) continue;
    const rejects = limit.isFull ? `every new ${kind.kind}` : 'a claim for more than is left';
    const answer = `ResourceQuota ${nameOf(quota)} rejects ${rejects} (${limit.text}).`;
    return because('quota', answer, [], raiseStep(quota));
  }
  return undefined;
}

/** Adds the result of `quotaFor` to the explanation of a missing object. */
export function withQuota(missing: Explanation, quota: Explanation | undefined): Explanation {
  if (quota === undefined) return missing;
  const next = `${missing.next} If the quota rejects it: ${quota.next}`;
  return { ...missing, evidence: [...missing.evidence, quota.answer], next };
}

export const quotaRules: Rules<ResourceQuota> = {
  needsController: true,
  explain(facts) {
    const full = limitsOf(facts.object).filter(({ isFull }) => isFull);
    if (full.length === 0) return healthy(`${title(facts)} is not used up.`, 'its limits and their use');
    const answer = `${title(facts)} is used up (${full.map(({ text }) => text).join(', ')}), so it rejects objects that need more.`;
    return because('quota', answer, [], raiseStep(facts.object));
  },
};
