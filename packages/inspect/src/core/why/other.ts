/**
 * Generic rules for kinds that have no specific rules, such as custom resources. They never report an object
 * as healthy.
 */
import type { Condition } from '../objects.ts';
import { dependentsOf } from './dependents.ts';
import {
  type AnyObject,
  address,
  because,
  conditionText,
  currentWarnings,
  eventText,
  kubectl,
  through,
  timeOf,
  title,
  unknown,
} from './facts.ts';
import type { Rules } from './rules.ts';

/** The status of a custom resource can have any shape. */
interface Other extends AnyObject {
  readonly status?: Readonly<Record<string, unknown>> | null;
}

/** Conditions that report a problem when they are true. */
const NEGATIVE = [
  /Degraded|Fail|Error|Stalled|Pressure|Invalid|Conflict|Missing|Denied|Rejected|Blocked|Stuck|Problem|Exceeded|Expired|Lost/,
  /Dangling|Paused|Suspended|Disrupted|OutOf|Not[A-Z]|Un(available|healthy|ready|reachable|schedulable|satisfied|resolved)/,
];
/** Condition types that describe an activity or a choice. Both True and False are normal for them. */
const NEUTRAL =
  /ing$|Progress$|(Required|Needed|Requested|Limited|Enabled|Disabled|Deleted|Deprecated|Upgradeable|Drifted|Fallback)$|^(Active|Idle)$/;
const FAILURE = /Fail|Error|Exceeded|Timeout|Invalid|Degraded|Crash|Unhealthy/i;
const EVIDENCE_MAX = 5;

export function isBad({ type, status, reason = '' }: Condition): boolean {
  // A `No` prefix, as in `NoErrors`, inverts the condition's meaning.
  if (NEGATIVE.some((words) => words.test(type)))
    return status === (/^No[A-Z]/.test(type) ? 'False' : 'True');
  if (NEUTRAL.test(type) && type !== 'Running')
    return status === 'False' && FAILURE.test(reason) && !/^No[tA-Z]/.test(reason);
  return status !== 'True';
}

/**
 * Returns the conditions in `value`, including nested ones such as those of a Gateway's listeners or a
 * route's parents.
 */
export function conditionsIn(value: unknown, depth = 0): Condition[] {
  if (typeof value !== 'object' || value === null || depth > 4) return [];
  return Object.entries(value).flatMap(([key, inner]: [string, unknown]) => {
    if (key !== 'conditions' || !Array.isArray(inner)) return conditionsIn(inner, depth + 1);
    return inner.flatMap((entry: Record<string, unknown> | null) => {
      const text = (field: string) => (typeof entry?.[field] === 'string' ? entry[field] : undefined);
      const [type, status] = [text('type'), String(entry?.['status']).toLowerCase()];
      if (type === undefined) return [];
      const normalized = status === 'true' ? 'True' : status === 'false' ? 'False' : 'Unknown';
      return {
        type,
        status: normalized,
        reason: text('reason'),
        message: text('message'),
        lastTransitionTime: text('lastTransitionTime'),
      };
    });
  });
}

function failedPhase({ status }: Other): unknown {
  return ['phase', 'state']
    .map((field) => status?.[field])
    .find((value) => typeof value === 'string' && (FAILURE.test(value) || value === 'Pending'));
}

/** Whether the rules would find a problem in the object's own status. */
export function hasBadStatus(object: Other): boolean {
  const isStale = Number(object.status?.['observedGeneration']) < (object.metadata.generation ?? 0);
  return isStale || failedPhase(object) !== undefined || conditionsIn(object.status).some(isBad);
}

export const otherRules: Rules<Other, { dependentCount: number }> = {
  async gather(object, look) {
    const dependents = await dependentsOf(object, look, 'likely');
    return {
      dependentCount: dependents.length,
      awaited: await look.firstProblem(dependents.map(({ subject }) => subject)),
    };
  },
  explain(facts, dependent) {
    const { metadata, status } = facts.object;
    const conditions = conditionsIn(status);
    const bad = conditions.filter(isBad);
    const ready = conditions.find(
      ({ type, status: value }) => /^(Ready|Available)$/.test(type) && value === 'True',
    );
    // Ignore Warning events from before the object became ready, because those problems have been resolved.
    const warnings = currentWarnings(facts).filter(
      (event) => !(timeOf(event) <= Date.parse(ready?.lastTransitionTime ?? '')),
    );
    const phase = failedPhase(facts.object);
    const evidence = [
      ...bad.slice(0, EVIDENCE_MAX).map(conditionText),
      typeof phase === 'string' ? `status: ${phase}` : undefined,
      ...warnings.slice(0, EVIDENCE_MAX).map(eventText),
    ];
    if (dependent !== undefined)
      return through(`An object that ${title(facts)} owns has a problem.`, dependent, ...evidence);
    const next = `Fix what is reported above. ${kubectl(facts, 'describe', address(facts))} and the log of its controller may say more.`;
    if (bad[0] !== undefined)
      return because('condition', `${title(facts)} reports ${bad[0].type}=${bad[0].status}.`, evidence, next);
    if (typeof phase === 'string')
      return because('condition', `${title(facts)} reports the state ${phase}.`, evidence, next);
    if (warnings.length > 0) return because('warning', `${title(facts)} has Warning events.`, evidence, next);
    const observed = status?.['observedGeneration'];
    if (typeof observed === 'number' && observed < (metadata.generation ?? 0)) {
      const generations = `generation ${metadata.generation}, observedGeneration ${observed}`;
      return because(
        'controller',
        `No controller has processed the last change of ${title(facts)} yet.`,
        [generations],
        'Check that its controller is running.',
      );
    }
    const shown = conditions
      .slice(0, EVIDENCE_MAX)
      .map(({ type, status: value }) => `${type}=${value}`)
      .join(', ');
    return unknown(
      `kubelab has no rules for the kind ${facts.subject.kind}, so it cannot tell whether ${metadata.name} is healthy.`,
      `its conditions (${shown || 'none'}), Warning events and ${facts.dependentCount ?? 0} dependents, which show no problem`,
    );
  },
};
