import {
  errors,
  formatLabelSelector,
  isStatus,
  type KubeObject,
  type Scale,
  semanticEqual,
} from '@kubelab/api';
import {
  applyPatch,
  applyServerSide,
  decodeAs,
  findResource,
  invalidPatch,
  scalePrinter,
  type ServedResource,
} from '@kubelab/api/server';
import type { CacheEntry } from '../cache/entry.ts';
import type { Outcome } from '../core/messages.ts';
import { applyOptions } from '../registry/apply.ts';
import { checkUnknown, withMetadata, patchOfBody } from '../registry/body.ts';
import type { Call } from '../registry/call.ts';
import { checkPlace } from '../registry/create.ts';
import { checkName } from '../registry/identity.ts';
import { getObject } from '../registry/read.ts';
import type { Registry } from '../registry/registry.ts';
import { replace } from '../registry/replace.ts';
import { ScaleAdmission } from './scale-admission.ts';

/** The common fields of deployments, replica sets, replication controllers and stateful sets. */
interface Scalable extends KubeObject {
  spec: { replicas?: number; selector?: unknown };
  status?: { replicas?: number };
}

const REPLICAS_MAX = 2 ** 31 - 1;

export async function getScale(call: Call, { objects }: Registry): Promise<Outcome> {
  const { resource } = call;
  // Upstream's own inconsistencies: stateful sets name themselves, and replication controllers another group.
  if (resource.resource === 'statefulsets') return answer(await getObject(call, objects), resource);
  const group = resource.resource === 'replicationcontrollers' ? 'autoscaling' : resource.group;
  return answer(await orNoScale(call, group, getObject(call, objects)), resource);
}

/** If an object of a built-in kind is missing, a read reports its scale as missing. */
async function orNoScale<Found>(
  { resource, info }: Call,
  group: string,
  found: Promise<Found>,
): Promise<Found> {
  try {
    return await found;
  } catch (error) {
    if (resource.rules !== undefined || !isStatus(error, 'NotFound')) throw error;
    throw errors.notFound({ ...resource, group, resource: `${resource.resource}/scale` }, info.name);
  }
}

export async function putScale(call: Call, registry: Registry): Promise<Outcome> {
  const decoded = decodeAs<Scale & KubeObject>(
    'Scale',
    await call.request.body(),
    call.request.headers['content-type'],
  );
  checkUnknown(call, decoded);
  return rescale(call, registry, () => decoded.object);
}

export async function patchScale(call: Call, registry: Registry): Promise<Outcome> {
  const patch = await patchOfBody(call);
  if (patch.kind === 'apply') return applyScale(call, registry, patch.value);
  return rescale(call, registry, (current) => {
    const decoded = applyPatch(scaleResource(), current, patch);
    checkUnknown(call, decoded, (why) => invalidPatch(patch.text, why));
    return decoded.object as Scale & KubeObject;
  });
}

/** A server-side apply of a Scale is one of the object itself that only contains its replicas. */
async function applyScale(call: Call, registry: Registry, patch: unknown): Promise<Outcome> {
  const { apiVersion, kind, spec } = (patch ?? {}) as Partial<Scale & KubeObject>;
  if (apiVersion !== 'autoscaling/v1' || kind !== 'Scale') {
    const got = `${String(apiVersion)}, Kind=${String(kind)}`;
    throw errors.badRequest(`invalid object type: want autoscaling/v1, Kind=Scale, got ${got}`);
  }
  checkReplicas(call, spec?.replicas ?? 0);
  const { resource, info } = call;
  const wanted: KubeObject = {
    apiVersion: resource.apiVersion,
    kind: resource.kind,
    metadata: { name: info.name } as KubeObject['metadata'],
  };
  if (spec?.replicas !== undefined) writeReplicas(resource, wanted, spec.replicas);
  const main: Call = { ...call, subresource: undefined, ownedThrough: 'scale' };
  const options = applyOptions(main, registry);
  const outcome = await replace(
    main,
    withScaleAdmission(registry, resource),
    (_, current) => applyServerSide(resource, current.whole(), wanted, options).object as KubeObject,
    'applied',
  );
  if (outcome.kind !== 'entry') throw errors.internalError('an object was expected');
  return answer(outcome.entry, resource);
}

