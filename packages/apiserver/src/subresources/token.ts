import {
  errors,
  invalid,
  type KubeObject,
  Node,
  Pod,
  type ResourceType,
  Secret,
  ServiceAccount,
  type TokenRequest,
} from '@kubelab/api';
import { tokenSeconds } from '@kubelab/api/server';
import { rfc3339 } from '@kubelab/component-base';
import type { KubernetesClaims, Named, ServiceAccountTokens } from '../authn/service-account.ts';
import type { Attributes } from '../contracts/admission.ts';
import type { ApiServerFlags } from '../flags.ts';
import type { Lookup } from '../objects/lookup.ts';
import { bodyAs } from '../registry/body.ts';
import type { Call } from '../registry/call.ts';
import { attributesOf, ensureNamespace } from '../registry/create.ts';
import type { Registry } from '../registry/registry.ts';
import type { Outcome } from '../request/messages.ts';

const SECONDS_DEFAULT = 3600;
/**
 * The token lifetime that kubelets request. The value is deliberately unusual, so that other clients do not
 * use it by chance.
 */
const KUBELET_SECONDS = 3607;
const EXTENDED_SECONDS = 365 * 24 * 3600;

export interface TokenDeps {
  readonly tokens: ServiceAccountTokens;
  readonly lookup: Lookup;
  readonly registry: Registry;
  readonly audiences: readonly string[];
  readonly flags: ApiServerFlags;
}

/**
 * Handles POST serviceaccounts/x/token: issues a service account token, optionally bound to a pod, Secret or
 * node.
 */
export async function createToken(call: Call, deps: TokenDeps): Promise<Outcome> {
  const request = await bodyAs<TokenRequest & KubeObject>(call, 'TokenRequest');
  const { namespace, name } = call.info;
  const { uid: wantedUid } = request.metadata ?? {};
  request.metadata = { ...request.metadata, name: request.metadata?.name || name };
  ensureNamespace(call, request);
  if (request.metadata.name !== name) {
    const why = 'must match the service account name if specified';
    throw errors.invalid(KIND, name, [invalid('metadata.name', request.metadata.name, why)]);
  }
  const asked = request.spec.audiences ?? [];
  const audiences = asked.length === 0 ? [...deps.audiences] : asked;
  const spec = { ...request.spec, audiences };
  spec.expirationSeconds ??= SECONDS_DEFAULT;
  const problems = [...tokenSeconds('spec.expirationSeconds', spec.expirationSeconds)];
  // Tokens for webhooks need a feature that is off by default.
  if (spec.attestations !== undefined) {
    const why = 'attestations may only be specified with a webhook bound object reference';
    problems.push(invalid('spec.attestations', spec.attestations, why));
  }
  if (problems.length > 0) throw errors.invalid(KIND, name, problems);
  const attributes: Attributes = {
    ...attributesOf(call, 'CREATE', request, undefined),
    subresource: 'token',
  };
  await deps.registry.admission.admit(attributes);
  await deps.registry.admission.validate(attributes);

  const account = await deps.lookup.fresh(ServiceAccount, `${namespace}/${name}`);
  if (account === undefined) throw errors.notFound(ServiceAccount, name);
  const { uid } = account.metadata;
  if (wantedUid && wantedUid !== uid) {
    const why = `the UID in the token request (${wantedUid}) does not match the UID of the service account (${uid})`;
    throw errors.conflict({ group: KIND.group, resource: KIND.kind }, name, why);
  }
  const bound = await boundClaims(call, deps.lookup, request.spec.boundObjectRef, name);
  const claims: KubernetesClaims = {
    namespace,
    serviceaccount: { name, uid },
    ...bound,
  };
  const wanted = spec.expirationSeconds;
  const { secondsMax } = deps.tokens.keys;
  const seconds = Math.min(
    wanted,
    Math.floor(deps.flags['service-account-max-token-expiration'] / 1000) || secondsMax,
  );
  if (seconds < wanted)
    call.warnings.add(`requested expiration of ${wanted} seconds shortened to ${seconds} seconds`);
  spec.expirationSeconds = seconds;
  // Pod tokens get a longer lifetime, because programs that only read their token at startup would lose
  // access after an hour.
  const isOfPod = bound.pod !== undefined && seconds === KUBELET_SECONDS;
  const isForApi = audiences.every((audience) => deps.audiences.includes(audience));
  const isExtended = deps.flags['service-account-extend-token-expiration'] && isOfPod && isForApi;
  const lifeSeconds = isExtended ? Math.min(EXTENDED_SECONDS, secondsMax) : seconds;
  const { token, expiresMs, credentialId } = await deps.tokens.issue(
    claims,
    audiences,
    lifeSeconds,
    isExtended ? seconds : undefined,
  );
  attributes.annotate('authentication.kubernetes.io/issued-credential-id', credentialId);
  const issuedMs = expiresMs - lifeSeconds * 1000;
  request.metadata = { ...request.metadata, uid, creationTimestamp: rfc3339(issuedMs) };
  return {
    kind: 'object',
    code: 201,
    // Report the requested expiry, even if the token's lifetime was extended, so that the kubelet still
    // renews the token on time.
    object: {
      ...request,
      spec,
      status: { token, expirationTimestamp: rfc3339(issuedMs + seconds * 1000) },
    },
  };
}

const KIND = { group: 'authentication.k8s.io', kind: 'TokenRequest' };

type BoundRef = TokenRequest['spec']['boundObjectRef'];

async function boundClaims(
  { info }: Call,
  lookup: Lookup,
  ref: BoundRef,
  account: string,
): Promise<Pick<KubernetesClaims, 'pod' | 'secret' | 'node'>> {
  if (ref === undefined || ref === null) return {};
  const name = ref.name ?? '';
  const key = `${info.namespace}/${name}`;
  switch (`${ref.apiVersion ?? ''} ${ref.kind ?? ''}`) {
    case 'v1 Pod': {
      const pod = await bind(lookup, Pod, key, name, ref.uid);
      if (pod.spec.serviceAccountName !== account) {
        throw errors.badRequest(
          `cannot bind token for serviceaccount "${account}" to pod running with different serviceaccount name.`,
        );
      }
      const { nodeName } = pod.spec;
      if (!nodeName) return { pod: named(pod) };
      return {
        pod: named(pod),
        node: { name: nodeName, uid: lookup.get(Node, nodeName)?.metadata.uid ?? '' },
      };
    }
    case 'v1 Secret':
      return { secret: named(await bind(lookup, Secret, key, name, ref.uid)) };
    case 'v1 Node':
      return { node: named(await bind(lookup, Node, name, name, ref.uid)) };
    default:
      throw errors.badRequest(
        `cannot bind token to object of type ${ref.apiVersion ?? ''}, Kind=${ref.kind ?? ''}`,
      );
  }
}

async function bind<T extends KubeObject>(
  lookup: Lookup,
  type: ResourceType<T>,
  key: string,
  name: string,
  uid: string | undefined,
): Promise<T> {
  const found = await lookup.fresh(type, key, ({ metadata }) => !uid || metadata.uid === uid);
  if (found !== undefined) return found;
  const current = lookup.get(type, key);
  if (current === undefined) throw errors.notFound(type, name);
  const why = `the UID in the bound object reference (${uid}) does not match the UID in record`;
  const hint = 'The object might have been deleted and then recreated';
  throw errors.conflict({ group: type.group, resource: type.kind }, name, `${why}. ${hint}`);
}

function named({ metadata }: KubeObject): Named {
  return { name: metadata.name, uid: metadata.uid };
}
