/** Merges what a scan has seen into one finding per cause, and formats the result. */
import { type Diagnosis, safe, sanitized, stepLines } from '../why/explain.ts';
import { type Explanation, some, type Subject } from '../why/facts.ts';
import { isKind, WORKLOADS } from '../why/kinds.ts';
import type { Level } from './triage.ts';

export interface ScanFinding {
  /** The object to repair. For a pod, this is its workload. */
  readonly subject: Subject;
  readonly explanation: Explanation;
  /** The other objects that have a problem for this reason. */
  readonly affected: readonly Subject[];
}

/** `explanation` is that of the first problem. */
export interface Scan extends Diagnosis {
  /** Undefined for all namespaces. */
  readonly namespace: string | undefined;
  /** The most serious first. */
  readonly problems: readonly ScanFinding[];
  /** Objects that are starting or terminating, and have not taken too long. */
  readonly pending: readonly ScanFinding[];
  /** Signs of a fault that Kubernetes does not report, such as errors in the log of a ready pod. */
  readonly warnings: readonly ScanFinding[];
  /** States that may be intended or harmless. */
  readonly notes: readonly ScanFinding[];
}

/** A cause, as seen from one examined object. */
export interface Sighting extends Omit<ScanFinding, 'explanation'> {
  readonly level: Level;
  readonly found: Explanation;
  /** True if the examined object has the fault itself, so that its explanation is the best one. */
  readonly isDirect: boolean;
}

export function keyOf({ group, kind, namespace, name }: Subject): string {
  return `${namespace}/${name}/${kind}.${group}`;
}

/** SCAN-1: merges the sightings of each cause. */
function merge(sightings: readonly Sighting[]): ScanFinding[] {
  // A node or component is down, and a webhook is broken, only once, whatever that causes.
  const causes = Map.groupBy(sightings, ({ subject, found }) =>
    [keyOf(subject), /^(Node|Pod|\w+WebhookConfiguration)$/.test(subject.kind) ? '' : found.cause].join(),
  );
  const findings = [...causes.values()].flatMap((same) => {
    const direct = same.filter(({ isDirect }) => isDirect);
    const best = direct[0] ?? same[0];
    if (best === undefined) return [];
    const affected = new Map(same.flatMap((each) => each.affected).map((each) => [keyOf(each), each]));
    affected.delete(keyOf(best.subject));
    return { subject: best.subject, explanation: sanitized(best.found), affected: [...affected.values()] };
  });
  const isShared = ({ subject, affected, explanation }: ScanFinding) => {
    // What blocks the Leases comes first. If that is not known, the error of a failing watch says more.
    if (explanation.cause !== 'lease' && affected.some(({ kind }) => kind === 'Lease')) return 3;
    return subject.kind === 'Component'
      ? 2
      : Number(subject.kind === 'Node' || subject.namespace === 'kube-system');
  };
  // A server comes before its clients.
  const suffering = new Set(findings.flatMap(({ affected }) => affected).map(keyOf));
  const isEffect = ({ subject }: ScanFinding) => Number(suffering.has(keyOf(subject)));
  return findings.toSorted(
    (a, b) =>
      isShared(b) - isShared(a) ||
      isEffect(a) - isEffect(b) ||
      b.affected.length - a.affected.length ||
      keyOf(a.subject).localeCompare(keyOf(b.subject)),
  );
}

