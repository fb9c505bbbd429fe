import { type DiscoveredResource, discoverResources } from '@kubelab/api/discovery';
import { errorMessage } from '@kubelab/component-base';
import type { Page } from 'playwright-core';
import { type DashboardLab, soon } from '../../support/dashboard-lab.ts';
import { Failure } from '../failure.ts';
import type { Network } from './network.ts';
import { NAMESPACE, type Sequence } from './sequence.ts';

/** What the steps and checks of a sequence work with. */
export interface World {
  readonly lab: DashboardLab;
  readonly page: Page;
  readonly network: Network;
  readonly role: Sequence['role'];
  readonly kinds: readonly DiscoveredResource[];
}

export async function kindsOf(lab: DashboardLab): Promise<DiscoveredResource[]> {
  const { resources } = await discoverResources((path) => lab.api('GET', path));
  return resources.filter(({ verbs }) => verbs.includes('list'));
}

export function idOf({ group, resource }: DiscoveredResource): string {
  return group === '' ? resource : `${resource}.${group}`;
}

export function collectionOf(
  { group, apiVersion, namespaced, resource }: DiscoveredResource,
  namespace = '',
): string {
  const place = namespaced && namespace !== '' ? `/namespaces/${namespace}` : '';
  return `/${group === '' ? 'api' : 'apis'}/${apiVersion}${place}/${resource}`;
}

/** Asks the API server what the page's user may do. */
export async function may({ lab, role }: World, resourceAttributes: object): Promise<boolean> {
  if (role === undefined) return true;
  const user = `system:serviceaccount:${NAMESPACE}:${role}`;
  const groups = ['system:authenticated', 'system:serviceaccounts'];
  const review = await lab.api<{ status: { allowed: boolean } }>(
    'POST',
    '/apis/authorization.k8s.io/v1/subjectaccessreviews',
    { spec: { user, groups, resourceAttributes } },
  );
  return review?.status.allowed === true;
}

/** Waits until `look` does not throw. Otherwise the check of that name fails, with the last error. */
export async function until(check: string, look: () => unknown): Promise<void> {
  await soon(check, async () => (await look(), true)).catch((error: unknown) => {
    throw new Failure(check, errorMessage(error).replace(/^.*?; last: /s, ''));
  });
}
