import type { Cause } from '../why/causes.ts';
import type { Steps } from '../why/changes.ts';
import { kubectlIn } from '../why/facts.ts';

export interface PathStep {
  /** `Egress` and `Ingress` are the two directions of NetworkPolicies. */
  readonly name:
    | 'Client'
    | 'DNS'
    | 'Address'
    | 'TLS'
    | 'Route'
    | 'Service'
    | 'Egress'
    | 'Ingress'
    | 'Network'
    | 'Socket';
  readonly status: 'ok' | 'failed' | 'unknown';
  readonly text: string;
}

export interface Step extends PathStep, Partial<Steps> {
  readonly cause?: Cause;

  /** True if the request can also take a way on which no step is known to fail. */
  readonly isPartial?: boolean;
}

export function passed(name: Step['name'], text: string): Step {
  return { name, status: 'ok', text };
}

export function unsure(name: Step['name'], text: string): Step {
  return { name, status: 'unknown', text };
}

export function failed(name: Step['name'], cause: Cause, text: string, advice: string | Steps): Step {
  const { next, changes } = typeof advice === 'string' ? { next: advice, changes: [] } : advice;
  return { name, status: 'failed', cause, text, next, changes };
}

export function failureIn(steps: readonly Step[]): Step | undefined {
  return steps.find(({ status }) => status === 'failed');
}

export function doubtIn(steps: readonly Step[]): Step | undefined {
  return steps.find(({ status }) => status === 'unknown');
}

export function alwaysFails(steps: readonly Step[]): boolean {
  return steps.some(({ status, isPartial }) => status === 'failed' && isPartial !== true);
}

const WAYS_MAX = 100;

/** Follows each way that a request may take, such as the endpoints of a Service, and returns the worst. */
export async function worstOf<T>(ways: readonly T[], follow: (way: T) => Promise<Step[]>): Promise<Step[]> {
  const all = await Promise.all(ways.slice(0, WAYS_MAX).map(follow));
  if (ways.length > WAYS_MAX)
    all.push([unsure('Service', `Only ${WAYS_MAX} of ${ways.length} endpoints were examined.`)]);
  const worst = all.find(failureIn) ?? all.find(doubtIn) ?? all[0] ?? [];
  const isPartial = !all.every(alwaysFails);
  // Do not let "some attempts fail" suggest that the others work, if that is not known.
  const doubt =
    doubtIn(worst) === undefined ? doubtIn(all.filter((steps) => !alwaysFails(steps)).flat()) : undefined;
  const others = doubt === undefined ? [] : [unsure(doubt.name, `For another endpoint: ${doubt.text}`)];
  return [...others, ...worst].map((step) => ({ ...step, isPartial }));
}

/** Returns the command that sets one field. `path` is a JSON pointer. */
export function replaceIn(
  namespace: string | undefined,
  object: string,
  path: string,
  value: unknown,
): string {
  return kubectlIn(
    namespace,
    'patch',
    object,
    '--type=json',
    '-p',
    JSON.stringify([{ op: 'replace', path, value }]),
  );
}