export function report(
  sightings: readonly Sighting[],
  {
    namespace,
    examined,
    unchecked,
    unread,
    hasWorkloads,
  }: Pick<Scan, 'namespace' | 'unread'> & { examined: string; unchecked: string; hasWorkloads: boolean },
): Scan {
  const problems = merge(sightings.filter(({ level }) => level === 'problems'));
  const named = new Set(problems.flatMap(({ subject, affected }) => [subject, ...affected]).map(keyOf));
  const isNews = ({ subject, found }: Sighting) => found.isIndependent ?? !named.has(keyOf(subject));
  const rest = (wanted: Level) => merge(sightings.filter((each) => each.level === wanted && isNews(each)));
  const [pending, warnings] = [rest('pending'), rest('warnings')];
  const place = namespace === undefined ? 'the cluster' : `namespace ${namespace}`;
  const [doubt = ''] = [
    warnings.length > 0 ? ', but there are signs that something does not work' : [],
    unread.length > 0 ? ', but it could not be fully examined' : [],
    pending.length > 0 ? ' so far, but some changes are in progress' : [],
  ].flat();
  const isEmpty = namespace !== undefined && !hasWorkloads && unread.length === 0;
  const hint = isEmpty
    ? ['note: This namespace has no pods or workloads. Yours may be in another namespace.']
    : [];
  const count = problems.length;
  return {
    outcome: count > 0 ? 'problem' : doubt === '' ? 'healthy' : 'unknown',
    summary: safe(
      count > 0
        ? `Found ${count} problem${count === 1 ? '' : 's'} in ${place}.`
        : `Kubernetes reports no problem in ${place}${doubt}.`,
    ),
    details: count > 0 ? [] : [`examined: ${examined}`, `not checked: ${unchecked}`, ...hint],
    unread: unread.map(safe),
    explanation: problems[0]?.explanation,
    namespace,
    problems,
    pending,
    warnings,
    notes: rest('notes'),
  };
}

const BRIEF_LINES_MAX = 10;

export function renderScan({
  summary,
  details,
  unread,
  namespace,
  problems,
  pending,
  warnings = [],
  notes,
}: Omit<Scan, 'warnings'> & Partial<Scan>): string {
  const label = (subject: Subject, within = namespace) =>
    safe(
      `${subject.kind} ${[undefined, within].includes(subject.namespace) ? '' : `${subject.namespace}/`}${subject.name}`,
    );
  const block = (
    { subject, explanation: { answer, evidence, ...steps }, affected }: ScanFinding,
    mark: string,
  ) => {
    // A workload stands for its pods.
    const workloads = new Set(
      [subject, ...affected]
        .filter((each) => WORKLOADS.some((kind) => isKind(each, kind)))
        .map(({ name }) => name),
    );
    const isReplica = ({ kind, name }: Subject) =>
      kind === 'Pod' && [/-\w+$/, /-\w+-\w+$/].some((suffix) => workloads.has(name.replace(suffix, '')));
    const affects = some(
      affected
        .filter((each) => !isReplica(each))
        .map((each) => label(each, namespace ?? subject.namespace))
        .toSorted(),
    );
    const lines = [
      answer,
      ...evidence.map((line) => `  ${line}`),
      affects && `Affects: ${affects}`,
      ...stepLines(steps),
    ];
    return [`${mark} ${label(subject)}`, ...lines.filter(Boolean).map((line) => `   ${line}`)];
  };
  const brief = ({ subject, explanation: { answer, evidence } }: ScanFinding) =>
    [
      `${namespace === undefined && subject.namespace ? `${subject.namespace}: ` : ''}${answer}`,
      ...evidence.filter((line) => line.startsWith('log: ')).slice(-1),
    ].join('\n    ');
  const section = (heading: string, lines: readonly string[]) => {
    const more =
      lines.length > BRIEF_LINES_MAX
        ? [`and ${lines.length - BRIEF_LINES_MAX} more, which -o json lists`]
        : [];
    return lines.length === 0
      ? []
      : [[heading, ...[...lines.slice(0, BRIEF_LINES_MAX), ...more].map((line) => `  ${line}`)]];
  };
  return [
    [summary, ...details.map((line) => `  ${line}`)],
    ...problems.map((each, index) => block(each, `${index + 1}.`)),
    ...warnings.slice(0, BRIEF_LINES_MAX).map((each) => block(each, 'Possible problem:')),
    ...section('Further possible problems:', warnings.slice(BRIEF_LINES_MAX).map(brief)),
    ...section('In progress:', pending.map(brief)),
    ...section('Notes, which may be harmless:', notes.map(brief)),
    ...section('Not examined:', unread),
  ]
    .map((lines) => `${lines.join('\n')}\n`)
    .join('\n');
}
