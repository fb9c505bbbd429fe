import { errors, isStatus, type KubeObject, queryBoolean } from '@kubelab/api';
import { type ApplyOptions, applyServerSide, invalidApply } from '@kubelab/api/server';
import type { Outcome } from '../request/messages.ts';
import { fieldManagerOf, withMetadata } from './body.ts';
import { type Call, keyOfCall } from './call.ts';
import { ensureNamespace, storeNew } from './create.ts';
import { checkName, noSuchUid } from './identity.ts';
import { trackingOf } from './ownership.ts';
import type { Registry } from './registry.ts';
import { replace } from './replace.ts';

const ATTEMPTS_MAX = 5;

export function applyOptions(call: Call, { objects }: Registry): ApplyOptions {
  return {
    ...trackingOf(call, objects.clock),
    // Server-side apply requires an explicit `fieldManager`, because later applies must use the same name.
    manager: call.query.get('fieldManager') ? fieldManagerOf(call) : '',
    force: queryBoolean(call.query.get('force')),
  };
}

/** Server-side apply: changes an existing object or creates a new one. */
export async function applyObject(call: Call, registry: Registry, patch: unknown): Promise<Outcome> {
  const options = applyOptions(call, registry);
  const applied = (live: KubeObject | undefined): KubeObject => {
    const decoded = applyServerSide(call.resource, live, patch, options);
    // Unknown fields are rejected regardless of `fieldValidation`, because no field manager could own them.
    if (decoded.unknown.length > 0)
      throw invalidApply(call.resource, call.info, decoded.unknown.map(undeclared));
    const object = withMetadata(decoded.object);
    object.metadata.name ||= call.info.name;
    checkName(call, object.metadata.name);
    ensureNamespace(call, object);
    return object;
  };
  for (let attempt = 1; ; attempt++) {
    try {
      return await replace(call, registry, (_, current) => applied(current.whole()), 'applied');
    } catch (error) {
      if (!isStatus(error, 'NotFound') || call.subresource !== undefined || attempt > ATTEMPTS_MAX)
        throw error;
      if (registry.objects.of(call.resource).get(keyOfCall(call)) !== undefined) continue;
    }
    try {
      await call.mayAlso('create');
      const object = applied(undefined);
      if (object.metadata.uid)
        throw errors.conflict(call.resource, call.info.name, noSuchUid(object.metadata.uid));
      delete (object.metadata as Partial<KubeObject['metadata']>).resourceVersion;
      const entry = await storeNew(call, registry, object, 'applied');
      return { kind: 'entry', code: 201, entry };
    } catch (error) {
      // AlreadyExists means that another client has just created the object, so retry as an update.
      if (!isStatus(error, 'AlreadyExists') || attempt > ATTEMPTS_MAX) throw error;
    }
  }
}

/**
 * Formats an unknown field as a `field not declared in schema` error, because deployment tools look for that
 * wording.
 */
function undeclared(text: string): string {
  return text.replace(/^unknown field "(.*)"$/s, '.$1: field not declared in schema');
}
