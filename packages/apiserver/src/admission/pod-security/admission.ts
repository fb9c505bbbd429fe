import {
  type CronJob,
  controllerOf,
  errors,
  fieldErrorsMessage,
  type KubeObject,
  Namespace,
  Pod,
  type PodTemplateSpec,
  semanticEqual,
} from '@kubelab/api';
import { type AdmissionPlugin, type Attributes, isCore, refused } from '../../contracts/admission.ts';
import type { Lookup } from '../../objects/lookup.ts';
import type { PodLike, Violation } from './check.ts';
import { detailText, reasonText, violationsOf } from './evaluate.ts';
import type { PodSecurityMetrics } from './metrics.ts';
import {
  compareLevels,
  isPrivileged,
  type LevelVersion,
  levelText,
  type Policy,
  type PodSecurityDefaults,
  policyOf,
} from './policy.ts';

/** The prefix of a namespace's labels and of the audit annotations. */
const PREFIX = 'pod-security.kubernetes.io/';
const MODES = ['enforce', 'audit', 'warn'] as const;
const PODS_TO_CHECK_MAX = 3000;

/**
 * Enforces the Pod Security Standards set by the namespace's labels. Rejects violating pods, and warns about
 * workloads that would create such pods.
 */
export function podSecurity(
  lookup: Lookup,
  defaults?: PodSecurityDefaults,
  metrics?: PodSecurityMetrics,
): AdmissionPlugin {
  const settings: Settings = { lookup, defaults, metrics };
  return {
    name: 'PodSecurity',
    async validate(attributes) {
      const { operation, subresource, resource, object } = attributes;
      if (object === undefined || (operation !== 'CREATE' && operation !== 'UPDATE')) return;
      if (isCore(attributes, 'namespaces')) {
        if (subresource === '') checkNamespace(attributes, settings);
      } else if (isCore(attributes, 'pods')) {
        const isPod = subresource === '' || subresource === 'ephemeralcontainers' || subresource === 'resize';
        if (isPod) await checkPod(attributes, settings);
      } else if (subresource === '' && resource.rules.podSpecPath !== undefined)
        await checkWorkload(attributes, settings);
    },
  };
}

interface Settings {
  readonly lookup: Lookup;
  readonly defaults: PodSecurityDefaults | undefined;
  readonly metrics: PodSecurityMetrics | undefined;
}

function isExempted(attributes: Attributes, spec: Pod['spec'], { defaults, metrics }: Settings): boolean {
  if (defaults === undefined) return false;
  const { usernames, namespaces, runtimeClasses } = defaults.exemptions;
  const why = namespaces.includes(attributes.namespace)
    ? 'namespace'
    : usernames.includes(attributes.user.name)
      ? 'user'
      : runtimeClasses.includes(spec.runtimeClassName ?? '')
        ? 'runtimeClass'
        : undefined;
  if (why === undefined) return false;
  attributes.annotate(`${PREFIX}exempt`, why);
  metrics?.exempted(attributes);
  return true;
}

/**
 * When a namespace's enforced level becomes stricter, warns about existing pods that violate the new level.
 */
function checkNamespace(attributes: Attributes, settings: Settings): void {
  const { object, old, name, warn } = attributes;
  const now = policyOf(object?.metadata.labels, settings.defaults?.labels);
  const before = policyOf(old?.metadata.labels, settings.defaults?.labels);
  if (now.errors.length > 0 && (old === undefined || !semanticEqual(now.errors, before.errors)))
    throw errors.invalid(Namespace, name, now.errors);
  const isExempt = settings.defaults?.exemptions.namespaces.includes(name) === true;
  if (isExempt && old === undefined) warnOfExemption(attributes, now.policy, settings);
  if (old === undefined) return;
  const [next, last] = [now.policy.enforce, before.policy.enforce];
  if (next.level === 'privileged' || semanticEqual(next, last)) return;
  if (next.minor === last.minor && compareLevels(next.level, last.level) <= 0) return;
  if (isExempt) return warnOfExemption(attributes, now.policy, settings);
  const exemptClasses = settings.defaults?.exemptions.runtimeClasses ?? [];
  const pods = settings.lookup
    .list(Pod, name)
    .filter(({ spec }) => !exemptClasses.includes(spec.runtimeClassName ?? ''));
  for (const text of existingViolations(pods, name, next)) warn(text);
}

