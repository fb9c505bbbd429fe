/**
 * Field-level authorization for devices (upstream: `pkg/registry/resource/utils.go`). It covers two cases:
 * requesting admin access to devices that are in use, and writing to the individual parts of a
 * ResourceClaim's status.
 */
import {
  type AllocatedDeviceStatus,
  type DeviceRequest,
  errors,
  type FieldError,
  forbidden,
  Namespace,
  type ResourceClaim,
  type ResourceClaimTemplate,
  semanticEqual,
} from '@kubelab/api';
import { type Attributes, shownName } from '../../contracts/admission.ts';
import {
  type AccessRequest,
  type Authorizer,
  forbiddenError,
  permission,
} from '../../contracts/authorizer.ts';
import { serviceAccountOf, type User } from '../../core/user.ts';
import type { Lookup } from '../../objects/lookup.ts';

const ADMIN_LABEL = 'resource.kubernetes.io/admin-access';
const NODE_NAME = 'authentication.kubernetes.io/node-name';

interface Deps {
  readonly lookup: Lookup;
  readonly authorizer: Authorizer;
  /**
   * Whether parts of a claim's status require separate permissions
   * (`DRAResourceClaimGranularStatusAuthorization`).
   */
  readonly isGranular: boolean;
}

type Status = NonNullable<ResourceClaim['status']>;

/**
 * Throws an ApiError if a new `resource.k8s.io` object requests admin access that its namespace does not
 * allow.
 */
export async function checkAdminRequest(attributes: Attributes, deps: Deps): Promise<void> {
  const found = await adminErrors(attributes, adminRequest(requestsOf(attributes)), deps);
  if (found.length > 0) throw errors.invalid(attributes.resource, shownName(attributes), found);
}

/**
 * Returns the changes to a ResourceClaim's status that the user may not make. The status has not been
 * validated yet.
 */
export async function forbiddenStatus(attributes: Attributes, deps: Deps): Promise<readonly FieldError[]> {
  const { status: old = {} } = attributes.old as ResourceClaim;
  const { status = {} } = attributes.object as ResourceClaim;
  const found = await adminErrors(attributes, newAdminResult(status, old), deps);
  return deps.isGranular ? [...found, ...(await statusErrors(attributes, status, old, deps))] : found;
}

/**
 * Returns an error if admin access is requested in a namespace that lacks the admin access label. `path` is
 * the field that requests it.
 */
async function adminErrors(
  { namespace }: Attributes,
  path: string | undefined,
  { lookup }: Deps,
): Promise<readonly FieldError[]> {
  if (path === undefined) return [];
  const hasLabel = ({ metadata }: Namespace) => metadata.labels?.[ADMIN_LABEL] === 'true';
  if ((await lookup.fresh(Namespace, namespace, hasLabel)) !== undefined) return [];
  const why = `admin access to devices requires the \`${ADMIN_LABEL}: true\` label on the containing namespace`;
  return [forbidden(path, why)];
}

async function statusErrors(
  attributes: Attributes,
  status: Status,
  old: Status,
  deps: Deps,
): Promise<readonly FieldError[]> {
  const { verb } = attributes;
  const found: FieldError[] = [];
  const isSame =
    semanticEqual(status.allocation, old.allocation) && semanticEqual(status.reservedFor, old.reservedFor);
  if (!isSame) {
    const why = await refusal(attributes, { verb, subresource: 'binding', namespace: '', name: '' }, deps);
    if (why !== undefined)
      found.push(
        forbidden(
          'status.allocation',
          'changing status.allocation or status.reservedFor requires ' +
            `resource="resourceclaims/binding", verb="${verb}" permission: ${why}`,
        ),
      );
  }
  // When a claim is deallocated, the device status of all drivers is removed with it.
  if (status.allocation === undefined) return found;
  const isOnNode = isSameNode(attributes.user, status);
  const verbs = [...(isOnNode ? ['associated-node'] : []), 'arbitrary-node'].map(
    (place) => `${place}:${verb}`,
  );
  for (const name of changedDrivers(status.devices ?? [], old.devices ?? [])) {
    const whys: string[] = [];
    for (const each of verbs) {
      const { namespace } = attributes;
      const why = await refusal(attributes, { verb: each, subresource: 'driver', namespace, name }, deps);
      if (why === undefined) break;
      whys.push(why);
    }
    if (whys.length === verbs.length)
      found.push(
        forbidden(
          'status.devices',
          `changing status.devices requires resource="resourceclaims/driver", verb="[${verbs.join(' ')}]" permission: ${whys[0]}`,
        ),
      );
  }
  return found;
}

/**
 * Authorizes an action on ResourceClaims. Returns the Forbidden message if the action is denied, or undefined
 * if it is allowed.
 */
async function refusal(
  { user, resource }: Attributes,
  what: Pick<AccessRequest, 'verb' | 'subresource' | 'namespace' | 'name'>,
  { authorizer }: Deps,
): Promise<string | undefined> {
  const { group, version } = resource;
  const request = permission(user, what.verb, { group, version, resource: 'resourceclaims', ...what });
  const { allowed, reason } = await authorizer.authorize(request);
  return allowed ? undefined : forbiddenError(request, reason).message;
}

function requestsOf({ resource, object }: Attributes): readonly DeviceRequest[] {
  switch (resource.resource) {
    case 'resourceclaims':
      return (object as ResourceClaim).spec.devices?.requests ?? [];
    case 'resourceclaimtemplates':
      return (object as ResourceClaimTemplate).spec.spec.devices?.requests ?? [];
    default:
      return [];
  }
}

function adminRequest(requests: readonly DeviceRequest[]): string | undefined {
  const index = requests.findIndex(({ exactly }) => exactly?.adminAccess === true);
  return index < 0 ? undefined : `spec.devices.requests[${index}].adminAccess`;
}

function newAdminResult({ allocation }: Status, old: Status): string | undefined {
  const indexIn = (part: Status['allocation']) =>
    (part?.devices?.results ?? []).findIndex(({ adminAccess }) => adminAccess === true);
  const index = indexIn(allocation);
  if (index < 0 || indexIn(old.allocation) >= 0) return undefined;
  return `status.allocation.devices.results[${index}].adminAccess`;
}

/** Returns the drivers whose device status has changed, in alphabetical order. */
function changedDrivers(
  devices: readonly AllocatedDeviceStatus[],
  old: readonly AllocatedDeviceStatus[],
): readonly string[] {
  const isIn = (list: readonly AllocatedDeviceStatus[]) => (device: AllocatedDeviceStatus) =>
    list.some((other) => semanticEqual(other, device));
  const changed = [
    ...devices.filter((device) => !isIn(old)(device)),
    ...old.filter((device) => !isIn(devices)(device)),
  ];
  return [...new Set(changed.map(({ driver }) => driver))].toSorted();
}

/**
 * Reports whether the claim is allocated on exactly one node and the user is the service account of a pod on
 * that node.
 */
function isSameNode(user: User, { allocation }: Status): boolean {
  const terms = allocation?.nodeSelector?.nodeSelectorTerms ?? [];
  const { matchFields = [], matchExpressions = [] } = terms[0] ?? {};
  const [field] = matchFields;
  if (terms.length !== 1 || matchFields.length !== 1 || matchExpressions.length > 0) return false;
  if (field?.key !== 'metadata.name' || field.operator !== 'In' || field.values?.length !== 1) return false;
  const nodes = user.extra?.[NODE_NAME] ?? [];
  return serviceAccountOf(user) !== undefined && nodes.length === 1 && nodes[0] === field.values[0];
}
