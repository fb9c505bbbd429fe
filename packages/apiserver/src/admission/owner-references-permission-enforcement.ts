import type { OwnerReference } from '@kubelab/api';
import type { ServedResource } from '@kubelab/api/server';
import { type AdmissionPlugin, type Attributes, refused } from '../contracts/admission.ts';
import { type AccessRequest, type Authorizer, permission } from '../contracts/authorizer.ts';

/**
 * Deleting an owner also deletes its dependents, so setting an object's owner references requires permission
 * to delete that object. Setting `blockOwnerDeletion` can delay the owner's deletion, so it requires
 * permission to update the owner's finalizers.
 */
export function ownerReferencesPermissionEnforcement(deps: {
  readonly authorizer: Authorizer;
  readonly kinds: () => readonly ServedResource[];
}): AdmissionPlugin {
  const may = async ({ user }: Attributes, verb: string, what: Target): Promise<boolean> =>
    (await deps.authorizer.authorize(permission(user, verb, what))).allowed;
  return {
    name: 'OwnerReferencesPermissionEnforcement',
    async validate(attributes) {
      const { subresource, object, old, resource, namespace, name } = attributes;
      if (subresource !== '' || object === undefined) return;
      const [now, before] = [object.metadata.ownerReferences ?? [], old?.metadata.ownerReferences ?? []];
      if (old !== undefined && ownersOf(now) !== ownersOf(before)) {
        const { group, version, resource: plural } = resource;
        const itself = { group, version, resource: plural, subresource: '', namespace, name };
        if (!(await may(attributes, 'delete', itself)))
          throw refused(attributes, "cannot set an ownerRef on a resource you can't delete");
      }
      const blocks = ({ uid }: OwnerReference) =>
        before.some((one) => one.uid === uid && one.blockOwnerDeletion === true);
      for (const owner of now.filter((one) => one.blockOwnerDeletion === true && !blocks(one))) {
        const kind = deps
          .kinds()
          .find((one) => one.apiVersion === owner.apiVersion && one.kind === owner.kind);
        const why =
          "cannot set blockOwnerDeletion if an ownerReference refers to a resource you can't set finalizers on";
        if (kind === undefined) throw refused(attributes, `${why}: no RESTMapping found for ${owner.kind}`);
        const target = {
          group: kind.group,
          version: kind.version,
          resource: kind.resource,
          subresource: 'finalizers',
          namespace: kind.namespaced ? namespace : '',
          name: owner.name,
        };
        if (!(await may(attributes, 'update', target))) throw refused(attributes, why);
      }
    },
  };
}

type Target = Pick<AccessRequest, 'group' | 'version' | 'resource' | 'subresource' | 'namespace' | 'name'>;

function ownersOf(owners: readonly OwnerReference[]): string {
  return owners
    .map(({ uid }) => uid)
    .toSorted()
    .join();
}
