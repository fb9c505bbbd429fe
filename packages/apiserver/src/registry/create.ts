/**
 * Creates an object: applies defaults, runs mutating admission, validates the result, runs validating
 * admission, and stores it. `createObject` handles a POST, and `storeNew` has the steps. The other verbs
 * reuse the exported helpers below them.
 *
 * In Kubernetes: `createHandler` in staging/src/k8s.io/apiserver/pkg/endpoints/handlers/create.go, and
 * `Store.Create` in staging/src/k8s.io/apiserver/pkg/registry/generic/registry/store.go.
 */
import { type ApiError, errors, type FieldError, isStatus, type KubeObject, objectKey } from '@kubelab/api';
import {
  applyDefaults,
  prepareForCreate,
  stampTimes,
  type ServedResource,
  trackCreate,
  validate,
  warningsFor,
} from '@kubelab/api/server';
import { randomSuffix, rfc3339 } from '@kubelab/component-base';
import { CacheEntry, encodeForStore } from '../cache/entry.ts';
import type { Attributes } from '../contracts/admission.ts';
import { AmendmentConflictError, type RelatedKeys, withAmendments } from '../objects/objects.ts';
import type { Outcome } from '../request/messages.ts';
import { withAllocation } from './allocator.ts';
import { isDryRun, objectOfBody } from './body.ts';
import type { Call } from './call.ts';
import { dropDuplicateOwnerReferences } from './duplicate-owners.ts';
import {
  isTooLarge,
  type ManagedFields,
  exposeManagedFields,
  takeManagedFields,
  trackingOf,
  withManagedFields,
} from './ownership.ts';
import type { Registry } from './registry.ts';

const NAME_PREFIX_LENGTH_MAX = 58;
const NAME_ATTEMPTS_MAX = 8;
const QUOTA_ATTEMPTS_MAX = 50;

/** Handles a POST. If a name that was generated from `generateName` is taken, it tries another. */
export async function createObject(call: Call, registry: Registry): Promise<Outcome> {
  for (let attempt = 1; ; attempt++) {
    // An attempt changes the object, so each one decodes the body again.
    const object = await objectOfBody(call, call.resource);
    ensureNamespace(call, object);

    const metadata: Partial<KubeObject['metadata']> = object.metadata;
    const isNameGenerated = !metadata.name && Boolean(metadata.generateName);
    if (isNameGenerated) delete metadata.name;

    try {
      const entry = await storeNew(call, registry, object);
      return { kind: 'entry', code: 201, entry };
    } catch (error) {
      if (!isNameGenerated || !isStatus(error, 'AlreadyExists')) throw error;
      if (attempt === NAME_ATTEMPTS_MAX)
        throw errors.generateNameConflict(call.resource, error.status.details?.name ?? '');
    }
  }
}

/**
 * Takes a decoded object through admission and validation, and stores it. The object is changed in place.
 *
 * The object's `managedFields` record which client set which field. If `managedBy` is `applied`, server-side
 * apply has already computed them. If it is `creator`, the client owns all fields.
 */
export async function storeNew(
  call: Call,
  registry: Registry,
  object: KubeObject,
  managedBy: 'creator' | 'applied' = 'creator',
): Promise<CacheEntry> {
  const { resource } = call;
  const { objects, admission } = registry;
  const attributes = attributesOf(call, 'CREATE', object, undefined);

  const sentManagedFields = takeManagedFields(object);
  // Managed fields are computed before admission, because fields that admission adds have no manager.
  const computeManagedFields = () =>
    managedBy === 'applied'
      ? sentManagedFields
      : trackCreate(resource, withManagedFields(object, sentManagedFields), trackingOf(call, objects.clock));

  const write = attributes.isDryRun ? dryRunCreate : createWithQuota;
  const store = (claims: RelatedKeys | undefined, managers: ManagedFields) =>
    write(registry, attributes, withManagedFields(object, managers), claims).catch((error: unknown) => {
      if (managedBy === 'applied' || !isTooLarge(error)) throw error;
      // An object that is too large for etcd may still fit without its managed fields.
      return write(registry, attributes, object, claims);
    });

  if (managedBy === 'creator') dropDuplicateOwnerReferences(call, object, 'sent');
  defaultTimes(registry, resource, object);
  // #region admission
  applyDefaults(resource, object);
  const managedFieldsAfterAdmission = exposeManagedFields(attributes, computeManagedFields());
  await admission.admit(attributes); // Plugins and webhooks may change the object.
  setServerFields(call, registry, object);

  return withAllocatedAddresses(registry, resource, object, async (claims) => {
    rejectIfInvalid(registry, attributes, object); // 422 Unprocessable Entity
    addWarnings(call, registry, object, undefined);

    await admission.validate(attributes); // Plugins and webhooks may reject the object, but not change it.
    for (const guard of registry.guards) await guard.validate?.(attributes); // For example, RBAC's checks.

    rejectResourceVersion(object, attributes.isDryRun);
    return store(claims, managedFieldsAfterAdmission());
  });
  // #endregion
}

