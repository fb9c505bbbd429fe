/** Explains the components whose watches keep failing. */
import { humanDuration } from '@kubelab/api/age';
import type { FailingWatches } from '../failing-watches.ts';
import { sanitized } from './explain.ts';
import { because, type Explanation, some } from './facts.ts';

/** Returns one explanation for each component, however many replicas or nodes are affected. */
export function explainWatches(failing: readonly FailingWatches[], nowMs: number): Map<string, Explanation> {
  const explanations = new Map<string, Explanation>();
  for (const [component, all] of Map.groupBy(failing, (each) => each.component)) {
    const [oldest] = all.toSorted((a, b) => a.since.localeCompare(b.since));
    if (oldest === undefined) continue;

    const members = some([...new Set(all.map(({ member }) => member))]);
    const who = oldest.member.startsWith(`${component}-`) ? members : `${component} on ${members}`;
    const age = humanDuration(Math.max(0, nowMs - Date.parse(oldest.since)));
    const evidence = [
      `resources: ${some([...new Set(all.flatMap(({ resources }) => resources))])}`,
      `since: ${oldest.since.replace(/\.\d+Z$/, 'Z')} (${age} ago)`,
      `last error: ${oldest.error}`,
    ];
    const answer = `The watches of ${who} keep failing, so changes to the watched resources are missed.`;
    explanations.set(component, sanitized(because('watch', answer, evidence, nextStep(oldest))));
  }
  return explanations;
}

const FORBIDDEN =
  /User "([\w:.-]+)" cannot (\w+) resource "([\w.-]+)" in API group "([\w.-]*)"(?: in the namespace "([\w-]+)")?/;

function nextStep({ member, error }: FailingWatches): string {
  const readLog = `Read the log with \`kubelab logs ${member}\`.`;
  if (/Unauthorized/.test(error))
    return `The API server rejects the component's token or certificate, which may have expired. ${readLog}`;

  const [, user, verb, resource, group, namespace] = FORBIDDEN.exec(error) ?? [];
  // A node gets its permissions from the Node authorizer, and not from RBAC.
  if (user === undefined || user.startsWith('system:node:')) return readLog;
  const request = `${verb} ${resource}${group ? `.${group}` : ''} ${namespace ? `-n ${namespace}` : '-A'}`;
  return `Find the missing permission with \`kubelab why can-i ${request} --as ${user}\`.`;
}
