import {
  Deployment,
  errors,
  invalid,
  isStatus,
  type KubeObject,
  type Scale,
  semanticEqual,
} from '@kubelab/api';
import {
  applyPatch,
  applyServerSide,
  invalidPatch,
  ownersAfterScale,
  ownersOfScale,
  type ScaleRules,
  type ServedResource,
  scalePrinter,
  trackUpdate,
} from '@kubelab/api/server';
import type { CacheEntry } from '../cache/entry.ts';
import { served } from '../objects/lookup.ts';
import { entryAs } from '../objects/views.ts';
import { applyOptions } from '../registry/apply.ts';
import { bodyAs, checkUnknown, patchOfBody, withMetadata } from '../registry/body.ts';
import type { Call } from '../registry/call.ts';
import { ensureNamespace } from '../registry/create.ts';
import { checkName } from '../registry/identity.ts';
import { trackingOf, withManagedFields } from '../registry/ownership.ts';
import { getObject } from '../registry/read.ts';
import type { Registry } from '../registry/registry.ts';
import { replace } from '../registry/replace.ts';
import type { Outcome } from '../request/messages.ts';
import { ScaleAdmission } from './scale-admission.ts';

const REPLICAS_MAX = 2 ** 31 - 1;
/** The count that a patch finds in the Scale of an object without one, as in Kubernetes. */
const NO_REPLICAS = -(2 ** 31);

export async function getScale(call: Call, { objects }: Registry): Promise<Outcome> {
  const { resource, info } = call;
  try {
    return await answer(await getObject(call, objects), resource);
  } catch (error) {
    const group = scaleRulesOf(resource).missingInGroup;
    if (group === undefined || !isStatus(error, 'NotFound')) throw error;
    throw errors.notFound({ ...resource, group, resource: `${resource.resource}/scale` }, info.name);
  }
}

export async function putScale(call: Call, registry: Registry): Promise<Outcome> {
  const scale = await bodyAs<Scale & KubeObject>(call, 'Scale');
  return rescale(call, registry, (current) => tracked(call, registry, current, structuredClone(scale)));
}

export async function patchScale(call: Call, registry: Registry): Promise<Outcome> {
  const patch = await patchOfBody(call);
  if (patch.kind === 'apply') {
    const options = applyOptions(call, registry);
    return rescale(call, registry, (current) => {
      const scale = withMetadata(applyServerSide(scaleResource(call), current, patch.value, options).object);
      scale.metadata.name ||= call.info.name;
      return scale as Scale & KubeObject;
    });
  }
  return rescale(call, registry, (current) => {
    const decoded = applyPatch(scaleResource(call), current, patch);
    checkUnknown(call, decoded, (why) => invalidPatch(patch.text, why));
    return tracked(call, registry, current, decoded.object as Scale & KubeObject);
  });
}

/** Returns the updated Scale with its managed fields. Those that the client sent are ignored. */
function tracked(
  call: Call,
  { objects }: Registry,
  current: Scale,
  scale: Scale & KubeObject,
): Scale & KubeObject {
  const updated = withManagedFields(withMetadata(scale), []);
  return trackUpdate(scaleResource(call), current, updated, trackingOf(call, objects.clock)) as Scale &
    KubeObject;
}

/**
 * Returns a registry whose admission webhooks and policies receive the Scale instead of the parent object.
 */
function withScaleAdmission(registry: Registry, resource: ServedResource): Registry {
  const view = {
    scaleOf: (object: KubeObject) => scaleOf(object, resource),
    write: (object: KubeObject, replicas: number) => scaleRulesOf(resource).write(object, replicas),
  };
  return { ...registry, admission: new ScaleAdmission(registry.admission, view) };
}

function checkReplicas({ info }: Call, replicas: number): void {
  if (Number.isInteger(replicas) && replicas >= 0 && replicas <= REPLICAS_MAX) return;
  const problem = invalid('spec.replicas', replicas, 'must be greater than or equal to 0');
  throw errors.invalid({ group: 'autoscaling', kind: 'Scale' }, info.name, [problem]);
}

/**
 * Writes the replicas of the new Scale to the object, as an update of its spec. `make` returns the Scale with
 * its managed fields.
 */
async function rescale(
  call: Call,
  registry: Registry,
  make: (current: Scale) => Scale & KubeObject,
): Promise<Outcome> {
  // The write is treated as an update of the parent object, so all of that object's rules apply.
  const main: Call = { ...call, subresource: undefined };
  const { entry } = await replace(
    main,
    withScaleAdmission(registry, call.resource),
    (old, current) => {
      const object = structuredClone(old);
      const before = scaleOf(object, call.resource);
      const missing = scaleRulesOf(call.resource).missingField?.(object);
      if (missing !== undefined) before.spec = { replicas: NO_REPLICAS };
      const owners = current.owners();
      before.metadata.managedFields = ownersOfScale(call.resource, owners);
      const scale = make(structuredClone(before));
      ensureNamespace(call, withMetadata(scale));
      checkName(call, scale.metadata?.name);
      const { replicas = 0 } = scale.spec ?? {};
      if (missing !== undefined && replicas === NO_REPLICAS)
        throw errors.badRequest(`the spec replicas field "${missing}" cannot be empty`);
      checkReplicas(call, replicas);
      object.metadata.resourceVersion = scale.metadata?.resourceVersion || old.metadata.resourceVersion;
      if (scale.metadata?.uid) object.metadata.uid = scale.metadata.uid;
      if (!semanticEqual(before.spec?.replicas ?? 0, replicas))
        scaleRulesOf(call.resource).write(object, replicas);
      return withManagedFields(object, ownersAfterScale(call.resource, owners, scale.metadata.managedFields));
    },
    'applied',
  );
  return answer(entry, call.resource);
}

function scaleRulesOf({ rules, resource }: ServedResource): ScaleRules {
  if (rules.scale === undefined) throw errors.internalError(`${resource} have no scale subresource`);
  return rules.scale;
}

async function answer(entry: CacheEntry, resource: ServedResource): Promise<Outcome> {
  const { object } = await entryAs(resource, entry);
  const missing = scaleRulesOf(resource).missingField?.(object);
  if (missing !== undefined)
    throw errors.internalError(`the spec replicas field "${missing}" does not exist`);

  return { kind: 'object', code: 200, object: scaleOf(object, resource), printer: scalePrinter };
}

function scaleOf(object: KubeObject, resource: ServedResource): Scale {
  const { wanted, found, selector } = scaleRulesOf(resource).read(object);
  const { name, namespace, uid, resourceVersion, creationTimestamp } = object.metadata;
  return {
    kind: 'Scale',
    apiVersion: 'autoscaling/v1',
    metadata: { name, namespace, uid, resourceVersion, creationTimestamp },
    // Omit `replicas` when it is 0, as upstream does, because scripts and policies must see the same Scale
    // object as in upstream.
    spec: wanted === 0 ? {} : { replicas: wanted },
    status: { replicas: found, ...(selector === '' ? {} : { selector }) },
  };
}

/**
 * Returns a stand-in ServedResource for Scale, because patching needs the target's schema and Scale is not a
 * resource itself.
 */
function scaleResource({ resource }: Call): ServedResource {
  return {
    ...served(Deployment),
    rules: { hasMergeKeys: resource.rules.hasMergeKeys ?? true },
    group: 'autoscaling',
    version: 'v1',
    apiVersion: 'autoscaling/v1',
    kind: 'Scale',
    schema: 'Scale',
  };
}
