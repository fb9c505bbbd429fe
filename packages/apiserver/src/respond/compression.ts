/** Decides which responses are compressed: large bodies, and watches that begin with all objects. */
import { queryBoolean } from '@kubelab/api';
import type { FeatureGates } from '@kubelab/component-base/feature-gates';
import type { ApiRequest, ApiResponse } from '../request/messages.ts';

const UNCOMPRESSED_BYTES_MAX = 128 * 1024;

export function shouldCompress(
  { headers, query }: ApiRequest,
  response: ApiResponse,
  features: FeatureGates,
): boolean {
  const acceptsGzip = headers['accept-encoding']?.split(',').some((name) => name.trim() === 'gzip') === true;
  if (!acceptsGzip || response.kind === 'stream' || 'content-encoding' in response.headers) return false;

  if (response.kind === 'body')
    return response.body.length > UNCOMPRESSED_BYTES_MAX && features.enabled('APIResponseCompression');
  const isWatchList =
    queryBoolean(query.get('sendInitialEvents')) && queryBoolean(query.get('allowWatchBookmarks'));
  return isWatchList && features.enabled('WatchListCompression');
}
