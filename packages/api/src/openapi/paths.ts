import { rulesOf } from '../kinds/index.ts';
import { PATCH_TYPES } from '../patch/index.ts';
import { hasDefinition } from '../schema/index.ts';
import type { ServedResource, ServedSubresource } from '../scheme.ts';
import { operationId, operationTag } from './operation-ids.ts';
import { type Json, PATCH_REF, schemaRef } from './schemas.ts';

/**
 * The query parameters of list and watch requests, as in the Kubernetes API reference. The constants below
 * cover the other actions.
 */
const LIST_QUERY = {
  allowWatchBookmarks: 'boolean',
  continue: 'string',
  fieldSelector: 'string',
  labelSelector: 'string',
  limit: 'integer',
  resourceVersion: 'string',
  resourceVersionMatch: 'string',
  sendInitialEvents: 'boolean',
  shardSelector: 'string',
  timeoutSeconds: 'integer',
  watch: 'boolean',
};
/**
 * The query parameters of write requests. `fieldValidation` must be listed, or kubectl validates objects
 * itself instead of leaving that to the server.
 */
const WRITE_QUERY = { dryRun: 'string', fieldManager: 'string', fieldValidation: 'string' };
const { allowWatchBookmarks: _bookmarks, watch: _watch, ...SELECTION_QUERY } = LIST_QUERY;
const DELETE_QUERY = {
  dryRun: 'string',
  gracePeriodSeconds: 'integer',
  ignoreStoreReadErrorWithClusterBreakingPotential: 'boolean',
  orphanDependents: 'boolean',
  propagationPolicy: 'string',
};

const STREAM_QUERY = {
  container: 'string',
  stderr: 'boolean',
  stdin: 'boolean',
  stdout: 'boolean',
  tty: 'boolean',
};

/** The query parameters of subresources that do not take an object, such as `exec` and `log`. */
const OPTIONS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  attach: STREAM_QUERY,
  exec: { command: 'string', ...STREAM_QUERY },
  log: {
    container: 'string',
    follow: 'boolean',
    insecureSkipTLSVerifyBackend: 'boolean',
    limitBytes: 'integer',
    pretty: 'string',
    previous: 'boolean',
    sinceSeconds: 'integer',
    stream: 'string',
    tailLines: 'integer',
    timestamps: 'boolean',
  },
  portforward: { ports: 'integer' },
  proxy: { path: 'string' },
};
const COMMON_QUERY = { pretty: 'string' };
const PATCH_QUERY = { ...WRITE_QUERY, force: 'boolean' };

/** The types of all query parameters, by name. A parameter has the same type in every operation. */
export const QUERY_TYPES: Readonly<Record<string, string>> = {
  ...LIST_QUERY,
  ...PATCH_QUERY,
  ...DELETE_QUERY,
  ...COMMON_QUERY,
  ...Object.assign({}, ...Object.values(OPTIONS)),
};

interface Action {
  readonly method: string;
  /** `x-kubernetes-action`. */
  readonly action: string;
  /** The first word of the operation's name. */
  readonly verb: string;
  readonly query: Readonly<Record<string, string>>;
  /** Status codes other than 200 whose responses contain the object. */
  readonly codes?: Readonly<Record<string, string>>;
}

const CREATED = { 201: 'Created' };
const ACCEPTED = { 202: 'Accepted' };
const create: Action = {
  method: 'post',
  action: 'post',
  verb: 'create',
  query: WRITE_QUERY,
  codes: { ...CREATED, ...ACCEPTED },
};
const COLLECTION_ACTIONS: Readonly<Record<string, Action>> = {
  list: { method: 'get', action: 'list', verb: 'list', query: LIST_QUERY },
  create,
  deletecollection: {
    method: 'delete',
    action: 'deletecollection',
    verb: 'delete',
    query: { ...SELECTION_QUERY, ...DELETE_QUERY },
  },
};
const ITEM_ACTIONS: Readonly<Record<string, Action>> = {
  get: { method: 'get', action: 'get', verb: 'read', query: {} },
  update: { method: 'put', action: 'put', verb: 'replace', query: WRITE_QUERY, codes: CREATED },
  patch: {
    method: 'patch',
    action: 'patch',
    verb: 'patch',
    query: PATCH_QUERY,
    codes: CREATED,
  },
  delete: { method: 'delete', action: 'delete', verb: 'delete', query: DELETE_QUERY, codes: ACCEPTED },
  create,
};

