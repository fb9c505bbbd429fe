/** Follows the requests that pods are configured to make, as `why --to` would. */
import { followRequest, type RequestPath } from '../path/follow.ts';
import type { Call } from '../why/addresses.ts';
import { CAUSES, type Cause } from '../why/causes.ts';
import { advise } from '../why/changes.ts';
import { because, type Explanation, shellWords, type Subject } from '../why/facts.ts';
import type { Read } from '../why/kinds.ts';
import type { Lookup } from '../why/rules.ts';
import { keyOf, type Sighting } from './report.ts';

export interface PodCall extends Call {
  readonly pod: Subject;
  readonly workload: Subject;
}

/** Following one request takes time in proportion to the cluster's size. */
const CALLS_MAX = 300;

/**
 * Failures that no rollout explains. The rules for Services judge the others, because they allow for pods
 * that are starting.
 */
const LASTING: readonly Cause[] = [
  'dns-name',
  'dns-policy',
  'headless-port',
  'ip-family',
  'network-policy',
  'protocol',
  'service-port',
  'source-range',
  'traffic-policy',
];

/** SCAN-3: adds the calls that fail to `sightings`. */
export async function withFailedCalls(
  sightings: readonly Sighting[],
  calls: readonly PodCall[],
  look: Lookup,
  { read, unread }: { read: Read; unread: Set<string> },
): Promise<readonly Sighting[]> {
  const distinct = [...new Map(calls.map((call) => [`${keyOf(call.pod)} ${call.url}`, call])).values()];
  if (distinct.length > CALLS_MAX) unread.add(`stopped after following ${CALLS_MAX} addresses`);
  let all = sightings;
  for (const call of distinct.slice(0, CALLS_MAX)) {
    const from = { namespace: call.pod.namespace ?? '', name: call.pod.name };
    const path = await look.optional(followRequest(read, { from, to: call.url }, look.nowMs));
    for (const line of path?.unread ?? []) unread.add(line);
    if (path?.cause !== undefined && path.steps.at(-1)?.name !== 'Client')
      all = withFailure(all, call, explainCall(call, path, path.cause));
  }
  return all;
}

function explainCall(
  { pod, service, url, source, isGuess }: PodCall,
  path: RequestPath,
  cause: Cause,
): Explanation {
  const command = shellWords('kubelab', 'why', '-n', pod.namespace ?? '', `pod/${pod.name}`, '--to', url);
  const target =
    service === undefined
      ? `${url.replace(/^\w+:\/\//, '')}, which`
      : `Service ${service.name}, whose address`;
  const answer = `Pod ${pod.name} cannot ${path.isPartial ? 'always ' : ''}reach ${target} is in ${source}. ${path.steps.at(-1)?.text}`;
  const { next = '', changes = [] } = path;
  if (!isGuess)
    return because(cause, answer, [], advise`${{ next, changes }} \`${command}\` shows each step.`);
  // WHY-3: a policy must not be opened for a connection that nobody makes.
  const hint = changes.length === 0 ? next : '';
  const doubt = 'Check whether the program connects to this address, and change nothing if it does not.';
  return because(cause, answer, [], `${doubt} ${hint} \`${command}\` shows each step.`);
}

function withFailure(
  all: readonly Sighting[],
  { service, workload, isGuess, mayBeUnused }: PodCall,
  own: Explanation,
): readonly Sighting[] {
  const is = (subject: Subject | undefined) => (other: Subject) =>
    subject !== undefined && keyOf(other) === keyOf(subject);
  const isLasting = LASTING.includes(own.cause);
  const ofService = all.filter(({ subject, affected }) => [subject, ...affected].some(is(service)));
  const isAlarm = ({ level }: Sighting) => level === 'problems' || level === 'pending';
  if (own.cause !== 'network-policy' && ofService.some(isAlarm)) return all;
  if (mayBeUnused)
    return [
      ...all,
      { level: 'notes', subject: service ?? workload, found: own, affected: [workload], isDirect: true },
    ];
  // What the scan has seen of the Service is one cause for all its clients, and is no longer harmless.
  const known = ofService.find(
    ({ found }) =>
      found.cause === own.cause ||
      (found.cause === 'port' && ['no-listener', 'listen-address'].includes(own.cause)),
  );
  const sighting: Sighting = {
    level: !isGuess && (isLasting || known !== undefined) ? 'problems' : 'warnings',
    subject: known?.subject ?? workload,
    found: known?.found ?? own,
    affected: [workload, ...(known?.affected ?? [])],
    isDirect: true,
  };
  if (sighting.level !== 'problems' || !isLasting) return [...all, sighting];
  // A call that cannot work may also be why its client crashes or is not ready.
  const isSymptom = ({ subject, found }: Sighting) =>
    is(workload)(subject) && (CAUSES[found.cause].isSymptom ?? found.cause === 'dns');
  const symptoms = all.filter(isSymptom);
  const evidence = symptoms
    .slice(0, 1)
    .flatMap(({ found }) => [found.link?.inner.answer ?? found.answer, ...found.evidence]);
  const found = known?.found ?? { ...own, evidence };
  const affected = [...sighting.affected, ...symptoms.flatMap((each) => each.affected)];
  return [...all.filter((each) => !isSymptom(each)), { ...sighting, found, affected }];
}