/** Sets the defaults that need the time, such as the `timeAdded` of a device's taint. */
export function defaultTimes({ objects }: Registry, resource: ServedResource, object: KubeObject): void {
  if (resource.rules.timesAreDefaults === true) stampTimes(resource, object, rfc3339(objects.clock.now()));
}

/**
 * Rejects a new object that has a resourceVersion. The value 0, which kubeadm sends, is removed instead.
 *
 * The error has no `reason`, and dry runs skip the check. Both match upstream, which does this check in its
 * storage layer.
 */
function rejectResourceVersion(
  { metadata }: { metadata: Partial<KubeObject['metadata']> },
  dryRun: boolean,
): void {
  if (!dryRun && Number(metadata.resourceVersion) > 0) {
    throw errors.unclassified('resourceVersion should not be set on objects to be created');
  }
  delete metadata.resourceVersion;
}

/**
 * Sets what the server decides: the generated name, the uid, creationTimestamp and the initial status. It
 * also drops the fields of disabled features.
 */
function setServerFields(call: Call, registry: Registry, object: KubeObject): void {
  const { resource, info } = call;
  dropDuplicateOwnerReferences(call, object, 'admitted');

  // Webhooks see the object before its name is generated. They may change `generateName`, but not the
  // namespace.
  if (resource.namespaced && object.metadata.namespace !== info.namespace) throw wrongNamespace();

  assignIdentity(registry, object);
  registry.gated.dropDisabled(resource, object, undefined);
  prepareForCreate(resource, object);
}

/**
 * Allocates a Service's IPs and node ports, and calls `write` with the claims: the etcd keys that reserve
 * them. Retries if another Service reserves one of the values first. Other kinds have no claims.
 */
function withAllocatedAddresses(
  { allocators }: Registry,
  resource: ServedResource,
  object: KubeObject,
  write: (claims: RelatedKeys | undefined) => Promise<CacheEntry>,
): Promise<CacheEntry> {
  const allocator = allocators.find((candidate) => candidate.handles(resource));
  if (allocator === undefined) return write(undefined);

  const requested = structuredClone(object);
  return withAllocation(
    allocator,
    () => requested,
    // Each attempt starts from the original object, without the values that earlier attempts allocated.
    (allocate) => write(allocate(Object.assign(object, structuredClone(requested)), undefined)),
  );
}

/** Simulates a create: fails whenever the real write would, but stores nothing. */
async function dryRunCreate(
  { objects, admission }: Registry,
  attributes: Attributes,
  object: KubeObject,
  claims: RelatedKeys | undefined,
): Promise<CacheEntry> {
  const { resource } = attributes;
  const key = objectKey(object);
  await admission.charge(attributes);

  const existing = objects.of(resource).get(key)?.object.metadata;
  if (existing !== undefined)
    throw errors.alreadyExists(resource, existing.name, existing.deletionTimestamp !== undefined);
  await objects.checkClaims(claims);

  return CacheEntry.fromStored(key, 0, encodeForStore(object), 'ADDED');
}

/**
 * Stores the object and updates quota usage in one transaction. If a quota changed meanwhile, the usage is
 * recalculated.
 */
async function createWithQuota(
  { objects, admission }: Registry,
  attributes: Attributes,
  object: KubeObject,
  claims: RelatedKeys | undefined,
): Promise<CacheEntry> {
  const { resource, tracer } = attributes;
  const key = objectKey(object);

  for (let attempt = 1; ; attempt++) {
    const charge = await admission.charge(attributes);
    try {
      return await objects.create(resource, key, object, withAmendments(claims, charge?.amend), tracer);
    } catch (error) {
      if (!(error instanceof AmendmentConflictError)) throw error;
      if (attempt === QUOTA_ATTEMPTS_MAX) throw errors.conflict(resource, attributes.name);
    } finally {
      charge?.settle(); // Lets the writes that wait for this quota continue.
    }
  }
}