const ANY_TYPE = ['*/*'];
const CUSTOM_TYPES = ['application/json', 'application/yaml'];
const REPLY_TYPES = [...CUSTOM_TYPES, 'application/vnd.kubernetes.protobuf'];
const LIST_TYPES = [
  ...REPLY_TYPES,
  'application/json;stream=watch',
  'application/vnd.kubernetes.protobuf;stream=watch',
];

/** The properties shared by all operations on one path. */
interface Place {
  readonly resource: ServedResource;
  readonly subresource?: ServedSubresource;
  /** The definition of the object in requests and responses. */
  readonly schema: string | undefined;
  readonly isInNamespace: boolean;
  readonly isNamed: boolean;
  readonly isForAllNamespaces?: boolean;
}

const isCustom = (resource: ServedResource): boolean =>
  rulesOf(resource).hasMergeKeys === false && resource.group.includes('.');

/** Builds the `paths` section for the resources of one group version. */
export function pathsFor(resources: readonly ServedResource[]): Json {
  return Object.fromEntries(resources.flatMap(pathsOf));
}

function pathsOf(r: ServedResource): [path: string, item: Json][] {
  const root = r.group === '' ? `/api/${r.version}` : `/apis/${r.apiVersion}`;
  const collection = r.namespaced ? `${root}/namespaces/{namespace}/${r.resource}` : `${root}/${r.resource}`;
  const place: Place = { resource: r, schema: r.schema, isInNamespace: r.namespaced, isNamed: false };
  const paths: [string, Json][] = [[collection, pathItem(place, actionsOf(r.verbs, COLLECTION_ACTIONS))]];
  if (!r.verbs.includes('list')) return paths;
  if (r.namespaced) {
    const everywhere = { ...place, isInNamespace: false, isForAllNamespaces: true };
    paths.push([`${root}/${r.resource}`, pathItem(everywhere, actionsOf(['list'], COLLECTION_ACTIONS))]);
  }
  const item = `${collection}/{name}`;
  const itemVerbs = r.verbs.filter((verb) => verb !== 'create');
  paths.push([item, pathItem({ ...place, isNamed: true }, actionsOf(itemVerbs, ITEM_ACTIONS))]);
  for (const subresource of r.subresources) {
    const part: Place = { ...place, subresource, schema: subresource.schema, isNamed: true };
    paths.push([`${item}/${subresource.name}`, pathItem(part, actionsOf(subresource.verbs, ITEM_ACTIONS))]);
  }
  return paths;
}

function actionsOf(verbs: readonly string[], actions: Readonly<Record<string, Action>>): Action[] {
  return verbs.flatMap((verb) => actions[verb] ?? []);
}

function pathItem(place: Place, actions: readonly Action[]): Json {
  const names = [...(place.isNamed ? ['name'] : []), ...(place.isInNamespace ? ['namespace'] : [])];
  const parameters = names.map((name) => parameter(name, 'path', 'string'));
  const query = OPTIONS[place.subresource?.name ?? ''] ?? COMMON_QUERY;
  parameters.push(...Object.entries(query).map(([name, type]) => parameter(name, 'query', type)));
  const operations = actions.map((action) => [action.method, operation(place, action)]);
  return { ...Object.fromEntries(operations), parameters };
}