/** Passes the Scale to webhooks and policies. */
function withScaleAdmission(registry: Registry, resource: ServedResource): Registry {
  const view = {
    scaleOf: (object: KubeObject) => scaleOfObject(object as Scalable, resource),
    write: (object: KubeObject, replicas: number) => writeReplicas(resource, object, replicas),
  };
  return { ...registry, admission: new ScaleAdmission(registry.admission, view) };
}

function checkReplicas({ info }: Call, replicas: number): void {
  if (Number.isInteger(replicas) && replicas >= 0 && replicas <= REPLICAS_MAX) return;
  const detail = 'must be greater than or equal to 0';
  throw errors.invalid({ group: 'autoscaling', kind: 'Scale' }, info.name, [
    { type: 'FieldValueInvalid', field: 'spec.replicas', badValue: replicas, detail },
  ]);
}

/** Writes the replicas of the new Scale to the object, as an update of its spec. */
async function rescale(
  call: Call,
  registry: Registry,
  make: (current: Scale) => Scale & KubeObject,
): Promise<Outcome> {
  // The write is treated as one of the object itself, with all its rules.
  const main: Call = { ...call, subresource: undefined, ownedThrough: 'scale' };
  const outcome = await replace(main, withScaleAdmission(registry, call.resource), (old) => {
    const object = structuredClone(old) as Scalable;
    const before = scaleOfObject(object, call.resource);
    const scale = make(structuredClone(before));
    checkPlace(call, withMetadata(scale));
    checkName(call, scale.metadata?.name);
    const { replicas = 0 } = scale.spec ?? {};
    checkReplicas(call, replicas);
    object.metadata.resourceVersion = scale.metadata?.resourceVersion || old.metadata.resourceVersion;
    if (scale.metadata?.uid) object.metadata.uid = scale.metadata.uid;
    if (!semanticEqual(before.spec?.replicas ?? 0, replicas)) writeReplicas(call.resource, object, replicas);
    return object;
  });
  if (outcome.kind !== 'entry') throw errors.internalError('an object was expected');
  return answer(outcome.entry, call.resource);
}

function writeReplicas(
  { rules }: ServedResource,
  object: Partial<Scalable> & KubeObject,
  replicas: number,
): void {
  if (rules?.scale === undefined) object.spec = { ...object.spec, replicas };
  else rules.scale.write(object, replicas);
}

function answer(entry: CacheEntry, resource: ServedResource): Outcome {
  return { kind: 'object', code: 200, object: scaleOf(entry, resource), printer: scalePrinter };
}

function scaleOf(entry: CacheEntry, resource: ServedResource): Scale {
  return scaleOfObject(entry.object as Scalable, resource);
}

function scaleOfObject(object: Scalable, resource: ServedResource): Scale {
  const { metadata, spec, status } = object;
  const custom = resource.rules?.scale?.read(object);
  const { name, namespace, uid, resourceVersion, creationTimestamp } = metadata;
  const replicas = custom?.wanted ?? spec.replicas ?? 0;
  const selector = custom?.selector ?? selectorText(spec.selector, resource);
  return {
    kind: 'Scale',
    apiVersion: 'autoscaling/v1',
    metadata: { name, namespace, uid, resourceVersion, creationTimestamp },
    // Upstream leaves out a 0, which scripts and policies have to expect.
    spec: replicas === 0 ? {} : { replicas },
    status: {
      replicas: custom?.found ?? status?.replicas ?? 0,
      ...(selector === '' ? {} : { selector }),
    },
  };
}

function selectorText(selector: unknown, resource: ServedResource): string {
  if (resource.resource !== 'replicationcontrollers')
    return formatLabelSelector(selector as Parameters<typeof formatLabelSelector>[0]);
  const matchLabels = selector as Record<string, string> | undefined;
  return formatLabelSelector({ matchLabels: matchLabels ?? {} });
}

/** Patches need the schema of their target, but Scale is not a resource itself. */
function scaleResource(): ServedResource {
  const deployments = findResource('apps', 'v1', 'deployments');
  if (deployments === undefined) throw errors.internalError('no deployments are served');
  return {
    ...deployments,
    group: 'autoscaling',
    version: 'v1',
    apiVersion: 'autoscaling/v1',
    kind: 'Scale',
    schema: 'Scale',
  };
}
