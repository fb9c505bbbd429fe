import { errors } from '@kubelab/api';
import { connectToKubelet, relay } from '../kubelet/upgrade.ts';
import { backendOf } from '../proxy/backend.ts';
import { forwardUpgrade } from '../proxy/forward.ts';
import type { Call } from '../registry/call.ts';
import type { ApiRequest } from '../request/messages.ts';
import type { ApiServer } from '../server.ts';
import { isLog, isWatch, logOverWebSocket, type Upgraded, watchOverWebSocket } from './websocket.ts';

const UPGRADED = new Set(['exec', 'attach', 'portforward']);

/**
 * Handles connection upgrades. They go through the same stages as other requests, and are then connected to
 * the kubelet. Throws ApiError.
 */
export function upgradeHandler(server: ApiServer) {
  return async (request: ApiRequest, connection: Upgraded): Promise<void> => {
    const elsewhere = await server.pipeline.upgradeElsewhere(request);
    if (elsewhere !== undefined) {
      relay(connection, elsewhere);
      return;
    }
    if (isWatch(request)) {
      const { pipeline, objects } = server;
      await watchOverWebSocket(request, connection, { pipeline, clock: objects.clock });
      return;
    }
    if (isLog(request)) {
      await logOverWebSocket(request, connection, server.pipeline);
      return;
    }
    await server.pipeline.upgrade(request, (call) => connect(call, connection, server));
  };
}

async function connect(call: Call, connection: Upgraded, server: ApiServer): Promise<void> {
  if (call.info.subresource === 'proxy') {
    // The node proxy also requires the `create` permission, because a GET request that upgrades the
    // connection can reach the kubelet's exec endpoint.
    if (call.info.resource === 'nodes') await call.mayAlso('create');
    const { lookup, kubelets, objects } = server;
    const backend = await backendOf(call, { lookup, kubelets, random: objects.random });
    relay(connection, await forwardUpgrade(call.request, backend));
    return;
  }
  const isPod = call.resource.group === '' && call.resource.resource === 'pods';
  if (!isPod || !UPGRADED.has(call.info.subresource))
    throw errors.badRequest('this request does not support a connection upgrade');
  // A WebSocket starts with a GET request, so also require `create`. Otherwise read-only users could write.
  if (call.info.verb !== 'create') await call.mayAlso('create');
  await connectToKubelet(call, connection, server);
}
