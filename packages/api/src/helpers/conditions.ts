/**
 * Helpers for status conditions. A list has one entry per type, and `lastTransitionTime` only changes when
 * the condition's status changes.
 */

interface ConditionStatus {
  readonly type: string;
  readonly status: string;
}

export interface WithConditions {
  readonly status?: { readonly conditions?: readonly ConditionStatus[] | undefined } | undefined;
}

interface ConditionLike extends ConditionStatus {
  readonly lastTransitionTime?: string | undefined;
}

export function getCondition<C extends { readonly type: string }>(
  list: readonly C[] | undefined,
  type: string,
): C | undefined {
  return list?.find((condition) => condition.type === type);
}

export function isConditionTrue(list: readonly ConditionStatus[] | undefined, type: string): boolean {
  return getCondition(list, type)?.status === 'True';
}

export function isNodeReady(node: WithConditions | undefined): boolean {
  return isConditionTrue(node?.status?.conditions, 'Ready');
}

/** Whether a node with these conditions is NotReady only because its container runtime has no CNI plugin. */
export function lacksCniPlugin(
  list: readonly (ConditionLike & { readonly message?: string | undefined })[] | undefined,
): boolean {
  const { status, message = '' } = getCondition(list, 'Ready') ?? {};
  return status === 'False' && message.startsWith('container runtime network not ready: NetworkReady=false');
}

/** Returns the `lastTransitionTime` for a condition that replaces `old`. `nowText` is in RFC 3339 format. */
export function transitionTime(
  old: Omit<ConditionLike, 'type'> | undefined,
  status: string,
  nowText: string,
): string {
  return old?.status === status ? (old.lastTransitionTime ?? nowText) : nowText;
}

/**
 * Returns a copy of the list that contains `condition`. An existing condition of the same type is replaced.
 */
export function setCondition<C extends ConditionLike>(
  list: readonly C[] | undefined,
  condition: C,
  nowText: string,
): C[] {
  const conditions = [...(list ?? [])];
  const index = conditions.findIndex(({ type }) => type === condition.type);
  const old = conditions[index];
  const updated = { ...condition, lastTransitionTime: transitionTime(old, condition.status, nowText) };
  if (old === undefined) conditions.push(updated);
  else conditions[index] = updated;
  return conditions;
}

export function removeCondition<C extends ConditionLike>(list: readonly C[] | undefined, type: string): C[] {
  return (list ?? []).filter((condition) => condition.type !== type);
}
