import { once } from 'node:events';
import { RpcError, type ServerStream, StatusCode } from '@kubelab/rpc';
import { type HealthCheckRequest, type HealthCheckResponse, ServingStatus } from '@kubelab/rpc/etcd';

// Implements gRPC's health check for the whole server (service ""), and always reports SERVING. `/health` and
// `/readyz` report whether the member has a leader.

export function checkHealth({ service }: HealthCheckRequest): HealthCheckResponse {
  if (service !== '') throw new RpcError(StatusCode.NOT_FOUND, 'unknown service');
  return { status: ServingStatus.SERVING };
}

/** Sends the status once, since it does not change; the client ends the stream. */
export async function watchHealth(
  { service }: HealthCheckRequest,
  stream: ServerStream<unknown, HealthCheckResponse>,
): Promise<void> {
  stream.write({ status: service === '' ? ServingStatus.SERVING : ServingStatus.SERVICE_UNKNOWN });
  if (!stream.signal.aborted) await once(stream.signal, 'abort');
}
