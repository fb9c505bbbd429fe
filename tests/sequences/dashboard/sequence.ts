/**
 * What a user does in the dashboard, and what happens around them. It is plain JSON, so that it can be
 * replayed.
 */

/**
 * `failing` delays requests, and loses some requests and responses. `down` rejects every request to the API.
 */
export type Condition = 'fine' | 'slow' | 'failing' | 'down';

export type Step =
  | { readonly do: 'network'; readonly is: Condition }
  | { readonly do: 'open'; readonly path: string }
  | { readonly do: 'reload' | 'back' | 'roll back' | 'cordon' | 'kill' }
  /** Clicks + that many times, or − for a negative number. */
  | { readonly do: 'scale'; readonly replicas: number }
  | { readonly do: 'restart'; readonly isDouble?: boolean }
  | { readonly do: 'delete'; readonly isDouble?: boolean; readonly isRecreated?: boolean }
  | { readonly do: 'edit'; readonly text: string; readonly detour?: 'tab' | 'reload' }
  | { readonly do: 'create'; readonly name: string; readonly isDouble?: boolean }
  /** `undone` returns to Live while the moment is still being looked up. */
  | { readonly do: 'travel'; readonly is: 'jump' | 'drag' | 'key' | 'undone' }
  /** Another client changes the Deployment or the ConfigMap. */
  | { readonly do: 'change'; readonly is: 'replicas' | 'image' | 'recreated' | 'data' }
  /** Opens every tab of a generated object of the kind `name`, such as `jobs.batch`, or of `every kind`. */
  | { readonly do: 'visit'; readonly name: string; readonly at: number };

export interface Sequence {
  readonly driver: 'hollow';
  readonly isLight: true;
  /** The user has a token with this role in one namespace. The default is the administrator. */
  readonly role?: 'view' | 'edit';
  readonly steps: readonly Step[];
}

export const NAMESPACE = 'shop';

/** Paths in the API. */
export const DEPLOYMENTS = `/apis/apps/v1/namespaces/${NAMESPACE}/deployments`;
export const MAPS = `/api/v1/namespaces/${NAMESPACE}/configmaps`;

/** Paths in the dashboard. */
export const WEB_PAGE = `objects/apps/v1/deployments/${NAMESPACE}/web`;
export const MAP_PAGE = `objects/-/v1/configmaps/${NAMESPACE}/settings`;
export const MAP_LIST = `objects/-/v1/configmaps?namespace=${NAMESPACE}`;
