/** Validates pod scheduling constraints (affinity, tolerations and topology spread) and node taints. */
import {
  duplicate,
  forbidden,
  invalid,
  notSupported,
  ratcheted,
  required,
  unique,
  validateEach,
  withPaths,
} from '../../../field-errors.ts';
import type {
  Affinity,
  NodeSelectorTerm,
  PodAffinityTerm,
  Taint,
  Toleration,
  TopologySpreadConstraint,
  WeightedPodAffinityTerm,
} from '../../../generated/types.ts';
import {
  dns1123LabelErrors,
  dns1123SubdomainErrors,
  labelKeyErrors,
  labelValueErrors,
} from '../../../names.ts';
import { aboveZero, because, type Errors, oneOf, optionalOneOf, qualifiedName } from '../checks.ts';
import { validateLabelSelector, validateOperator } from '../labels.ts';

const EFFECTS = ['NoSchedule', 'PreferNoSchedule', 'NoExecute'];
const UNSATISFIABLE_ACTIONS = ['DoNotSchedule', 'ScheduleAnyway'];
export const REQUIRED = 'requiredDuringSchedulingIgnoredDuringExecution';
export const PREFERRED = 'preferredDuringSchedulingIgnoredDuringExecution';

export function* validateAffinity(affinity: Affinity | undefined, path: string): Errors {
  const [node, ofNode] = [affinity?.nodeAffinity, `${path}.nodeAffinity`];
  if (node?.[REQUIRED] !== undefined) yield* validateNodeSelector(node[REQUIRED], `${ofNode}.${REQUIRED}`);
  for (const [{ weight, preference }, at] of withPaths(node?.[PREFERRED], `${ofNode}.${PREFERRED}`)) {
    yield* validateWeight(weight, at);
    // Do not validate label values in a preferred term. An invalid value never matches, which is harmless.
    yield* validateNodeSelectorTerm(preference ?? {}, `${at}.preference`, false);
  }
  for (const kind of ['podAffinity', 'podAntiAffinity'] as const) {
    const terms = affinity?.[kind];
    yield* validateEach(terms?.[REQUIRED], `${path}.${kind}.${REQUIRED}`, validateTerm);
    yield* validateEach(terms?.[PREFERRED], `${path}.${kind}.${PREFERRED}`, validateWeightedTerm);
  }
}

export function* validateNodeSelector(
  selector: { nodeSelectorTerms?: NodeSelectorTerm[] | undefined },
  path: string,
): Errors {
  const terms = selector.nodeSelectorTerms ?? [];
  if (terms.length === 0)
    yield required(`${path}.nodeSelectorTerms`, 'must have at least one node selector term');
  yield* validateEach(terms, `${path}.nodeSelectorTerms`, validateNodeSelectorTerm);
}

function* validateNodeSelectorTerm(term: NodeSelectorTerm, path: string, checkValues = true): Errors {
  for (const [expression, at] of withPaths(term.matchExpressions, `${path}.matchExpressions`)) {
    const { key, operator, values = [] } = expression;
    yield* validateNodeOperator(operator, values.length, at);
    yield* because(`${at}.key`, key, labelKeyErrors(key ?? ''));
    for (const [i, value] of checkValues ? values.entries() : [])
      yield* ratcheted(because(`${at}.values[${i}]`, value, labelValueErrors(value)));
  }
  for (const [{ key, operator, values = [] }, at] of withPaths(term.matchFields, `${path}.matchFields`)) {
    if (operator !== 'In' && operator !== 'NotIn')
      yield invalid(`${at}.operator`, operator, 'not a valid selector operator');
    else if (values.length !== 1) {
      yield required(
        `${at}.values`,
        "must be only one value when `operator` is 'In' or 'NotIn' for node field selector",
      );
    }
    if (key !== 'metadata.name') yield invalid(`${at}.key`, key, 'not a valid field selector key');
    else
      for (const [i, value] of values.entries())
        yield* because(`${at}.values[${i}]`, value, dns1123SubdomainErrors(value));
  }
}

function* validateNodeOperator(operator: string, valueCount: number, path: string): Errors {
  if (operator !== 'Gt' && operator !== 'Lt') yield* validateOperator(operator, valueCount, path);
  else if (valueCount !== 1)
    yield required(`${path}.values`, "must be specified single value when `operator` is 'Lt' or 'Gt'");
}

function* validateWeight(weight: number, path: string): Errors {
  if (!(weight >= 1 && weight <= 100))
    yield invalid(`${path}.weight`, weight ?? 0, 'must be in the range 1-100');
}

function* validateWeightedTerm({ weight, podAffinityTerm }: WeightedPodAffinityTerm, path: string): Errors {
  yield* validateWeight(weight, path);
  yield* validateTerm(podAffinityTerm ?? {}, `${path}.podAffinityTerm`);
}

function* validateTerm(term: Partial<PodAffinityTerm>, path: string): Errors {
  yield* validateLabelSelector(term.labelSelector, `${path}.labelSelector`);
  yield* validateLabelSelector(term.namespaceSelector, `${path}.namespaceSelector`);
  for (const namespace of term.namespaces ?? [])
    yield* because(`${path}.namespace`, namespace, dns1123LabelErrors(namespace));
  yield* validateLabelKeys(term, path);
  if (!term.topologyKey) yield required(`${path}.topologyKey`, 'can not be empty');
  yield* qualifiedName(`${path}.topologyKey`, term.topologyKey);
}