function operation(place: Place, action: Action): Json {
  const { resource, subresource, schema } = place;
  // A custom resource's `scale` subresource is listed under the custom resource's own group, version and
  // kind.
  const { group, version, kind } = isCustom(resource) ? resource : (subresource ?? resource);
  const isConnection = subresource !== undefined && schema === undefined;
  const rest = isConnection ? connection() : exchange(place, action);
  const after = place.isForAllNamespaces === true ? 'ForAllNamespaces' : (subresource?.name ?? '');
  const method = isConnection ? `${action.method.slice(0, 1).toUpperCase()}${action.method.slice(1)}` : '';
  const verb = isConnection ? 'connect' : action.verb;
  const before = action.action === 'deletecollection' ? 'Collection' : method;
  const scope = place.isInNamespace ? 'Namespaced' : '';
  return {
    tags: [operationTag(resource)],
    operationId: operationId(verb, resource, before + scope, after),
    ...rest,
    'x-kubernetes-group-version-kind': { group, version, kind },
  };
}

const UNAUTHORIZED = { 401: { description: 'Unauthorized' } };

/**
 * Describes a connect operation, such as `exec` or `proxy`, in which the server forwards the client's data.
 */
function connection(): Json {
  return {
    responses: { 200: { description: 'OK', ...contentOf(ANY_TYPE, { type: 'string' }) }, ...UNAUTHORIZED },
    'x-kubernetes-action': 'connect',
  };
}

function exchange(place: Place, { action, query, codes = {} }: Action): Json {
  const { resource, schema } = place;
  const body = bodyOf(action, schema, resource);
  const types = action === 'list' ? LIST_TYPES : REPLY_TYPES;
  const reply = contentOf(isCustom(resource) ? CUSTOM_TYPES : types, replyOf(action, place));
  const others = Object.entries(codes).map(([code, description]) => [code, { description, ...reply }]);
  const parameters = Object.entries(query).map(([name, type]) => parameter(name, 'query', type));
  return {
    ...(parameters.length === 0 ? {} : { parameters }),
    ...(body === undefined ? {} : { requestBody: body }),
    responses: { 200: { description: 'OK', ...reply }, ...Object.fromEntries(others), ...UNAUTHORIZED },
    'x-kubernetes-action': action,
  };
}

function bodyOf(action: string, schema: string | undefined, resource: ServedResource): Json | undefined {
  if (action === 'patch') {
    // kubectl sends strategic merge patches to any endpoint that lists this type, so list it only where it is
    // supported.
    const types = PATCH_TYPES.filter(
      (type) => rulesOf(resource).hasMergeKeys !== false || !type.includes('strategic'),
    );
    return { ...contentOf(types, PATCH_REF), required: true };
  }
  const types = isCustom(resource) ? CUSTOM_TYPES : ANY_TYPE;
  if (action.startsWith('delete')) return contentOf(types, schemaRef('DeleteOptions'));
  return schema === undefined || action === 'get' || action === 'list'
    ? undefined
    : { ...contentOf(types, schemaRef(schema)), required: true };
}

function replyOf(action: string, { schema, resource, subresource }: Place): Json {
  if (subresource?.name === 'log') return { type: 'string' };
  const isGone = action === 'deletecollection' || (action === 'delete' && !returnsDeleted(resource));
  if (schema === undefined || isGone) return schemaRef('Status');
  const list = `${schema}List`;
  return schemaRef(action === 'list' && hasDefinition(list) ? list : schema);
}

const returnsDeleted = (resource: ServedResource): boolean =>
  !isCustom(resource) && rulesOf(resource).deletion?.answersWithObject === true;

function contentOf(types: readonly string[], schema: Json): Json {
  return { content: Object.fromEntries(types.map((type) => [type, { schema }])) };
}

function parameter(name: string, place: 'path' | 'query', type: string): Json {
  return {
    name,
    in: place,
    ...(place === 'path' ? { required: true } : {}),
    schema: { type, uniqueItems: true },
  };
}
