import {
  ApiError,
  errors,
  MutatingWebhookConfiguration,
  semanticEqual,
  ValidatingWebhookConfiguration,
} from '@kubelab/api';
import { jsonPatch } from '@kubelab/api/server';
import { type Clock, errorMessage, type Random } from '@kubelab/component-base';
import type { FeatureGates } from '@kubelab/component-base/feature-gates';
import type { AdmissionPlugin, Attributes } from '../../contracts/admission.ts';
import type { Authorizer } from '../../contracts/authorizer.ts';
import type { WebhookCredentials } from '../../outbound/credentials.ts';
import type { WebhookClient } from '../../outbound/webhook-client.ts';
import { waitOutside } from '../../request/outside-waits.ts';
import { changeThrough } from '../equivalents.ts';
import type { MatchingDeps } from '../matching.ts';
import type { RejectionCause, AdmissionMetrics } from '../metrics.ts';
import { CallError, callWebhook, Denial } from './call.ts';
import { type Hook, hooksFor, matchingView } from './hook.ts';
import { takeBackManagedFields, wholeObject } from './managed-fields.ts';

export interface WebhookDeps extends MatchingDeps {
  readonly authorizer: Authorizer;
  readonly features: FeatureGates;
  readonly clock: Clock;
  readonly random: Random;
  readonly webhooks: WebhookClient;
  readonly credentials?: WebhookCredentials | undefined;
  readonly admissionMetrics: AdmissionMetrics;
}

/**
 * Calls the mutating webhooks in sequence. Each webhook receives the object as modified by the previous
 * webhooks.
 */
export function mutatingWebhooks(deps: WebhookDeps, staticOrder: string | undefined): AdmissionPlugin {
  return {
    name: 'MutatingAdmissionWebhook',
    async admit(attributes, round) {
      const hooks = hooksFor(attributes, MutatingWebhookConfiguration, deps, staticOrder);
      if (hooks.length === 0) return;

      const repeats = round.repeatsOf('MutatingAdmissionWebhook');
      repeats.begin(attributes.object);
      for (const [index, hook] of hooks.entries()) {
        const view = await matchingView(hook, attributes, { ...deps, type: 'admit' });
        if (view === undefined) continue;
        const id = `${hook.configuration}/${hook.webhook.name}`;
        if (repeats.isSkipped(id)) continue;
        const place = `round_${round.isSecond ? 1 : 0}_index_${index}`;
        const isChanged = await waitOutside(() => mutate(hook, view, place, deps));
        repeats.called(id, { isChanged, policy: hook.webhook.reinvocationPolicy });
      }
      repeats.end(attributes.object);
    },
  };
}

/**
 * Calls one mutating webhook and returns whether it changed the object. `place` identifies the call in the
 * audit event.
 */
async function mutate(
  hook: Hook,
  attributes: Attributes,
  place: string,
  deps: WebhookDeps,
): Promise<boolean> {
  const { configuration, webhook } = hook;
  let mutated = false;
  try {
    await runHook(hook, attributes, { ...deps, type: 'admit', place }, async () => {
      const patch = await callWebhook(webhook, attributes, { ...deps, isMutating: true });
      if (patch.length === 0) return;
      mutated = await applyPatch(webhook.name, attributes, patch);
      const details = { configuration, webhook: webhook.name, patch, patchType: 'JSONPatch' };
      attributes.annotate(`patch.webhook.admission.k8s.io/${place}`, JSON.stringify(details));
    });
  } finally {
    const details = { configuration, webhook: webhook.name, mutated };
    attributes.annotate(`mutation.webhook.admission.k8s.io/${place}`, JSON.stringify(details));
  }
  return mutated;
}

async function applyPatch(name: string, attributes: Attributes, patch: readonly unknown[]): Promise<boolean> {
  const object = wholeObject(attributes);
  if (object === undefined) {
    const why = 'attempted to modify the object, which is not supported for this operation';
    throw errors.internalError(`admission webhook ${JSON.stringify(name)} ${why}`);
  }
  let patched: typeof object;
  try {
    patched = jsonPatch(object, patch);
  } catch (error) {
    // Report the underlying cause, because the webhook's author needs it. The error from `jsonPatch` is meant
    // for PATCH responses and hides the cause.
    const { cause = error } = error as Error;
    throw errors.internalError(errorMessage(cause));
  }
  if (semanticEqual(patched, object)) return false;
  await changeThrough(attributes, takeBackManagedFields(attributes, patched));
  return true;
}

/** Calls all webhooks concurrently. The write is rejected if any of them denies it. */
export function validatingWebhooks(deps: WebhookDeps): AdmissionPlugin {
  return {
    name: 'ValidatingAdmissionWebhook',
    async validate(attributes) {
      const wanted: [Hook, Attributes][] = [];
      for (const hook of hooksFor(attributes, ValidatingWebhookConfiguration, deps)) {
        const view = await matchingView(hook, attributes, { ...deps, type: 'validating' });
        if (view !== undefined) wanted.push([hook, view]);
      }
      if (wanted.length === 0) return;

      const ask = () =>
        wanted.map(([hook, view], index) =>
          runHook(hook, view, { ...deps, type: 'validating', place: `round_0_index_${index}` }, () =>
            callWebhook(hook.webhook, view, { ...deps, isMutating: false }),
          ),
        );
      const results = await waitOutside(() => Promise.allSettled(ask()));
      const refusal = results.find((result) => result.status === 'rejected');
      if (refusal !== undefined) throw refusal.reason;
    },
  };
}

/** Runs a call and records its metrics. Rethrows a failure unless the webhook's failure policy is Ignore. */
async function runHook(
  { webhook }: Hook,
  attributes: Attributes,
  deps: WebhookDeps & { readonly type: 'admit' | 'validating'; readonly place: string },
  call: () => Promise<unknown>,
): Promise<void> {
  const { type, place, clock, admissionMetrics: metrics } = deps;
  const startMs = clock.monotonic();
  const observe = (code: number, rejected: boolean) =>
    metrics.observe({ name: webhook.name, type }, attributes, {
      seconds: (clock.monotonic() - startMs) / 1000,
      code,
      rejected,
    });
  try {
    await call();
    observe(200, false);
  } catch (error) {
    const isIgnored = error instanceof CallError && webhook.failurePolicy === 'Ignore';
    const { code, cause } = causeOf(error);
    observe(code, !isIgnored);
    if (!isIgnored) {
      metrics.rejected(webhook.name, type, attributes, cause, code);
      if (error instanceof Denial) throw error.answer;
      throw error instanceof ApiError ? error : errors.internalError(error);
    }
    metrics.failedOpen(webhook.name, type);
    const key = `failed-open.${type === 'admit' ? 'mutation' : 'validating'}.webhook.admission.k8s.io`;
    attributes.annotate(`${key}/${place}`, webhook.name);
    attributes.timeLimit.check();
  }
}

/** Returns upstream's metric labels for a failed webhook call. */
function causeOf(error: unknown): { readonly code: number; readonly cause: RejectionCause } {
  if (error instanceof CallError) return { code: error.code, cause: 'calling_webhook_error' };
  if (error instanceof Denial) return { code: error.answer.code, cause: 'no_error' };
  return { code: 0, cause: 'apiserver_internal_error' };
}
