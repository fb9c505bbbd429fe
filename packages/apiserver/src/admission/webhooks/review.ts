/** Builds `AdmissionReview` requests and validates the responses, in each version that webhooks can use. */
import type { Status } from '@kubelab/api';
import type { Attributes } from '../../contracts/admission.ts';
import { REVIEW_VERSIONS } from '../../core/review-version.ts';
import { admissionRequest } from '../request.ts';
import { wholeObject } from './managed-fields.ts';

const GROUP = 'admission.k8s.io';

export interface ReviewResponse {
  readonly uid?: string;
  readonly allowed?: boolean;
  readonly patch?: string;
  readonly patchType?: string;
  readonly status?: Partial<Status> | null;
  readonly warnings?: readonly string[];
  readonly auditAnnotations?: Readonly<Record<string, string>>;
}

/** Returns the first of the webhook's accepted versions that this server supports. */
export function reviewVersion(accepted: readonly string[]): string | undefined {
  return accepted.find((version) => REVIEW_VERSIONS.includes(version));
}

export function reviewOf(attributes: Attributes, version: string, uid: string): string {
  const request = {
    uid,
    ...admissionRequest(attributes),
    object: wholeObject(attributes) ?? null,
    oldObject: attributes.old ?? null,
  };
  return JSON.stringify({ kind: 'AdmissionReview', apiVersion: `${GROUP}/${version}`, request });
}

/**
 * Checks the field types of a webhook's response, and returns the message that Go's JSON decoder would give
 * for a wrong one. Without this check, a malformed response would count as a denial.
 */
export function decodingProblem(answer: unknown): string | undefined {
  if (typeOf(answer) !== 'object' && answer !== null) return mismatch(answer, 'value', 'v1.AdmissionReview');
  const response = (answer as { response?: unknown } | null)?.response ?? undefined;
  if (response === undefined) return undefined;
  if (typeOf(response) !== 'object')
    return mismatch(response, 'struct field AdmissionReview.response', 'v1.AdmissionResponse');
  const fields = response as Record<string, unknown>;
  for (const [name, type, goType] of FIELDS) {
    const value = fields[name] ?? undefined;
    const at = `struct field AdmissionResponse.response.${name}`;
    if (value === undefined) continue;
    if (typeOf(value) !== type) return mismatch(value, at, goType);
    const wrong = type === 'object' && name === 'status' ? undefined : elementsOf(value).find(isNoText);
    if (wrong !== undefined) return mismatch(wrong, at, 'string');
  }
  return undefined;
}

const FIELDS = [
  ['uid', 'string', 'types.UID'],
  ['allowed', 'bool', 'bool'],
  ['status', 'object', 'v1.Status'],
  ['patch', 'string', '[]uint8'],
  ['patchType', 'string', 'v1.PatchType'],
  ['auditAnnotations', 'object', 'map[string]string'],
  ['warnings', 'array', '[]string'],
] as const;

const elementsOf = (value: unknown): unknown[] =>
  typeof value === 'object' && value !== null ? Object.values(value) : [];
const isNoText = (value: unknown) => typeof value !== 'string';

/** Returns Go's name for the value's JSON type. */
function typeOf(value: unknown): string {
  if (Array.isArray(value)) return 'array';
  return typeof value === 'boolean' ? 'bool' : typeof value;
}

function mismatch(value: unknown, at: string, goType: string): string {
  return `json: cannot unmarshal ${typeOf(value)} into Go ${at} of type ${goType}`;
}

/** Returns the content of a valid response, or the reason why it is invalid. */
export function verified(
  answer: unknown,
  { uid, version, isMutating }: Readonly<{ uid: string; version: string; isMutating: boolean }>,
): ReviewResponse | string {
  type Review = { kind?: string; apiVersion?: string; response?: ReviewResponse | null };
  const { kind = '', apiVersion = '', response } = (answer ?? {}) as Review;
  if (response === undefined || response === null) return 'webhook response was absent';
  // A v1beta1 response is not checked further. If it comes from a validating webhook, any patch in it is
  // ignored.
  if (version === 'v1beta1') {
    const patch = isMutating ? response.patch : undefined;
    return { ...response, patch: patch || '', patchType: 'JSONPatch' };
  }
  if (response.uid !== uid)
    return `expected response.uid=${JSON.stringify(uid)}, got ${JSON.stringify(response.uid ?? '')}`;
  if (kind !== 'AdmissionReview' || apiVersion !== `${GROUP}/v1`)
    return `expected webhook response of ${GROUP}/v1, Kind=AdmissionReview, got ${apiVersion || '/'}, Kind=${kind}`;
  const hasPatch = Boolean(response.patch);
  const hasType = response.patchType !== undefined && response.patchType !== null;
  if (!isMutating && hasPatch) return 'validating webhook may not return response.patch';
  if (!isMutating && hasType) return 'validating webhook may not return response.patchType';
  if (hasPatch && !hasType) return 'webhook returned response.patch but not response.patchType';
  if (!hasPatch && hasType) return 'webhook returned response.patchType but not response.patch';
  if (response.patchType === '') return 'webhook returned invalid response.patchType of ""';
  return response;
}
