/** `kubelab why can-i`, which takes the arguments of `kubectl auth can-i`. */
import type { SelfSubjectReview, SubjectAccessReview } from '@kubelab/api';
import { discoverResources } from '@kubelab/api/discovery';
import type { KubeClient } from '@kubelab/client';
import { type Flags, type FlagSpecs, must, UsageError } from '@kubelab/component-base';
import {
  accessQuestion,
  accountNotes,
  explainAccess,
  impersonated,
  readPolicy,
  type User,
} from '@kubelab/inspect/forbidden';
import { type Diagnosis, pathOf } from '@kubelab/inspect/why';
import { openLab } from '@kubelab/lab';
import { adminClient } from '../cluster/clients.ts';
import { chooseNamespace, readerOf } from '../cluster/object-arguments.ts';

export const CAN_I_FLAGS = {
  as: { type: 'string', description: 'for can-i: the user, such as system:serviceaccount:NAMESPACE:NAME' },
  'as-group': {
    type: 'list',
    keepsCommas: true,
    description: 'for can-i: a group of that user; can be repeated',
  },
  subresource: { type: 'string', description: 'for can-i: a subresource, such as log or scale' },
} as const satisfies FlagSpecs;

type CanIFlags = Flags<typeof CAN_I_FLAGS> & {
  readonly name: string;
  readonly namespace: string | undefined;
  readonly to: string | undefined;
  readonly 'all-namespaces': boolean;
};

const USAGE = 'kubelab why can-i <verb> <type>[/<name>] | <URL> [--as <user>]';

/** `why can-i` without further words is about a pod of that name. */
export function isCanI(flags: CanIFlags, words: readonly string[]): boolean {
  if (words[0] === 'can-i' && words.length > 1) return true;
  if (flags.as !== undefined || flags.subresource !== undefined || (flags['as-group'] ?? []).length > 0)
    throw new UsageError('--as, --as-group and --subresource need can-i and a request', USAGE);
  if (words.length > 2)
    throw new UsageError(`unexpected argument "${words[2]}"`, 'kubelab why <kind>/<name>');
  return false;
}

export async function whyCanI(
  flags: CanIFlags,
  [, verb = '', target = '']: readonly string[],
): Promise<Diagnosis & { allowed: boolean }> {
  const { as = '', 'as-group': groups = [], subresource = '' } = flags;
  if (verb === '' || target === '') throw new UsageError('can-i needs a verb, and a resource or URL', USAGE);
  if (flags.to !== undefined) throw new UsageError('--to cannot be used with can-i', USAGE);
  if (as === '' && groups.length > 0) throw new UsageError('--as-group needs --as', USAGE);
  if (target.startsWith('/') && subresource !== '')
    throw new UsageError('--subresource cannot be used with a non-resource URL', USAGE);
  const lab = await openLab(flags.name);
  using client = await adminClient(lab);
  const [user, namespace, discovered, policy] = await Promise.all([
    as === '' ? whoAmI(client) : impersonated(as, groups),
    flags['all-namespaces'] ? '' : chooseNamespace(lab, flags.namespace),
    discoverResources(readerOf(client)),
    readPolicy({
      list: async (kind) =>
        (await client.raw<{ items: never[] | null }>('get', pathOf(kind, undefined))).items ?? [],
    }),
  ]);
  const question = accessQuestion({ verb, target, subresource, namespace }, discovered);
  const { isResource, path, ...resourceAttributes } = question.request;
  const attributes = isResource ? { resourceAttributes } : { nonResourceAttributes: { verb, path } };
  const { status } = await client.raw<SubjectAccessReview>(
    'create',
    '/apis/authorization.k8s.io/v1/subjectaccessreviews',
    { spec: { user: user.name, groups: user.groups, ...attributes } },
  );
  const notes = [...question.notes, ...(await accountNotes(as, namespace, readerOf(client)))];
  return {
    allowed: must(status).allowed === true,
    ...explainAccess(policy, user, { ...question, notes }, must(status)),
  };
}

async function whoAmI(client: KubeClient): Promise<User> {
  const { status } = await client.raw<SelfSubjectReview>(
    'create',
    '/apis/authentication.k8s.io/v1/selfsubjectreviews',
    {},
  );
  return { name: must(status?.userInfo?.username), groups: status?.userInfo?.groups ?? [] };
}
