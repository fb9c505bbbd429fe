/** Calls a conversion webhook and validates its response, like upstream's `webhook_converter.go`. */
import {
  type CustomResourceConversion,
  type CustomResourceDefinition,
  errors,
  fieldErrorsMessage,
  type KubeObject,
} from '@kubelab/api';
import { isObject, validateAnnotations, validateLabels } from '@kubelab/api/server';
import { errorMessage } from '@kubelab/component-base';
import type { Json } from './schema.ts';

/** Calls a conversion webhook and returns the parsed JSON. Each request gets its own uid. */
export type CallWebhook = (config: WebhookConfig, review: (uid: string) => object) => Promise<unknown>;
export type WebhookConfig = NonNullable<NonNullable<CustomResourceConversion['webhook']>['clientConfig']>;

/**
 * Calls the webhook to convert the objects, and returns them in the same order. The caller must leave out
 * objects that are already in the desired version.
 */
export async function convertByWebhook(
  crd: CustomResourceDefinition,
  objects: readonly KubeObject[],
  desiredAPIVersion: string,
  callWebhook: CallWebhook,
): Promise<readonly KubeObject[]> {
  const hook = `conversion webhook for ${objects[0]?.apiVersion ?? ''}, Kind=${crd.spec.names.kind}`;
  const webhook = crd.spec.conversion?.webhook;
  const reviewVersion = webhook?.conversionReviewVersions.find((one) => one === 'v1' || one === 'v1beta1');
  if (webhook?.clientConfig === undefined || reviewVersion === undefined)
    throw errors.internalError(`${hook} failed: no supported conversion review versions`);
  let uid = '';
  const review = (id: string): object => {
    uid = id;
    const request = { uid, desiredAPIVersion, objects };
    return { kind: 'ConversionReview', apiVersion: `apiextensions.k8s.io/${reviewVersion}`, request };
  };
  let converted: readonly unknown[];
  try {
    const answer = await callWebhook(webhook.clientConfig, review);
    converted = convertedObjectsOf(answer, reviewVersion === 'v1' ? uid : undefined);
  } catch (error) {
    throw errors.internalError(
      `${hook} failed: ${errorMessage(error).replace('failed to call webhook: ', '')}`,
    );
  }
  if (converted.length !== objects.length)
    throw errors.internalError(`${hook} returned ${converted.length} objects, expected ${objects.length}`);
  return objects.map((original, index) => {
    try {
      return restored(original, converted[index], desiredAPIVersion);
    } catch (error) {
      throw errors.internalError(
        `${hook} returned invalid converted object at index ${index}: ${errorMessage(error)}`,
      );
    }
  });
}

/**
 * Validates a ConversionReview response and returns its converted objects. `uid` is undefined for v1beta1
 * reviews, whose responses need neither a version nor a uid.
 */
function convertedObjectsOf(answer: unknown, uid: string | undefined): readonly unknown[] {
  const { apiVersion, kind, response } = isObject(answer) ? answer : {};
  if (uid !== undefined && (apiVersion !== 'apiextensions.k8s.io/v1' || kind !== 'ConversionReview')) {
    const got = `${textOf(apiVersion)}, Kind=${textOf(kind)}`;
    throw new Error(
      `expected webhook response of apiextensions.k8s.io/v1, Kind=ConversionReview, got ${got}`,
    );
  }
  if (!isObject(response)) throw new Error('no response provided');
  if (uid !== undefined && response['uid'] !== uid)
    throw new Error(`expected response.uid="${uid}", got "${textOf(response['uid'])}"`);
  const { status, message } = isObject(response['result']) ? response['result'] : {};
  if (status !== 'Success') {
    throw new Error(textOf(message) || `response.result.status was '${textOf(status)}', not 'Success'`);
  }
  const converted = response['convertedObjects'];
  return Array.isArray(converted) ? converted : [];
}

/**
 * Validates a converted object and restores its original metadata, except for labels and annotations. A
 * webhook must not change the object's identity.
 */
function restored(original: KubeObject, converted: unknown, apiVersion: string): KubeObject {
  if (!isObject(converted)) throw new Error(`Object 'Kind' is missing in '${JSON.stringify(converted)}'`);
  if (converted['apiVersion'] !== apiVersion) {
    const received = textOf(converted['apiVersion']);
    throw new Error(`invalid groupVersion (expected ${apiVersion}, received ${received})`);
  }
  if (converted['kind'] !== original.kind)
    throw new Error(`invalid kind (expected ${original.kind}, received ${textOf(converted['kind'])})`);
  const metadata = converted['metadata'];
  if (!isObject(metadata)) throw new Error('missing metadata in converted object');
  for (const [name, field] of [['name', 'name'], ['namespace', 'namespace'], ['UID', 'uid']] as const) {
    const [was, is] = [original.metadata[field] ?? '', textOf(metadata[field])];
    if (was !== is) throw new Error(`must have the same ${name}: ${was} != ${is}`);
  } // biome-ignore format: a table
  const labels = textsOf(metadata, 'labels');
  const annotations = textsOf(metadata, 'annotations');
  const found = [
    ...validateLabels(labels, 'metadata.labels'),
    ...validateAnnotations(annotations, 'metadata.annotation'),
  ];
  if (found.length > 0) throw new Error(fieldErrorsMessage(found));
  const { labels: _, annotations: __, ...rest } = original.metadata;
  return {
    ...converted,
    apiVersion,
    kind: original.kind,
    metadata: {
      ...rest,
      ...(labels === undefined ? {} : { labels }),
      ...(annotations === undefined ? {} : { annotations }),
    },
  };
}

function textsOf(metadata: Json, field: 'labels' | 'annotations'): Record<string, string> | undefined {
  const values = metadata[field];
  if (values === undefined || values === null) return undefined;
  if (!isObject(values))
    throw new Error(`invalid metadata.${field} of type ${typeof values} in converted object`);
  for (const [key, value] of Object.entries(values)) {
    if (typeof value !== 'string')
      throw new Error(
        `metadata.${field}[${key}] must be a string, but is ${typeof value} in converted object`,
      );
  }
  return values as Record<string, string>;
}

function textOf(value: unknown): string {
  return typeof value === 'string' ? value : '';
}
