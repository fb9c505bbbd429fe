/**
 * Validates a pod's `resourceClaims` (dynamic resource allocation) and the containers' references to them.
 */
import { duplicate, fieldNotFound, invalid, required, unique, withPaths } from '../../../field-errors.ts';
import type { PodResourceClaim, ResourceRequirements } from '../../../generated/types.ts';
import { dnsLabel, dnsSubdomain, type Errors, requiredAs } from '../checks.ts';

export function* validatePodResourceClaims(
  claims: readonly PodResourceClaim[] | undefined,
  path: string,
): Errors {
  const names = new Set<string>();
  for (const [claim, at] of withPaths(claims, path)) {
    yield* unique(`${at}.name`, claim.name, names);
    yield* requiredAs(dnsLabel, `${at}.name`, claim.name);
    const { resourceClaimName, resourceClaimTemplateName } = claim;
    const either = 'must specify one of: `resourceClaimName`, `resourceClaimTemplateName`';
    if (resourceClaimName !== undefined && resourceClaimTemplateName !== undefined)
      yield invalid(
        at,
        claim,
        'at most one of `resourceClaimName` or `resourceClaimTemplateName` may be specified',
      );
    else if (resourceClaimName === undefined && resourceClaimTemplateName === undefined)
      yield invalid(at, claim, either);
    if (resourceClaimName !== undefined) yield* dnsSubdomain(`${at}.resourceClaimName`, resourceClaimName);
    if (resourceClaimTemplateName !== undefined)
      yield* dnsSubdomain(`${at}.resourceClaimTemplateName`, resourceClaimTemplateName);
  }
}

/**
 * Validates a container's `resources.claims`. Each entry must be unique and reference one of the pod's
 * claims, or a request in that claim.
 */
export function* validateClaimUse(
  claims: ResourceRequirements['claims'],
  podClaims: readonly string[],
  path: string,
): Errors {
  const used = new Set<string>();
  for (const [{ name, request }, at] of withPaths(claims, path)) {
    if (!name) {
      yield required(at);
      continue;
    }
    const key = request ? `${name}/${request}` : name;
    if (request) yield* dnsLabel(`${at}.request`, request);
    const overlaps = used.has(name) || used.has(key);
    const isWholeAfterPart = !request && [...used].some((other) => other.startsWith(`${name}/`));
    if (overlaps || isWholeAfterPart) yield duplicate(at, used.has(name) ? name : key);
    used.add(key);
    if (podClaims.includes(name)) continue;
    const known = podClaims.length === 0 ? ' which is empty' : `: ${podClaims.toSorted().join(', ')}`;
    yield {
      ...fieldNotFound(at, name),
      detail: `must be one of the names in pod.spec.resourceClaims${known}`,
    };
  }
}