/**
 * Validates the object, and throws 422 if it is invalid. `subresource` determines which changes from `old`
 * are allowed.
 */
export function rejectIfInvalid(
  { gated, objects }: Registry,
  { resource, old, subresource, warn }: Attributes,
  object: KubeObject,
  forbidden: readonly FieldError[] = [],
): void {
  const options = { ...gated.validation, nowMs: objects.clock.now(), warn };
  const problems = [...forbidden, ...validate(resource, object, old, subresource || undefined, options)];
  if (problems.length > 0) throw errors.invalid(resource, object.metadata.name ?? '', problems);
}

/** Describes the request for admission plugins and webhooks. */
export function attributesOf(
  call: Call,
  operation: Attributes['operation'],
  object: KubeObject | undefined,
  old: KubeObject | undefined,
): Attributes {
  return {
    operation,
    resource: call.resource,
    subresource: call.subresource?.name ?? '',
    namespace: call.info.namespace,
    // This is a getter, because the name may be generated between mutating and validating admission.
    get name() {
      return object?.metadata.name || call.info.name;
    },
    verb: call.info.verb,
    object,
    old,
    query: call.query,
    user: call.user,
    tracer: call.tracer,
    timeLimit: call.timeLimit,
    isDryRun: isDryRun(call.query.getAll('dryRun')),
    options: () => requestOptions(call, operation),
    warn: (text) => void call.warnings.add(text),
    // As in upstream, keep the first value of an audit annotation. An operation on several objects may set
    // the same annotation repeatedly.
    annotate: (key, value) => void (call.annotations.has(key) || call.annotations.set(key, value)),
  };
}

const OPTIONS_KINDS = { CREATE: 'CreateOptions', UPDATE: 'UpdateOptions', DELETE: 'DeleteOptions' };

/**
 * Converts the query to the options that are sent to webhooks. A patch uses CreateOptions or UpdateOptions,
 * depending on whether it creates the object.
 */
function requestOptions(
  { query }: Call,
  operation: Attributes['operation'],
): Record<string, unknown> | undefined {
  if (operation === 'CONNECT') return undefined;

  const options: Record<string, unknown> = {
    kind: OPTIONS_KINDS[operation],
    apiVersion: 'meta.k8s.io/v1',
  };

  const dryRun = query.getAll('dryRun').filter((value) => value !== '');
  if (dryRun.length > 0) options['dryRun'] = dryRun;
  for (const name of ['fieldManager', 'fieldValidation'] as const)
    if (query.get(name)) options[name] = query.get(name);

  return options;
}

/**
 * Sets the object's namespace from the request path, and throws 400 if the object names a different one. A
 * cluster-scoped object loses its namespace instead, because many clients set one.
 */
export function ensureNamespace(call: Call, object: KubeObject): void {
  const { metadata } = object;
  const { namespace } = call.info;
  if (!call.resource.namespaced) {
    delete metadata.namespace;
    return;
  }

  if (namespace === '') throw errors.badRequest('an empty namespace may not be set during creation');
  if (metadata.namespace && metadata.namespace !== namespace) throw wrongNamespace();
  metadata.namespace = namespace;
}

function wrongNamespace(): ApiError {
  return errors.badRequest(
    'the namespace of the provided object does not match the namespace sent on the request',
  );
}

function assignIdentity({ objects }: Registry, { metadata }: KubeObject): void {
  if (!metadata.name && metadata.generateName)
    metadata.name = metadata.generateName.slice(0, NAME_PREFIX_LENGTH_MAX) + randomSuffix(objects.random);
  metadata.uid = objects.random.uuid();
  metadata.creationTimestamp = rfc3339(objects.clock.now());
}

/**
 * Adds the warnings for a valid object to the response: first the standard Kubernetes warnings, then warnings
 * about fields that kubelab does not implement.
 */
export function addWarnings(
  { resource, subresource, warnings }: Call,
  { gaps }: Registry,
  object: KubeObject,
  old: KubeObject | undefined,
): void {
  if (subresource === undefined) for (const text of warningsFor(resource, object, old)) warnings.add(text);
  if (subresource?.name !== 'status') for (const text of gaps.of(resource, object, old)) warnings.add(text);
}
