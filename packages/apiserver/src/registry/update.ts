import { errors, type KubeObject } from '@kubelab/api';
import { allowsCreateOnUpdate, applyPatch, copyJson, invalidPatch } from '@kubelab/api/server';
import type { Outcome } from '../request/messages.ts';
import { applyObject } from './apply.ts';
import { checkUnknown, objectOfBody, patchOfBody, withMetadata } from './body.ts';
import { type Call, keyOfCall } from './call.ts';
import { ensureNamespace, storeNew } from './create.ts';
import { dropDuplicateOwnerReferences } from './duplicate-owners.ts';
import { checkName, noSuchUid, settleVersion } from './identity.ts';
import type { Registry } from './registry.ts';
import { replace } from './replace.ts';

/** Handles a PUT of an object, its status or another subresource. */
export async function updateObject(call: Call, registry: Registry): Promise<Outcome> {
  const body = await objectOfBody(call, call.resource);
  checkName(call, body.metadata.name);
  ensureNamespace(call, body);
  dropDuplicateOwnerReferences(call, body, 'sent');
  if (await isCreation(call, registry)) {
    const created: Partial<KubeObject['metadata']> = body.metadata;
    if (created.uid) throw errors.conflict(call.resource, call.info.name, noSuchUid(created.uid));
    delete created.resourceVersion;
    const entry = await storeNew(call, registry, body);
    return { kind: 'entry', code: 201, entry };
  }
  return replace(call, registry, (old) => {
    const object = copyJson(body);
    settleVersion(call, object, old);
    return object;
  });
}

/** Handles a PATCH: a JSON patch, merge patch, strategic merge patch or server-side apply. */
export async function patchObject(call: Call, registry: Registry): Promise<Outcome> {
  const patch = await patchOfBody(call);
  if (patch.kind === 'apply') return applyObject(call, registry, patch.value);
  // A patch that does not mention `managedFields` is applied to a copy of the object without that field. This
  // is the common case.
  const needsWhole = patch.text.includes('managedFields');
  return replace(call, registry, (old, current) => {
    const decoded = applyPatch(call.resource, needsWhole ? current.whole() : old, patch);
    checkUnknown(call, decoded, (why) => invalidPatch(patch.text, why));
    const object = withMetadata(decoded.object);
    ensureNamespace(call, object);
    checkName(call, object.metadata.name);
    settleVersion(call, object, old);
    return object;
  });
}

/**
 * Whether this PUT creates the object. Only a few kinds allow that, and it requires the `create` permission.
 */
async function isCreation(call: Call, { objects }: Registry): Promise<boolean> {
  if (call.subresource !== undefined || !allowsCreateOnUpdate(call.resource)) return false;
  if (objects.of(call.resource).get(keyOfCall(call)) !== undefined) return false;
  await objects.upToDate();
  if (objects.of(call.resource).get(keyOfCall(call)) !== undefined) return false;
  await call.mayAlso('create');
  return true;
}
