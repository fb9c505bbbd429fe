import { type ApiError, apiErrorFrom, errors, qualifiedNameErrors, type Status } from '@kubelab/api';
import { parseExactJson } from '@kubelab/api/server';
import { errorMessage, type Random } from '@kubelab/component-base';
import type { Attributes } from '../../contracts/admission.ts';
import type { WebhookCredentials } from '../../outbound/credentials.ts';
import { ResponseError } from '../../outbound/response-error.ts';
import type { WebhookClient } from '../../outbound/webhook-client.ts';
import type { AnyWebhook } from './hook.ts';
import { decodingProblem, reviewOf, reviewVersion, verified } from './review.ts';

const TIMEOUT_SECONDS = 10;
const CODE_MAX = 999;

/**
 * The webhook call failed or returned an invalid response. The failure policy decides what happens next.
 * `code` is for the metrics.
 */
export class CallError extends Error {
  readonly code: number;

  constructor(webhook: string, why: string, code = 503) {
    super(`failed calling webhook ${JSON.stringify(webhook)}: ${why}`);
    this.code = code;
  }
}

/** The webhook denied the write. */
export class Denial extends Error {
  readonly answer: ApiError;

  constructor(answer: ApiError) {
    super(answer.message);
    this.answer = answer;
  }
}

/**
 * Calls a webhook and, if it is a mutating webhook, returns its JSON patch. Throws CallError or Denial, or an
 * ApiError if the API server itself rejects the write.
 */
export async function callWebhook(
  webhook: AnyWebhook,
  attributes: Attributes,
  deps: {
    readonly webhooks: WebhookClient;
    readonly credentials?: WebhookCredentials | undefined;
    readonly random: Random;
    readonly isMutating: boolean;
  },
): Promise<readonly unknown[]> {
  const { name, sideEffects } = webhook;
  if (attributes.isDryRun && sideEffects !== 'None' && sideEffects !== 'NoneOnDryRun')
    throw errors.badRequest(`admission webhook ${JSON.stringify(name)} does not support dry run`);
  const version = reviewVersion(webhook.admissionReviewVersions);
  if (version === undefined) {
    const why = 'webhook does not accept known AdmissionReview versions (v1, v1beta1)';
    throw new CallError(name, `could not create admission objects: ${why}`, 400);
  }
  const ownMs = (webhook.timeoutSeconds ?? TIMEOUT_SECONDS) * 1000;
  const timeoutMs = Math.min(ownMs, attributes.timeLimit.leftMs());
  const uid = deps.random.uuid();
  let answer: unknown;
  try {
    const body = reviewOf(attributes, version, uid);
    answer = await deps.webhooks.post(webhook.clientConfig, body, timeoutMs / 1000, deps.credentials);
  } catch (error) {
    throw new CallError(name, errorMessage(error), error instanceof ResponseError ? error.code : undefined);
  }
  const problem = decodingProblem(answer);
  if (problem !== undefined) throw new CallError(name, `failed to call webhook: ${problem}`);
  const response = verified(answer, { uid, version, isMutating: deps.isMutating });
  if (typeof response === 'string')
    throw new CallError(name, `received invalid webhook response: ${response}`);

  for (const [key, value] of Object.entries(response.auditAnnotations ?? {})) {
    const full = `${name}/${key}`;
    // As in upstream, an annotation with an invalid key is left out.
    if (qualifiedNameErrors(full).length === 0) attributes.annotate(full, value);
  }
  for (const warning of response.warnings ?? []) attributes.warn(warning);
  if (response.allowed !== true) throw new Denial(denial(name, response.status ?? {}));
  if (!response.patch) return [];
  const patch = decodedPatch(name, response.patch);
  if (patch.length > 0 && response.patchType !== 'JSONPatch')
    throw new CallError(name, `unsupported patch type ${JSON.stringify(response.patchType)}`);
  return patch;
}

function decodedPatch(name: string, text: string): readonly unknown[] {
  let why = 'it is not a list of operations';
  try {
    const patch = parseExactJson(Buffer.from(text, 'base64').toString());
    if (Array.isArray(patch)) return patch;
    // Treat null as an empty patch. Go webhooks send null when there is nothing to change, because Go encodes
    // a nil slice that way.
    if (patch === null) return [];
  } catch (error) {
    why = errorMessage(error);
  }
  throw new CallError(name, `received undecodable patch in webhook response: ${why}`);
}

function denial(webhook: string, status: Partial<Status>): ApiError {
  const denied = `admission webhook ${JSON.stringify(webhook)} denied the request`;
  const why = status.message || status.reason;
  const message = why ? `${denied}: ${why}` : `${denied} without explanation`;
  const given = Number.isInteger(status.code) ? Number(status.code) : 0;
  // Replace codes above CODE_MAX with 500, because they are not valid HTTP status codes.
  const code = given > CODE_MAX ? 500 : Math.max(given, 400);
  const error = apiErrorFrom({ ...status, code, message });
  // Keep the reason only if the webhook provided one. Do not derive it from the status code.
  if (!status.reason) delete error.status.reason;
  return error;
}
