import { readAtMost } from '@kubelab/component-base';
import type { Api } from './api.ts';

const REVIEW_BYTES_MAX = 1024 * 1024;

const EVERYTHING = { group: '*', resource: '*' } as const;
/**
 * The permission that is needed to see the lab's components, which the API represents as pods in kube-system.
 */
const LIST_MEMBERS = { verb: 'list', group: '', resource: 'pods', namespace: 'kube-system' } as const;

export type ControlAccess =
  | { readonly type: 'whole' | 'without-entries' }
  | { readonly type: 'refused'; readonly code: 401 | 403; readonly message: string };

/**
 * Checks whether a user's token permits a request to the control service. The dashboard must check this,
 * because the service sees only the dashboard's identity.
 *
 * DASH-4: users see only what they may list, and only administrators can perform actions.
 */
export async function controlAccess(
  api: Api,
  token: string | undefined,
  method: string,
  path: string,
): Promise<ControlAccess> {
  if (token === undefined) return { type: 'whole' };
  const isLog = /^\/v1\/members\/[^/]+\/log$/.test(path);
  const isRead = method === 'GET' && (isLog || path === '/v1/lab');
  const verdict = await review(api, token, isRead ? LIST_MEMBERS : { verb: '*', ...EVERYTHING });
  if (verdict === 'unknown-token')
    return { type: 'refused', code: 401, message: 'the cluster rejected this token' };
  if (verdict === 'denied') {
    const message = isRead
      ? "viewing the lab's members requires permission to list pods in kube-system"
      : "only a cluster administrator can control the lab's members";
    return { type: 'refused', code: 403, message };
  }
  // Raft log entries reference objects of every kind, including Secrets, so reading them requires permission
  // to list everything.
  const isWhole = !isLog || (await review(api, token, { verb: 'list', ...EVERYTHING })) === 'allowed';
  return { type: isWhole ? 'whole' : 'without-entries' };
}

async function review(
  api: Api,
  token: string,
  resourceAttributes: object,
): Promise<'allowed' | 'denied' | 'unknown-token'> {
  const found = await ask<{ allowed?: boolean }>(
    api,
    token,
    'authorization.k8s.io/v1',
    'SelfSubjectAccessReview',
    {
      resourceAttributes,
    },
  );
  if (found === undefined) return 'unknown-token';
  return found.allowed === true ? 'allowed' : 'denied';
}

/**
 * Returns the name of the token's user, as `kubectl auth whoami` does, or undefined if the token is rejected.
 */
export async function userOf(api: Api, token: string): Promise<string | undefined> {
  // Other characters cannot be sent in a header.
  if (!/^[!-~]+$/.test(token)) return undefined;
  type Found = { userInfo?: { username?: string } };
  return (await ask<Found>(api, token, 'authentication.k8s.io/v1', 'SelfSubjectReview'))?.userInfo?.username;
}

/** Creates a review as the token's user. Returns its status, or undefined if the token is rejected. */
async function ask<T>(
  api: Api,
  token: string,
  apiVersion: string,
  kind: string,
  spec?: object,
): Promise<T | undefined> {
  const found = await api.send({
    method: 'POST',
    path: `/apis/${apiVersion}/${kind.toLowerCase()}s`,
    headers: { 'content-type': 'application/json', accept: 'application/json' },
    body: Buffer.from(JSON.stringify({ apiVersion, kind, spec })),
    token,
  });
  const body = (await readAtMost(found, REVIEW_BYTES_MAX))?.toString('utf8') ?? '{}';
  if (found.statusCode === 401) return undefined;

  const { status, message = found.statusMessage } = JSON.parse(body) as { status: T; message?: string };
  if (found.statusCode !== 201) throw new Error(`The API server could not check the token: ${message}`);
  return status;
}
