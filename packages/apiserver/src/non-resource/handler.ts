import { errors } from '@kubelab/api';
import type { RequestInfo } from '../core/request-info.ts';
import type { User } from '../core/user.ts';
import type { ApiRequest, BodyResponse } from '../request/messages.ts';

/** Handles a non-resource path, or a whole subtree. A handler can return undefined to decline a request. */
export interface NonResourceRoute {
  readonly path: string;
  /** Also handles all paths below this one. */
  readonly below?: boolean;
  /** Whether the route also accepts POST. By default, only GET and HEAD are accepted. */
  readonly takesPost?: boolean;
  handle(
    request: ApiRequest,
    info: RequestInfo,
    user: User,
  ): Promise<BodyResponse | undefined> | BodyResponse | undefined;
}

/** Creates the handler for non-resource paths: health, version, discovery, OpenAPI and metrics. */
export function nonResourceHandler(routes: readonly NonResourceRoute[]) {
  return async (request: ApiRequest, info: RequestInfo, user: User): Promise<BodyResponse> => {
    const path = info.path.length > 1 ? info.path.replace(/\/+$/, '') : info.path;
    for (const route of routes) {
      const isHit = path === route.path || (route.below === true && path.startsWith(`${route.path}/`));
      if (!isHit) continue;
      const isPost = request.method === 'POST' && route.takesPost === true;
      if (request.method !== 'GET' && request.method !== 'HEAD' && !isPost) throw errors.methodNotAllowed();
      const response = await route.handle(request, { ...info, path }, user);
      if (response !== undefined) return response;
    }
    throw errors.noSuchPage();
  };
}
