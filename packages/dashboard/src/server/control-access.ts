import { readAtMost } from '@kubelab/component-base';
import type { Api } from './api.ts';

const REVIEW_BYTES_MAX = 8192;

const EVERYTHING = { group: '*', resource: '*' } as const;
/** The permission that is needed to see the lab's components, which the API represents as pods in kube-system. */
const LIST_MEMBERS = { verb: 'list', group: '', resource: 'pods', namespace: 'kube-system' } as const;

export type ControlAccess =
  | { readonly type: 'whole' | 'without-entries' }
  | { readonly type: 'refused'; readonly code: 401 | 403; readonly message: string };

/**
 * Checks whether a user's token permits a request to the control service. The dashboard must check this, because the service sees only the
 * dashboard's identity.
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
  // Raft log entries reference objects of every kind, including Secrets, so reading them requires permission to list everything.
  const isWhole = !isLog || (await review(api, token, { verb: 'list', ...EVERYTHING })) === 'allowed';
  return { type: isWhole ? 'whole' : 'without-entries' };
}

async function review(
  api: Api,
  token: string,
  resourceAttributes: object,
): Promise<'allowed' | 'denied' | 'unknown-token'> {
  const question = {
    apiVersion: 'authorization.k8s.io/v1',
    kind: 'SelfSubjectAccessReview',
    spec: { resourceAttributes },
  };
  const found = await api.send({
    method: 'POST',
    path: '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews',
    headers: { 'content-type': 'application/json', accept: 'application/json' },
    body: Buffer.from(JSON.stringify(question)),
    token,
  });
  const body = (await readAtMost(found, REVIEW_BYTES_MAX))?.toString('utf8') ?? '{}';
  if (found.statusCode === 401) return 'unknown-token';
  const { status } = JSON.parse(body) as { status?: { allowed?: boolean } };
  return status?.allowed === true ? 'allowed' : 'denied';
}
