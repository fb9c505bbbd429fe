import { useEffect, useState } from 'preact/hooks';
import { kube } from './http.ts';
import { poll } from './poll.ts';
import { session } from './session.ts';
import { source } from './source.ts';

/** The `resourceAttributes` of a SelfSubjectAccessReview. Without a namespace, it means all namespaces. */
export interface Action {
  readonly verb: string;
  readonly group?: string | undefined;
  readonly resource: string;
  readonly subresource?: string | undefined;
  readonly namespace?: string | undefined;
  readonly name?: string | undefined;
}

/** What the dashboard's server requires for faults, saves and resets. */
export const CONTROL_LAB: Action = { verb: '*', group: '*', resource: '*' };

const READ_VERBS = new Set(['get', 'list', 'watch']);
const FRESH_MS = 15_000;
const RETRY_MS = 2000;

const reviews = new Map<string, { readonly atMs: number; readonly isAllowed: Promise<boolean> }>();

/**
 * Returns the answer if no request is needed: a recording can only be read, and the administrator may do
 * anything.
 */
function knownAnswer({ verb }: Action): boolean | undefined {
  if (source.isReadOnly) return READ_VERBS.has(verb);
  return session.value.hasToken ? undefined : true;
}

/** Asks whether the signed-in user may perform an action, as `kubectl auth can-i` does. */
export async function can(action: Action): Promise<boolean> {
  const known = knownAnswer(action);
  if (known !== undefined) return known;

  const key = JSON.stringify(action);
  const cached = reviews.get(key);
  if (cached !== undefined && performance.now() - cached.atMs < FRESH_MS) return cached.isAllowed;

  const isAllowed = review(action);
  reviews.set(key, { atMs: performance.now(), isAllowed });
  isAllowed.catch(() => {
    // The caller gets the error, and the next call asks again.
    reviews.delete(key);
  });
  return isAllowed;
}

async function review(resourceAttributes: Action): Promise<boolean> {
  const { status } = await kube<{ status?: { allowed?: boolean } }>(
    '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews',
    {
      method: 'POST',
      isIdempotent: true,
      body: {
        apiVersion: 'authorization.k8s.io/v1',
        kind: 'SelfSubjectAccessReview',
        spec: { resourceAttributes },
      },
    },
  );
  return status?.allowed === true;
}

/** Like `can`, but follows changes of the user's permissions. Returns undefined until the answer is known. */
export function useCan(action: Action): boolean | undefined {
  const key = JSON.stringify(action);
  const known = knownAnswer(action);
  const [answer, setAnswer] = useState<{ key: string; isAllowed: boolean }>();
  useEffect(() => {
    if (known !== undefined) return undefined;
    return poll(async (signal) => {
      try {
        const isAllowed = await can(action);
        if (!signal.aborted) setAnswer({ key, isAllowed });
        return FRESH_MS;
      } catch {
        // The last answer stays, because the API server checks every action anyway.
        return RETRY_MS;
      }
    });
  }, [key]);
  return known ?? (answer?.key === key ? answer.isAllowed : undefined);
}
