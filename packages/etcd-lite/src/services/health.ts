import { once } from 'node:events';
import { RpcError, type ServerStream, StatusCode } from '@kubelab/rpc';
import { type HealthCheckRequest, type HealthCheckResponse, ServingStatus } from '@kubelab/rpc/etcd';

// gRPC's Health service, for the server as a whole (""), which is healthy as long as it answers. Whether the member has a leader is
// reported by `/health` and `/readyz`.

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
