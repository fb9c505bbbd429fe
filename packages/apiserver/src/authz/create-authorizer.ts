import { readFileSync } from 'node:fs';
import { ClusterRole, ClusterRoleBinding } from '@kubelab/api';
import { UsageError } from '@kubelab/component-base';
import type { Context } from '../context.ts';
import { type Authorizer, UnionAuthorizer } from '../contracts/authorizer.ts';
import { reviewVersionOf } from '../core/review-version.ts';
import { followFile, readIfGiven, readText } from '../flag-files.ts';
import type { ApiServerFlags } from '../flags.ts';
import type { Lookup } from '../objects/lookup.ts';
import type { Storage } from '../objects/storage.ts';
import { remoteOfFile } from '../outbound/json-client.ts';
import { Abac } from './abac.ts';
import { type AuthorizerEntry, authorizersOf } from './configuration.ts';
import { alwaysAllow, alwaysDeny, modesOf } from './modes.ts';
import { NodeAuthorizer } from './node.ts';
import { Rbac } from './rbac.ts';
import { WebhookAuthorizer } from './webhook.ts';

const WEBHOOK_TIMEOUT_MS = 30_000;
const PROBES = new Set(['/healthz', '/livez', '/readyz']);
const PUBLIC_ROLE = 'system:public-info-viewer';

/**
 * Creates the chain of configured authorizers. The chain is replaced when the `--authorization-config` file
 * changes.
 */
export function createAuthorizer(
  entries: readonly AuthorizerEntry[],
  context: Context<ApiServerFlags> & Storage,
) {
  const { flags, lookup, objects } = context;
  const rbac = new Rbac(lookup, { aggregates: !flags.envtest });
  const node = new NodeAuthorizer(lookup);
  const abacPolicy = readIfGiven(flags['authorization-policy-file'])?.toString();
  const authorizerOf = (entry: AuthorizerEntry): Authorizer => {
    switch (entry.type) {
      case 'Node':
        return node;
      case 'RBAC':
        return withEarlyProbes(rbac, lookup);
      case 'ABAC':
        return new Abac(abacPolicy ?? '');
      case 'Webhook':
        return new WebhookAuthorizer(entry.webhook, context);
      case 'AlwaysAllow':
        return alwaysAllow;
      case 'AlwaysDeny':
        return alwaysDeny;
    }
  };
  const authorizer = new UnionAuthorizer(entries.map(authorizerOf), () => objects.catchUp());
  const useAuthorizers = (list: readonly AuthorizerEntry[]) => authorizer.use(list.map(authorizerOf));
  const path = flags['authorization-config'];
  if (path !== undefined) {
    const apply = () => useAuthorizers(readAuthorizers(flags));
    followFile({ path, what: 'authorization configuration', apply }, context);
  }
  return { authorizer, rbac, useAuthorizers };
}

/**
 * Allows health checks until the role that grants them is in the cache, because probes start before it has
 * been created or loaded.
 */
function withEarlyProbes(rbac: Rbac, lookup: Lookup): Authorizer {
  const isLoaded = () =>
    lookup.get(ClusterRole, PUBLIC_ROLE) !== undefined &&
    lookup.get(ClusterRoleBinding, PUBLIC_ROLE) !== undefined;
  return {
    authorize: (request) =>
      !request.isResource && request.verb === 'get' && PROBES.has(request.path) && !isLoaded()
        ? { allowed: true, reason: '' }
        : rbac.authorize(request),
    listRules: (user, namespace) => rbac.listRules(user, namespace),
  };
}

export function readAuthorizers(flags: ApiServerFlags): AuthorizerEntry[] {
  const file = flags['authorization-config'];
  if (file !== undefined) return authorizersOf(readText(file), readFileSync);
  return modesOf(flags['authorization-mode']).map((type): AuthorizerEntry => {
    if (type === 'ABAC' && flags['authorization-policy-file'] === undefined)
      throw new UsageError("authorization-mode ABAC's authorization policy file not passed");
    if (type !== 'Webhook') return { type };
    const path = flags['authorization-webhook-config-file'];
    if (path === undefined)
      throw new UsageError("authorization-mode Webhook's authorization config file not passed");
    return {
      type,
      webhook: {
        name: 'default',
        remote: remoteOfFile(path),
        version: reviewVersionOf(flags['authorization-webhook-version']),
        timeoutMs: WEBHOOK_TIMEOUT_MS,
        authorizedTtlMs: flags['authorization-webhook-cache-authorized-ttl'],
        unauthorizedTtlMs: flags['authorization-webhook-cache-unauthorized-ttl'],
        failurePolicy: 'NoOpinion',
        matchConditions: [],
      },
    };
  });
}