/** Warns that the labels of an exempt namespace have no effect, unless they only repeat the defaults. */
function warnOfExemption({ object, name, warn }: Attributes, policy: Policy, { defaults }: Settings): void {
  const usual = policyOf(undefined, defaults?.labels).policy;
  const effect = (one: LevelVersion) => (one.level === 'privileged' ? one.level : levelText(one));
  if (isPrivileged(policy) || MODES.every((mode) => effect(policy[mode]) === effect(usual[mode]))) return;
  const hasLabel = (suffix: string) => object?.metadata.labels?.[PREFIX + suffix] !== undefined;
  const ignored = MODES.filter(
    (mode) => policy[mode].level !== 'privileged' && (hasLabel(mode) || hasLabel(`${mode}-version`)),
  ).map((mode) => `${mode}=${levelText(policy[mode])}`);
  warn(
    `namespace "${name}" is exempt from Pod Security, and the policy (${ignored.join(', ')}) will be ignored`,
  );
}

function existingViolations(pods: readonly Pod[], namespace: string, level: LevelVersion): string[] {
  const byReason = new Map<string, string[]>();
  const first = firstOfEach(pods).slice(0, PODS_TO_CHECK_MAX);
  for (const pod of first) {
    const reason = reasonText(violationsOf(podLike(pod), level));
    if (reason !== '') byReason.set(reason, [...(byReason.get(reason) ?? []), pod.metadata.name]);
  }
  const texts: string[] = [];
  if (first.length < pods.length) {
    const count = `${first.length} of ${pods.length}`;
    texts.push(`new PodSecurity enforce level only checked against the first ${count} existing pods`);
  }
  if (byReason.size === 0) return texts;
  texts.push(
    `existing pods in namespace "${namespace}" violate the new PodSecurity enforce level "${levelText(level)}"`,
  );
  const found = [...byReason].map(([reason, names]) => {
    const [name = '', ...others] = names.toSorted();
    const more =
      others.length === 0 ? '' : ` (and ${others.length} other ${others.length === 1 ? 'pod' : 'pods'})`;
    return `${name}${more}: ${reason}`;
  });
  return [...texts, ...found.toSorted()];
}

/**
 * Moves one pod per controller to the front of the list, so that it is checked even if there are too many
 * pods to check them all. One pod per controller is enough, because a controller's pods are similar.
 */
function firstOfEach(pods: readonly Pod[]): Pod[] {
  const seen = new Set<string>();
  const [firsts, others]: [Pod[], Pod[]] = [[], []];
  for (const pod of pods) {
    const owner = controllerOf(pod)?.uid;
    if (owner !== undefined && seen.has(owner)) others.push(pod);
    else firsts.push(pod);
    if (owner !== undefined) seen.add(owner);
  }
  return [...firsts, ...others];
}

async function checkPod(attributes: Attributes, settings: Settings): Promise<void> {
  const pod = attributes.object as Pod;
  if (isExempted(attributes, pod.spec, settings)) return;
  const found = await namespacePolicy(attributes, settings);
  if (found.wrong === undefined && isPrivileged(found.policy)) {
    attributes.annotate(`${PREFIX}enforce-policy`, 'privileged:latest');
    settings.metrics?.evaluated(attributes, 'enforce', found.policy.enforce, true);
    return;
  }
  if (attributes.operation === 'UPDATE' && !hasNewImages(pod, attributes.old as Pod)) return;
  attributes.annotate(`${PREFIX}enforce-policy`, levelText(found.policy.enforce));
  const violations = violationsOf(podLike(pod), found.policy.enforce);
  settings.metrics?.evaluated(attributes, 'enforce', found.policy.enforce, violations.length === 0);
  report(attributes, { ...found, ...settings }, podLike(pod), violations.length === 0);
  if (violations.length === 0) return;
  throw refused(
    attributes,
    `violates PodSecurity "${levelText(found.policy.enforce)}": ${detailText(violations)}`,
  );
}

