/** Produces the answer for `kubelab why` and the dashboard. */
import type { Pod } from '@kubelab/api';
import { humanDuration } from '@kubelab/api/age';
import { plainText } from '../plain-text.ts';
import { rulesFor } from './all-rules.ts';
import type { Steps } from './changes.ts';
import { withElapsedTime } from './elapsed.ts';
import {
  eventText,
  type Explanation,
  type Facts,
  type Finding,
  isProblem,
  isWarning,
  timeOf,
  title,
  unknown,
} from './facts.ts';
import { isKind, PODS } from './kinds.ts';
import { withoutOwnEdits } from './own-objects.ts';
import { whyGone } from './pod.ts';

const CHARACTERS_MAX = 1000;
const WARNINGS_MAX = 3;

export interface Diagnosis {
  /** `unknown` means that the object was not examined, or only in part. */
  readonly outcome: 'problem' | 'healthy' | 'unknown';
  readonly summary: string;
  /** For an outcome other than `problem`: what was examined, and earlier Warning events. */
  readonly details: readonly string[];
  /** The reads that failed. */
  readonly unread: readonly string[];
  /**
   * Always set if the outcome is `problem`, and also for a completed pod and for a Service that may be unused
   * on purpose.
   */
  readonly explanation: Explanation | undefined;
}

/**
 * WHY-1: the outcome is `healthy` only if the kind has rules, every read succeeded, and no related object's
 * health is unknown.
 */
export function diagnose(facts: Facts): Diagnosis {
  const found = find(facts);
  const unread = (facts.unread ?? []).map(safe);
  if ('cause' in found) {
    const { cause, answer, weight } = found;
    const explanation = sanitized(found);
    // The scan only notes a Service that may be unused on purpose, such as one for metrics that are turned
    // off.
    const mayBeIntended = weight === 'note' && facts.subject.kind === 'Service';
    if (isProblem(explanation) || unread.length === 0)
      return {
        outcome: cause === 'completed' ? 'healthy' : mayBeIntended ? 'unknown' : 'problem',
        summary: safe(answer),
        details: [],
        unread,
        explanation,
      };
  }
  if ('cause' in found || unread.length > 0) {
    const summary = safe(`${title(facts)} could not be fully examined, so its health is unknown.`);
    return { outcome: 'unknown', summary, details: [], unread, explanation: undefined };
  }
  const warnings = facts.events
    .filter(({ type }) => type === 'Warning')
    .slice(0, WARNINGS_MAX)
    .map((event) => `${humanDuration(Math.max(0, facts.nowMs - timeOf(event)))} ago, ${eventText(event)}`);
  const notes = (found.notes ?? []).flatMap((note) =>
    isWarning(note)
      ? [`possible problem: ${note.answer}`, ...note.evidence, `next: ${note.next}`]
      : [`note: ${note.answer}`, ...note.evidence],
  );
  const details = [`examined: ${found.examined}`, ...notes, ...warnings].map(safe);
  const [doubt] = facts.doubts ?? [];
  if (found.outcome === 'healthy' && doubt !== undefined) {
    const summary = safe(`${title(facts)} depends on an object whose health is unknown. ${doubt}`);
    return { outcome: 'unknown', summary, details, unread, explanation: undefined };
  }
  return { outcome: found.outcome, summary: safe(found.summary), details, unread, explanation: undefined };
}

export function find(facts: Facts): Finding {
  const { object, subject, noController } = facts;
  const missing = unknown(`${title(facts)} does not exist.`, 'nothing');
  if (facts.isGone || object === undefined)
    return (isKind(subject, PODS) ? whyGone(facts as Facts<Pod>) : undefined) ?? missing;
  if (noController !== undefined) return { ...noController, source: facts };
  if (facts.isIncomplete === true) return unknown(`${title(facts)} was not examined.`, 'nothing');
  const awaited = facts.awaited && find(facts.awaited);
  const byRules = rulesFor(subject, object).explain(
    { ...facts, object },
    isProblem(awaited) ? awaited : undefined,
    awaited !== undefined && 'notes' in awaited ? awaited.notes : undefined,
  );
  const found: Finding =
    'cause' in byRules
      ? withoutOwnEdits(facts, byRules)
      : {
          ...byRules,
          ...(byRules.notes && { notes: byRules.notes.map((note) => withoutOwnEdits(facts, note)) }),
        };
  if ('outcome' in found && found.outcome === 'healthy' && found.notes?.some(isWarning))
    return {
      ...found,
      outcome: 'unknown',
      summary: `Kubernetes reports no problem with ${title(facts)}, but it may not work.`,
    };
  return isProblem(found) ? { ...withElapsedTime(facts, found), source: facts } : found;
}

/** Returns the fields that are shown to the user, made safe for display. */
export function sanitized({ cause, answer, evidence, ...steps }: Explanation): Explanation {
  return { cause, answer: safe(answer), evidence: evidence.map(safe), ...sanitizedSteps(steps) };
}

/** Advice may be longer than other text, so that a long command does not cut off its warning. */
export function sanitizedSteps({ next, changes = [] }: Steps): Steps {
  return {
    next: plainText(next.replace(/\s+/g, ' ')),
    changes: changes.map(({ command, warning, yaml, action }) => ({
      action,
      command: plainText(command),
      warning: warning && safe(warning),
      yaml: yaml && plainText(yaml),
    })),
  };
}

export function stepLines({ next, changes = [] }: Steps): string[] {
  const yaml = changes.flatMap((each) => each.yaml?.trimEnd().split('\n') ?? []);
  return [`Next: ${next}`, ...yaml.map((line) => `  ${line}`)];
}

/** Sanitizes a message for display, because it may contain a container's output. */
export function safe(text: string): string {
  return plainText(text.replace(/\s+/g, ' '), CHARACTERS_MAX);
}

/** Formats the explanation as text for a terminal. */
export function renderExplanation({ answer, evidence, ...steps }: Explanation): string {
  return [answer, ...evidence.map((line) => `  ${line}`), ...stepLines(steps), ''].join('\n');
}

export function renderDiagnosis({ summary, details, unread, explanation }: Diagnosis): string {
  if (explanation !== undefined)
    return renderExplanation({ ...explanation, evidence: [...explanation.evidence, ...unread] });
  return [summary, ...[...details, ...unread].map((line) => `  ${line}`), ''].join('\n');
}
