import { errors } from '@kubelab/api';
import type { Clock } from '@kubelab/component-base';
import { admitConnection } from '../admission/connection.ts';
import { podLog } from '../kubelet/logs.ts';
import { metricsHandlers } from '../metrics-api/handlers.ts';
import { UsageReader } from '../metrics-api/usage.ts';
import { type BackendDeps, backendOf } from '../proxy/backend.ts';
import { forwardRequest } from '../proxy/forward.ts';
import type { Call } from '../registry/call.ts';
import { ANY_SCALE, type Handler, type Handlers } from '../registry/dispatch.ts';
import { bindPod } from './binding.ts';
import { evictPod } from './eviction.ts';
import { getScale, patchScale, putScale } from './scale.ts';
import { createToken, type TokenDeps } from './token.ts';

export interface SubresourceDeps extends TokenDeps, BackendDeps {
  readonly clock: Clock;
}

const PROXIED = ['nodes', 'pods', 'services'];
const PROXY_VERBS = ['get', 'create', 'update', 'patch', 'delete', 'options'];
const UPGRADED = ['exec', 'attach', 'portforward'];

/**
 * Returns the handlers for subresources that need special logic. The others (status, finalize, approval, …)
 * are just views of the object.
 */
export function subresourceHandlers(deps: SubresourceDeps): Handlers {
  const { registry, lookup, kubelets, clock } = deps;
  const scale = {
    get: (call: Call) => getScale(call, registry),
    update: (call: Call) => putScale(call, registry),
    patch: (call: Call) => patchScale(call, registry),
  };
  const forward = async (call: Call) => {
    await admitConnection(call, registry.admission);
    return forwardRequest(call.request, await backendOf(call, deps));
  };
  const proxy = Object.fromEntries(PROXY_VERBS.map((verb) => [verb, forward]));
  const notUpgraded: Handler = async (call) => {
    if (call.info.verb !== 'create') await call.mayAlso('create');
    await admitConnection(call, registry.admission);
    throw errors.badRequest('Upgrade request required');
  };
  return {
    [ANY_SCALE]: scale,
    ...Object.fromEntries(
      UPGRADED.map((name) => [`pods/${name}`, { get: notUpgraded, create: notUpgraded }]),
    ),
    'pods/binding': { create: (call) => bindPod(call, registry) },
    bindings: { create: (call) => bindPod(call, registry) },
    'pods/eviction': { create: (call) => evictPod(call, registry, lookup) },
    ...Object.fromEntries(PROXIED.map((name) => [`${name}/proxy`, proxy])),
    'pods/log': { get: (call) => podLog(call, kubelets, lookup) },
    ...metricsHandlers({ lookup, usage: new UsageReader({ kubelets, lookup, clock }) }),
    'serviceaccounts/token': { create: (call) => createToken(call, deps) },
  };
}
