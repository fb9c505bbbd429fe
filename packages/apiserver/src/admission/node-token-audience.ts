import { aggregateMessages, type Pod, type Volume } from '@kubelab/api';
import { errorMessage } from '@kubelab/component-base';
import { type Attributes, refused } from '../contracts/admission.ts';
import { permission } from '../contracts/authorizer.ts';
import type { Lookup } from '../objects/lookup.ts';
import { PARTS } from '../optional/parts.ts';
import type { NodeDeps } from './node-certificates.ts';

/**
 * Restricts the audience of a token that a kubelet requests for a pod. Audiences used by the pod's volumes or
 * their CSI drivers are allowed. Any other requires the `request-serviceaccounts-token-audience` permission.
 */
export async function checkTokenAudience(
  attributes: Attributes,
  pod: Pod,
  audiences: readonly string[],
  { lookup, authorizer }: NodeDeps,
): Promise<void> {
  if (audiences.length > 1) throw refused(attributes, 'node may only request 0 or 1 audiences');
  const [audience = ''] = audiences;
  const results = await Promise.allSettled(
    (pod.spec.volumes ?? []).map((volume) => names(volume, audience, pod, lookup)),
  );
  if (results.some((result) => result.status === 'fulfilled' && result.value)) return;

  const { user, name, namespace } = attributes;
  const verb = 'request-serviceaccounts-token-audience';
  const { allowed } = await authorizer.authorize(
    permission(user, verb, { resource: audience, namespace, name }),
  );
  if (allowed) return;

  const problems = results.flatMap((result) =>
    result.status === 'rejected' ? errorMessage(result.reason) : [],
  );
  if (problems.length > 0)
    throw refused(attributes, `error validating audience "${audience}": ${aggregateMessages(problems)}`);
  throw refused(attributes, `${user.name} is not authorized to request tokens for audience "${audience}"`);
}

async function names(volume: Volume, audience: string, pod: Pod, lookup: Lookup): Promise<boolean> {
  const sources = volume.projected?.sources ?? [];
  if (
    sources.some(
      (source) => source.serviceAccountToken && (source.serviceAccountToken.audience ?? '') === audience,
    )
  )
    return true;
  for (const part of PARTS)
    if ((await part.needsToken?.(volume, pod, audience, lookup)) === true) return true;
  return false;
}
