/** Validates pods that are scheduled together: Workloads, and the PodGroups that are created from their templates. */
import { duplicate, invalid, required, tooMany } from '../field-errors.ts';
import type {
  PodGroup,
  PodGroupResourceClaim,
  PodGroupSchedulingPolicy,
  Workload,
} from '../generated/types.ts';
import { dnsLabel, type Errors, immutable, present } from '../kinds/shared/checks.ts';

const TEMPLATES_MAX = 8;
const CLAIMS_MAX = 4;

export function* validateWorkload({ spec }: Workload, old: Workload | undefined): Errors {
  const { controllerRef, podGroupTemplates: templates } = spec;
  if (controllerRef !== undefined) {
    yield* present('spec.controllerRef.kind', controllerRef.kind);
    yield* present('spec.controllerRef.name', controllerRef.name);
  }
  if (templates.length === 0) yield required('spec.podGroupTemplates');
  yield* validateNames('spec.podGroupTemplates', templates, TEMPLATES_MAX);
  for (const [index, template] of templates.entries()) {
    const path = `spec.podGroupTemplates[${index}]`;
    yield* validatePolicy(template.schedulingPolicy, `${path}.schedulingPolicy`);
    yield* validateClaims(template.resourceClaims ?? [], `${path}.resourceClaims`);
  }
  if (old === undefined) return;
  yield* immutable('spec.podGroupTemplates', templates, old.spec.podGroupTemplates);
  if (old.spec.controllerRef !== undefined)
    yield* immutable('spec.controllerRef', controllerRef, old.spec.controllerRef);
}

export function* validatePodGroup({ spec }: PodGroup, old: PodGroup | undefined): Errors {
  yield* validatePolicy(spec.schedulingPolicy, 'spec.schedulingPolicy');
  yield* validateClaims(spec.resourceClaims ?? [], 'spec.resourceClaims');
  if (old === undefined) return;
  for (const field of ['podGroupTemplateRef', 'schedulingPolicy', 'resourceClaims'] as const)
    yield* immutable(`spec.${field}`, spec[field], old.spec[field]);
}

function* validatePolicy(policy: PodGroupSchedulingPolicy, path: string): Errors {
  const { basic, gang } = policy;
  if ((basic === undefined) === (gang === undefined))
    yield invalid(path, policy, 'must specify exactly one of: `basic`, `gang`');
  if (gang !== undefined && gang.minCount < 1)
    yield invalid(`${path}.gang.minCount`, gang.minCount, 'must be greater than or equal to 1');
}

function* validateClaims(claims: readonly PodGroupResourceClaim[], path: string): Errors {
  yield* validateNames(path, claims, CLAIMS_MAX);
  for (const [index, claim] of claims.entries()) {
    if ((claim.resourceClaimName === undefined) !== (claim.resourceClaimTemplateName === undefined)) continue;
    const why = 'must specify exactly one of: `resourceClaimName`, `resourceClaimTemplateName`';
    yield invalid(`${path}[${index}]`, claim, why);
  }
}

function* validateNames(path: string, items: readonly { readonly name: string }[], most: number): Errors {
  if (items.length > most) yield tooMany(path, items.length, most);
  const seen = new Set<string>();
  for (const [index, { name }] of items.entries()) {
    const at = `${path}[${index}].name`;
    if (name === '') yield required(at);
    else yield* dnsLabel(at, name);
    if (seen.has(name)) yield duplicate(at, name);
    seen.add(name);
  }
}
