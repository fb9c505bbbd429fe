import { counter, histogram, type Metrics } from '@kubelab/component-base';
import { type KubeVerb, METHOD_OF_VERB } from '@kubelab/rpc/kube-api';
import type { TransportResponse } from './transport.ts';

const REQUESTS = counter(
  'rest_client_requests_total',
  'Requests to the API server over REST or gRPC, excluding watches. The code is `<error>` if there was no response.',
  ['code', 'host', 'method'],
);
const DURATION = histogram(
  'rest_client_request_duration_seconds',
  'Latency of requests to the API server.',
  ['host', 'verb'],
  [0.005, 0.025, 0.1, 0.25, 0.5, 1, 2, 4, 8, 15, 30, 60],
);

/** Records one attempt to call the server at `url`. */
export function recordRequest(
  metrics: Metrics | undefined,
  { url, verb, tookMs }: { readonly url: string; readonly verb: KubeVerb; readonly tookMs: number },
  response?: TransportResponse,
): void {
  const host = url.slice(url.indexOf('//') + 2);
  metrics?.add(REQUESTS, { code: response?.code ?? '<error>', host, method: METHOD_OF_VERB[verb] });
  metrics?.observe(DURATION, { host, verb: METHOD_OF_VERB[verb] }, tookMs / 1000);
}
