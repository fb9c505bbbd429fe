import type { Pod } from '@kubelab/api';
import { type Clock, errorMessage } from '@kubelab/component-base';
import { type AdmissionPlugin, type Attributes, isCore, refused } from '../contracts/admission.ts';
import { JsonClient, type Remote, remoteOf } from '../outbound/json-client.ts';
import { waitOutside } from '../request/outside-waits.ts';

export interface ImagePolicyConfig {
  readonly remote: Remote;
  readonly allowTtlMs: number;
  readonly denyTtlMs: number;
  readonly retryBackoffMs: number;
  /** Allow pods if the webhook is unreachable. */
  readonly defaultAllow: boolean;
}

interface Answer {
  readonly allowed?: boolean;
  readonly reason?: string;
  readonly auditAnnotations?: Readonly<Record<string, string>>;
}

const TIMEOUT_MS = 30_000;
const ANSWERS_MAX = 1024;
const TTL_MAX_MS = 30 * 60_000;
const BACKOFF_MAX_MS = 5 * 60_000;

/**
 * Parses the ImagePolicyWebhook configuration, and throws if it is invalid. `readFile` is used to read the
 * kubeconfig and the files that it references.
 */
export function imagePolicyConfigOf(value: unknown, readFile: (path: string) => Buffer): ImagePolicyConfig {
  const { imagePolicy } = (value ?? {}) as { readonly imagePolicy?: Readonly<Record<string, unknown>> };
  const path = imagePolicy?.['kubeConfigFile'];
  if (typeof path !== 'string') throw new Error('ImagePolicyWebhook: imagePolicy.kubeConfigFile is missing');
  const duration = (name: string, unitMs: number, absentMs: number, leastMs: number, mostMs: number) => {
    const given = Number(imagePolicy?.[name] ?? 0);
    if (given === -1) return 0;
    if (given === 0) return absentMs;
    const ms = given * unitMs;
    if (ms >= leastMs && ms <= mostMs) return ms;
    throw new Error(
      `ImagePolicyWebhook: ${name}: valid value is between ${leastMs}ms and ${mostMs}ms, got ${ms}ms`,
    );
  };
  return {
    remote: remoteOf(readFile(path), readFile),
    allowTtlMs: duration('allowTTL', 1000, 5 * 60_000, 1000, TTL_MAX_MS),
    denyTtlMs: duration('denyTTL', 1000, 30_000, 1000, TTL_MAX_MS),
    retryBackoffMs: duration('retryBackoff', 1, 500, 1, BACKOFF_MAX_MS),
    defaultAllow: imagePolicy?.['defaultAllow'] === true,
  };
}

/** Asks an external service whether a pod's images may run, and caches the responses. */
export function imagePolicyWebhook(clock: Clock, config: ImagePolicyConfig | undefined): AdmissionPlugin {
  if (config === undefined)
    throw new Error('ImagePolicyWebhook: no configuration in --admission-control-config-file');
  const client = new JsonClient(config.remote);
  const answers = new Map<string, { readonly untilMs: number; readonly answer: Answer }>();

  const ask = async (spec: object): Promise<Answer> => {
    const key = JSON.stringify(spec);
    const known = answers.get(key);
    if (known !== undefined && known.untilMs > clock.monotonic()) return known.answer;
    const review = { apiVersion: 'imagepolicy.k8s.io/v1alpha1', kind: 'ImageReview', spec };
    const retries = { clock, firstPauseMs: config.retryBackoffMs };
    const answer =
      (await waitOutside(() => client.askWithRetries<{ status?: Answer }>(TIMEOUT_MS, review, retries)))
        .status ?? {};
    const oldest = answers.keys().next().value;
    if (answers.size >= ANSWERS_MAX && oldest !== undefined) answers.delete(oldest);
    const ttlMs = answer.allowed === true ? config.allowTtlMs : config.denyTtlMs;
    answers.set(key, { untilMs: clock.monotonic() + ttlMs, answer });
    return answer;
  };

  return {
    name: 'ImagePolicyWebhook',
    async validate(attributes) {
      const spec = reviewOf(attributes);
      if (spec === undefined) return;
      let answer: Answer;
      try {
        answer = await ask(spec);
      } catch (error) {
        if (!config.defaultAllow) throw refused(attributes, errorMessage(error));
        attributes.annotate('imagepolicywebhook.image-policy.k8s.io/failed-open', 'true');
        return;
      }
      for (const [key, value] of Object.entries(answer.auditAnnotations ?? {}))
        attributes.annotate(`imagepolicywebhook.image-policy.k8s.io/${key}`, value);
      if (answer.allowed === true) return;
      throw refused(
        attributes,
        answer.reason
          ? `image policy webhook backend denied one or more images: ${answer.reason}`
          : 'one or more images rejected by webhook backend',
      );
    },
  };
}

/**
 * Builds the image review data to send to the webhook. Returns undefined unless the request creates or
 * updates a pod.
 */
function reviewOf(attributes: Attributes): object | undefined {
  const { subresource, operation, object, namespace } = attributes;
  const isPod = isCore(attributes, 'pods') && (operation === 'CREATE' || operation === 'UPDATE');
  if (!isPod || object === undefined) return undefined;
  const { containers, initContainers = [], ephemeralContainers = [] } = (object as Pod).spec ?? {};
  const asked =
    subresource === ''
      ? [...containers, ...initContainers]
      : subresource === 'ephemeralcontainers'
        ? ephemeralContainers
        : undefined;
  if (asked === undefined) return undefined;
  const annotations = Object.entries(object.metadata.annotations ?? {}).filter(([key]) =>
    key.includes('.image-policy.k8s.io/'),
  );
  return {
    containers: asked.map(({ image }) => ({ image })),
    ...(annotations.length === 0 ? {} : { annotations: Object.fromEntries(annotations) }),
    namespace,
  };
}
