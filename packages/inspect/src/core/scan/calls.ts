/** Follows the requests that pods are configured to make, to find those that a NetworkPolicy blocks. */
import { followRequest } from '../path/follow.ts';
import type { Call } from '../why/addresses.ts';
import { type Cause, CAUSES } from '../why/causes.ts';
import { because, shellWords, type Subject } from '../why/facts.ts';
import { NETWORK_POLICIES, type Read } from '../why/kinds.ts';
import type { Lookup } from '../why/rules.ts';
import { keyOf, type Sighting } from './report.ts';

export interface PodCall extends Call {
  readonly pod: Subject;
  readonly workload: Subject;
}

/** Following one request takes time in proportion to the cluster's size. */
const CALLS_MAX = 50;

/** Adds the blocked calls to `sightings`. A blocked call also explains why its client crashes or is not ready. */
export async function withBlockedCalls(
  sightings: readonly Sighting[],
  calls: readonly PodCall[],
  look: Lookup,
  { read, unread }: { read: Read; unread: Set<string> },
): Promise<readonly Sighting[]> {
  const hasPolicies = async ({ namespace }: Subject) =>
    ((await look.optional(look.in(namespace).list(NETWORK_POLICIES))) ?? []).length > 0;
  let all = sightings;
  let count = 0;
  const distinct = new Map(calls.map((call) => [`${keyOf(call.workload)} ${call.url}`, call]));
  for (const { pod, workload, service, url, source } of distinct.values()) {
    if (!(await hasPolicies(pod)) && !(await hasPolicies(service))) continue;
    if (++count > CALLS_MAX) {
      unread.add(`stopped after checking ${CALLS_MAX} addresses against NetworkPolicies`);
      break;
    }
    const from = { namespace: pod.namespace ?? '', name: pod.name };
    const path = await look.optional(followRequest(read, { from, to: url }, look.nowMs));
    for (const line of path?.unread ?? []) unread.add(line);
    if (path?.cause !== 'network-policy') continue;
    const command = shellWords('kubelab', 'why', '-n', from.namespace, `pod/${pod.name}`, '--to', url);
    const answer = `Pod ${pod.name} cannot reach Service ${service.name}, whose address is in ${source}. ${path.steps.at(-1)?.text}`;
    const own = because(path.cause, answer, [], `${path.next} \`${command}\` shows each step.`);
    const about = (subject: Subject, is: (cause: Cause) => boolean) => (each: Sighting) =>
      keyOf(each.subject) === keyOf(subject) && is(each.found.cause);
    // A Service that admits no client at all is one cause for all its clients.
    const closed = all
      .filter(({ level }) => level === 'problems')
      .find(about(service, (cause) => cause === path.cause));
    const cause = {
      level: 'problems',
      subject: closed?.subject ?? workload,
      found: closed?.found ?? own,
    } as const;
    const isSymptom = about(workload, (each) => CAUSES[each].isSymptom === true);
    all = [
      ...all.map((each) => (isSymptom(each) ? { ...each, ...cause } : each)),
      { ...cause, affected: [workload], isDirect: true },
    ];
  }
  return all;
}
