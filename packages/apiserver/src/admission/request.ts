import { parseGroupVersion } from '@kubelab/api';
import { type Attributes, isCore } from '../contracts/admission.ts';
import { userInfo } from '../core/user.ts';

/**
 * Builds the `AdmissionRequest` (admission.k8s.io/v1) that webhooks and expressions receive, without the
 * objects.
 */
export function admissionRequest(attributes: Attributes): Record<string, unknown> {
  const { resource, subresource, user, name, operation, isDryRun } = attributes;
  // For a Namespace, upstream always sets the request's namespace to the object's name.
  const namespace = attributes.namespace || (isCore(attributes, 'namespaces') ? name : '');
  const requested = attributes.requested ?? attributes;
  return {
    kind: kindOf(attributes),
    resource: nameOf(resource),
    ...(subresource === '' ? {} : { subResource: subresource }),
    requestKind: kindOf(requested),
    requestResource: nameOf(requested.resource),
    ...(subresource === '' ? {} : { requestSubResource: subresource }),
    ...(name === '' || attributes.verb === 'deletecollection' ? {} : { name }),
    ...(namespace === '' ? {} : { namespace }),
    operation,
    userInfo: userInfo(user),
    dryRun: isDryRun,
    options: attributes.options() ?? null,
  };
}

const nameOf = ({ group, version, resource }: Attributes['resource']) => ({ group, version, resource });

/**
 * Returns the group, version and kind of the request body. For a subresource, these may differ from the
 * parent resource's.
 */
function kindOf({ object, resource, subresource }: Attributes): Record<string, string> {
  const view = resource.subresources.find((one) => one.name === subresource);
  if (view?.kind) return { group: view.group, version: view.version, kind: view.kind };
  if (object?.kind !== undefined && object.apiVersion !== undefined)
    return { ...parseGroupVersion(object.apiVersion), kind: object.kind };
  return { group: resource.group, version: resource.version, kind: resource.kind };
}
