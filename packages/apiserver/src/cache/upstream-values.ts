/**
 * Reads the values that Kubernetes' own API server has stored: protobuf for most kinds, and otherwise JSON
 * that ends with a newline. It also applies `earlier-objects.ts` to the values of earlier releases.
 */
import type { KubeObject } from '@kubelab/api';
import {
  applyDefaults,
  conformObject,
  DecodeError,
  kindFor,
  objectOfProtobuf,
  parseExactJson,
} from '@kubelab/api/server';
import { errorMessage } from '@kubelab/component-base';
import type { KeyValue } from '../store/store.ts';
import { toStoredVersion } from '../versions/built-in.ts';
import { fromEarlierRelease, mayBeFromEarlierRelease, protobufVersion } from './earlier-objects.ts';
import { encodeForStore } from './entry.ts';

const NEWLINE = 0x0a;
const DEFINITION_KEYS = '/registry/apiextensions.k8s.io/customresourcedefinitions/';
const OLD_DEFINITIONS = 'apiextensions.k8s.io/v1beta1';
const ENCRYPTED = 'k8s:enc:';

/** Returns whether the value begins with `k8s`, as protobuf and encrypted values do. */
export function hasEnvelope(value: Uint8Array): boolean {
  return value[0] === 0x6b && value[1] === 0x38 && value[2] === 0x73;
}

/**
 * Converts a value to this server's storage format. If the value cannot be read, the result's `unreadable`
 * field contains the reason.
 */
export function inOwnForm(kv: KeyValue): KeyValue {
  const { key, value } = kv;
  const isFromUpstream = hasEnvelope(value) || value.at(-1) === NEWLINE || isOldDefinition(kv);
  if (!isFromUpstream && !mayBeFromEarlierRelease(kv)) return kv;

  try {
    const object = fromEarlierRelease(key, fromOldDefinition(decoded(key, Buffer.from(value))));
    const own = encodeForStore(canonical(object));
    // Even an update that changes nothing must replace what an earlier release has stored.
    return { ...kv, value: own, ...(!isFromUpstream && !own.equals(value) && { isOutdated: true }) };
  } catch (error) {
    // A value without the `k8s` prefix that fails to decode is not an API object. Return it unchanged; the
    // cache skips it.
    if (!hasEnvelope(value)) return kv;
    return {
      ...kv,
      value: new Uint8Array(),
      unreadable: `the value of ${key} cannot be read: ${errorMessage(error)}`,
    };
  }
}

/** Recognizes a v1beta1 CRD that a tool has written without the final newline. */
function isOldDefinition({ key, value }: KeyValue): boolean {
  return key.startsWith(DEFINITION_KEYS) && Buffer.from(value.subarray(0, 200)).includes(OLD_DEFINITIONS);
}

function decoded(key: string, value: Buffer): KubeObject {
  if (!hasEnvelope(value)) return parseExactJson(value.toString()) as KubeObject;
  if (value.toString('latin1', 0, ENCRYPTED.length) === ENCRYPTED)
    throw new DecodeError('it is encrypted, and no --encryption-provider-config is set');
  const object = objectOfProtobuf(value, (apiVersion) => protobufVersion(key, apiVersion));
  if (object === undefined) throw new DecodeError('its kind and version are unknown');
  return object as KubeObject;
}

/**
 * Normalizes an object of a built-in kind: removes nulls and Go's zero values, sets defaults, and converts it
 * to kubelab's storage version.
 */
function canonical(object: KubeObject): KubeObject {
  const resource = kindFor(object.apiVersion ?? '', object.kind ?? '');
  if (resource === undefined) return object;
  const conformed = conformObject(resource, object).object;
  const stored = toStoredVersion(resource, conformed);
  if (stored === conformed) applyDefaults(resource, stored);
  return stored;
}

type Fields = Record<string, unknown>;

interface OldVersion extends Fields {
  readonly additionalPrinterColumns?: readonly Fields[];
}

interface OldDefinitionSpec extends OldVersion {
  readonly versions?: readonly OldVersion[];
  readonly conversion?: Fields;
}

/**
 * Converts a v1beta1 CRD to v1, because upstream still stores CRDs as v1beta1. In v1beta1, fields that are
 * the same for all of the CRD's versions are at the top level of the spec.
 */
function fromOldDefinition(object: KubeObject): KubeObject {
  if (object.apiVersion !== OLD_DEFINITIONS) return object;
  const { spec } = object as KubeObject & { readonly spec: OldDefinitionSpec };
  const listed: readonly OldVersion[] = spec.versions ?? [
    { name: spec['version'], served: true, storage: true },
  ];
  const versions = listed.map((version) => ({
    ...version,
    schema: schemaOf(version['schema'] ?? spec['validation'], spec['preserveUnknownFields'] !== false),
    subresources: version['subresources'] ?? spec['subresources'],
    selectableFields: version['selectableFields'] ?? spec['selectableFields'],
    additionalPrinterColumns: (version.additionalPrinterColumns ?? spec.additionalPrinterColumns)?.map(
      (column) => ({ ...column, jsonPath: column['JSONPath'] }),
    ),
  }));
  const { strategy, webhookClientConfig: clientConfig, conversionReviewVersions } = spec.conversion ?? {};
  const conversion = { strategy, webhook: clientConfig && { clientConfig, conversionReviewVersions } };
  // Fields that exist only in v1beta1 are dropped later, along with all other unknown fields.
  return Object.assign(object, {
    apiVersion: 'apiextensions.k8s.io/v1',
    spec: { ...spec, versions, conversion },
  });
}

/** A v1beta1 CRD keeps unknown fields by default. In v1, its schema has to say so. */
function schemaOf(validation: unknown, preserves: boolean): unknown {
  const { openAPIV3Schema } = (validation ?? {}) as { readonly openAPIV3Schema?: Fields };
  if (!preserves || openAPIV3Schema === undefined) return validation;
  return { openAPIV3Schema: { ...openAPIV3Schema, 'x-kubernetes-preserve-unknown-fields': true } };
}
