import { Namespace, ownValue, semanticEqual, type Toleration } from '@kubelab/api';
import { podQosClass } from '@kubelab/api/server';
import { errorMessage } from '@kubelab/component-base';
import { type AdmissionPlugin, type Attributes, refused, writtenPod } from '../contracts/admission.ts';
import type { Lookup } from '../objects/lookup.ts';

const DEFAULTS = 'scheduler.alpha.kubernetes.io/defaultTolerations';
const ALLOWED = 'scheduler.alpha.kubernetes.io/tolerationsWhitelist';
const MEMORY_PRESSURE: Toleration = {
  key: 'node.kubernetes.io/memory-pressure',
  operator: 'Exists',
  effect: 'NoSchedule',
};

/** The tolerations for namespaces without annotations. */
export interface PodTolerationDefaults {
  readonly default: readonly Toleration[];
  readonly whitelist: readonly Toleration[];
}

export function podTolerationDefaultsOf(value: unknown): PodTolerationDefaults {
  const { default: given = [], whitelist = [] } = (value ?? {}) as Partial<PodTolerationDefaults>;
  return { default: given, whitelist };
}

/**
 * Adds the namespace's default tolerations to pods, and rejects tolerations that the namespace does not
 * allow.
 */
export function podTolerationRestriction(
  lookup: Lookup,
  cluster: PodTolerationDefaults = podTolerationDefaultsOf(undefined),
): AdmissionPlugin {
  const ofNamespace = async (attributes: Attributes, annotation: string) => {
    const found = await lookup.fresh(Namespace, attributes.namespace);
    const text = ownValue(found?.metadata.annotations, annotation);
    if (text === undefined) return undefined;
    try {
      return (text === '' ? [] : JSON.parse(text)) as Toleration[];
    } catch (error) {
      throw refused(attributes, `annotation ${annotation} of its namespace: ${errorMessage(error)}`);
    }
  };
  return {
    name: 'PodTolerationRestriction',
    async admit(attributes) {
      const pod = writtenPod(attributes);
      if (pod === undefined) return;
      const added =
        attributes.operation === 'CREATE'
          ? [...((await ofNamespace(attributes, DEFAULTS)) ?? cluster.default)]
          : [];
      if (podQosClass(pod) !== 'BestEffort') added.push(MEMORY_PRESSURE);
      if (added.length > 0) pod.spec.tolerations = merged([...(pod.spec.tolerations ?? []), ...added]);
    },
    async validate(attributes) {
      const { tolerations = [] } = writtenPod(attributes)?.spec ?? {};
      if (tolerations.length === 0) return;
      const own = await ofNamespace(attributes, ALLOWED);
      const allowed = own ?? cluster.whitelist;
      if (allowed.length === 0) return;
      if (tolerations.every((one) => allowed.some((wider) => includes(wider, one)))) return;
      const scope = own === undefined ? 'cluster' : 'namespace';
      throw refused(
        attributes,
        `pod tolerations (possibly merged with namespace default tolerations) conflict with its ${scope} whitelist`,
      );
    },
  };
}

/**
 * Removes each toleration that is already covered by another toleration. If two are equal, the first is kept.
 */
function merged(tolerations: readonly Toleration[]): Toleration[] {
  return tolerations.filter(
    (one, i) =>
      !tolerations.some((other, j) => i !== j && includes(other, one) && (j < i || !includes(one, other))),
  );
}

/** Whether `wider` tolerates every taint that `narrow` does, for at least as long. */
function includes(wider: Toleration, narrow: Toleration): boolean {
  if (semanticEqual(wider, narrow)) return true;
  const isOfAllKeys = !wider.key && wider.operator === 'Exists';
  if (wider.key !== narrow.key && !isOfAllKeys) return false;
  if (wider.effect && wider.effect !== narrow.effect) return false;
  const limit = wider.tolerationSeconds;
  if (wider.effect === 'NoExecute' && limit !== undefined) {
    if (narrow.tolerationSeconds === undefined || narrow.tolerationSeconds > limit) return false;
  }
  if (wider.operator === 'Exists') return true;
  return (narrow.operator ?? 'Equal') === 'Equal' && (wider.value ?? '') === (narrow.value ?? '');
}