/**
 * Validates `matchLabelKeys` and `mismatchLabelKeys`. By the time a pod is validated, these keys have been
 * added to its label selector. So if a key appears in the selector twice, the user must also have put it in
 * `labelSelector`.
 */
function* validateLabelKeys(term: Partial<PodAffinityTerm>, path: string): Errors {
  const { labelSelector, matchLabelKeys = [], mismatchLabelKeys = [] } = term;
  for (const [field, keys] of Object.entries({ matchLabelKeys, mismatchLabelKeys })) {
    if (keys.length > 0 && labelSelector === undefined)
      yield forbidden(`${path}.${field}`, 'must not be specified when labelSelector is not set');
    else for (const [key, at] of withPaths(keys, `${path}.${field}`)) yield* qualifiedName(at, key);
  }
  const selected = [
    ...Object.keys(labelSelector?.matchLabels ?? {}),
    ...(labelSelector?.matchExpressions ?? []).map(({ key }) => key),
  ];
  for (const [index, key] of matchLabelKeys.entries()) {
    if (selected.indexOf(key) !== selected.lastIndexOf(key))
      yield invalid(`${path}[${index}]`, key, 'exists in both matchLabelKeys and labelSelector');
    if (mismatchLabelKeys.includes(key))
      yield invalid(
        `${path}.matchLabelKeys[${index}]`,
        key,
        'exists in both matchLabelKeys and mismatchLabelKeys',
      );
  }
}

export function* validateTolerations(tolerations: readonly Toleration[] | undefined, path: string): Errors {
  yield* validateEach(tolerations, path, validateToleration);
}

function* validateToleration(toleration: Toleration, path: string): Errors {
  const { key = '', operator = '', value = '', effect = '' } = toleration;
  if (key !== '') yield* because(`${path}.key`, key, labelKeyErrors(key));
  if (key === '' && operator !== 'Exists') {
    const why = 'operator must be Exists when `key` is empty, which means "match all values and all keys"';
    yield invalid(`${path}.operator`, operator, why);
  }
  if (toleration.tolerationSeconds !== undefined && effect !== 'NoExecute') {
    yield invalid(`${path}.effect`, effect, "effect must be 'NoExecute' when `tolerationSeconds` is set");
  }
  if (operator === '' || operator === 'Equal') {
    const reasons = labelValueErrors(value);
    if (reasons.length > 0) yield invalid(`${path}.operator`, value, reasons.join(';'));
  } else if (operator === 'Exists') {
    if (value !== '')
      yield invalid(`${path}.operator`, value, "value must be empty when `operator` is 'Exists'");
  } else yield notSupported(`${path}.operator`, operator, ['Equal', 'Exists']);
  if (effect !== '') yield* optionalOneOf(`${path}.effect`, effect, EFFECTS);
}

export function* validateTaints(taints: readonly Taint[] | undefined, path: string): Errors {
  const seen = new Set<string>();
  for (const [taint, at] of withPaths(taints, path)) {
    yield* qualifiedName(`${at}.key`, taint.key);
    const reasons = labelValueErrors(taint.value ?? '');
    if (reasons.length > 0) yield invalid(`${at}.value`, taint.value, reasons.join(';'));
    yield* oneOf(`${at}.effect`, taint.effect, EFFECTS);
    const pair = `${taint.effect}/${taint.key}`;
    if (seen.has(pair))
      yield { ...duplicate(at, taint), detail: 'taints must be unique by key and effect pair' };
    seen.add(pair);
  }
}

export function* validateSpread(
  constraints: readonly TopologySpreadConstraint[] | undefined,
  path: string,
): Errors {
  const seen = new Set<string>();
  for (const [constraint, at] of withPaths(constraints, path)) {
    const { maxSkew, topologyKey, whenUnsatisfiable, minDomains } = constraint;
    if (!(maxSkew > 0)) yield invalid(`${at}.maxSkew`, maxSkew ?? 0, 'must be greater than zero');
    if (!topologyKey) yield required(`${at}.topologyKey`, 'can not be empty');
    yield* optionalOneOf(`${at}.whenUnsatisfiable`, whenUnsatisfiable ?? '', UNSATISFIABLE_ACTIONS);
    const pair = `{${topologyKey}, ${whenUnsatisfiable}}`;
    yield* unique(`${at}.{topologyKey, whenUnsatisfiable}`, pair, seen);
    if (minDomains !== undefined) {
      yield* aboveZero(`${at}.minDomains`, minDomains);
      if (whenUnsatisfiable !== 'DoNotSchedule') {
        const why = `can only use minDomains if whenUnsatisfiable=DoNotSchedule, not ${whenUnsatisfiable}`;
        yield invalid(`${at}.minDomains`, minDomains, why);
      }
    }
    for (const policy of ['nodeAffinityPolicy', 'nodeTaintsPolicy'] as const) {
      yield* optionalOneOf(`${at}.${policy}`, constraint[policy], ['Honor', 'Ignore']);
    }
    yield* validateLabelKeys(constraint, at);
    yield* validateLabelSelector(constraint.labelSelector, `${at}.labelSelector`);
  }
}