async function checkWorkload(attributes: Attributes, settings: Settings): Promise<void> {
  const template = templateOf(attributes.object);
  if (template?.spec === undefined) return;
  if (isExempted(attributes, template.spec, settings)) return;
  const found = await namespacePolicy(attributes, settings);
  if (
    found.wrong === undefined &&
    found.policy.warn.level === 'privileged' &&
    found.policy.audit.level === 'privileged'
  )
    return;
  report(attributes, { ...found, ...settings }, podLike(template), true);
}

interface NamespacePolicy {
  readonly policy: Policy;
  /** The reason why the labels are invalid. */
  readonly wrong: string | undefined;
}

async function namespacePolicy(
  { namespace }: Attributes,
  { lookup, defaults }: Settings,
): Promise<NamespacePolicy> {
  const found = lookup.get(Namespace, namespace) ?? (await lookup.fresh(Namespace, namespace));
  const { policy, errors: wrong } = policyOf(found?.metadata.labels, defaults?.labels);
  return { policy, wrong: wrong.length === 0 ? undefined : fieldErrorsMessage(wrong) };
}

/** Reports violations of the `audit` and `warn` modes. */
function report(
  attributes: Attributes,
  { policy, wrong, metrics }: NamespacePolicy & Settings,
  pod: PodLike,
  warns: boolean,
): void {
  if (wrong !== undefined) metrics?.hadInvalidLabels(attributes);
  if (wrong !== undefined) attributes.annotate(`${PREFIX}error`, `Failed to parse policy: ${wrong}`);
  const tell = (level: LevelVersion, violations: readonly Violation[]) =>
    `would violate PodSecurity "${levelText(level)}": ${detailText(violations)}`;
  const audited = violationsOf(pod, policy.audit);
  if (audited.length > 0) attributes.annotate(`${PREFIX}audit-violations`, tell(policy.audit, audited));
  const warned = warns ? violationsOf(pod, policy.warn) : [];
  if (warned.length > 0) attributes.warn(tell(policy.warn, warned));
  if (audited.length > 0) metrics?.evaluated(attributes, 'audit', policy.audit, false);
  if (warned.length > 0) metrics?.evaluated(attributes, 'warn', policy.warn, false);
}

/**
 * Returns whether an update adds or changes a container image. Only images are compared, because almost
 * nothing else in a running pod can change.
 */
function hasNewImages({ spec }: Pod, { spec: before }: Pod): boolean {
  return (['containers', 'initContainers', 'ephemeralContainers'] as const).some((list) => {
    const old = new Map((before[list] ?? []).map(({ name, image }) => [name, image]));
    return (spec[list] ?? []).some(({ name, image }) => !old.has(name) || old.get(name) !== image);
  });
}

function podLike({ metadata, spec }: PodTemplateSpec): PodLike {
  return { annotations: metadata?.annotations ?? {}, spec };
}

function templateOf(object: KubeObject | undefined): PodTemplateSpec | undefined {
  const { template, spec } = object as unknown as {
    template?: PodTemplateSpec;
    spec?: { template?: PodTemplateSpec };
  };
  const ofCronJob = (object as CronJob | undefined)?.spec?.jobTemplate?.spec?.template;
  const found = template ?? spec?.template ?? ofCronJob;
  return found?.spec === undefined ? undefined : { ...found, spec: found.spec };
}
