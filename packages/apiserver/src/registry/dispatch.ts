import { errors } from '@kubelab/api';
import type { Outcome } from '../request/messages.ts';
import type { Call } from './call.ts';
import { createObject } from './create.ts';
import { deleteCollection, deleteObject } from './delete.ts';
import { getObject, listObjects } from './read.ts';
import type { Registry } from './registry.ts';
import { patchObject, updateObject } from './update.ts';
import { watchObjects } from './watch.ts';
import { checkWriteOptions } from './write-options.ts';

/** Handles one verb of a subresource, or of a resource that is never stored. */
export type Handler = (call: Call) => Promise<Outcome>;
/** Keyed by `resource.group/subresource` (or `resource.group` for virtual resources), and then by verb. */
export type Handlers = Readonly<Record<string, Readonly<Record<string, Handler>>>>;

const ON_COLLECTION = new Set(['create']);
/** For these verbs, the name may come from a field selector instead of the path. */
const MAY_SELECT = new Set(['list', 'watch', 'deletecollection']);

/**
 * These verbs need a namespace in the path, so that a single request cannot delete the objects of all
 * namespaces.
 */
const IN_ONE_NAMESPACE = new Set(['create', 'deletecollection']);

/** Finds the handler for a request: either a special handler, or the generic one for stored resources. */
export async function dispatch(call: Call, registry: Registry, handlers: Handlers): Promise<Outcome> {
  const { resource, subresource, info } = call;
  if (call.request.method === 'HEAD' && subresource?.name !== 'proxy') throw errors.methodNotAllowed();
  // A resource that can only be created has no paths for single objects.
  if (info.name !== '' && subresource === undefined && resource.verbs.every((verb) => verb === 'create'))
    throw errors.noSuchPath();
  const special = handlers[handlerKey(call)];
  const handler = special?.[info.verb];
  if (special === undefined ? !allowsStoredVerb(call) : handler === undefined)
    throw errors.methodNotAllowed();
  checkWriteOptions(info.verb, call.query, call.request.headers['content-type']);
  return handler === undefined ? dispatchStored(call, registry) : handler(call);
}

function allowsStoredVerb({ resource, subresource, info }: Call): boolean {
  const verbs = subresource === undefined ? resource.verbs : subresource.verbs;
  // A create request must use the collection's path, and a request that changes an object must use the
  // object's path.
  const isWrongPath =
    subresource === undefined &&
    (((info.name === '') !== ON_COLLECTION.has(info.verb) && !MAY_SELECT.has(info.verb)) ||
      (resource.namespaced && info.namespace === '' && IN_ONE_NAMESPACE.has(info.verb)));
  return !isWrongPath && resource.isStored && verbs.includes(info.verb);
}

async function dispatchStored(call: Call, registry: Registry): Promise<Outcome> {
  switch (call.info.verb) {
    case 'get':
      return { kind: 'entry', code: 200, entry: await getObject(call, registry.objects) };
    case 'list':
      return listObjects(call, registry);
    case 'watch':
      return watchObjects(call, registry);
    case 'create':
      return createObject(call, registry);
    case 'update':
      return updateObject(call, registry);
    case 'patch':
      return patchObject(call, registry);
    case 'delete':
      return deleteObject(call, registry);
    case 'deletecollection':
      return deleteCollection(call, registry);
    default:
      throw errors.methodNotAllowed();
  }
}

/**
 * One handler serves the `scale` subresource of every kind, because each kind's rules define which fields it
 * uses.
 */
export const ANY_SCALE = '*/scale';

function handlerKey({ resource, subresource }: Call): string {
  if (resource.rules.scale !== undefined && subresource?.name === 'scale') return ANY_SCALE;
  const name = resource.group === '' ? resource.resource : `${resource.resource}.${resource.group}`;
  return subresource === undefined ? name : `${name}/${subresource.name}`;
}
