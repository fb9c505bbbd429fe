/**
 * Defines which parts of a Secret are kept in a recording, and which of its values must also be redacted
 * wherever else they appear.
 */
import { fieldOf, type Fields, isFields } from '../delta.ts';

export const LEFT_OUT = '(left out)';

const METADATA = new Set([
  'name',
  'generateName',
  'namespace',
  'uid',
  'resourceVersion',
  'generation',
  'creationTimestamp',
  'deletionTimestamp',
  'deletionGracePeriodSeconds',
  'finalizers',
  'ownerReferences',
]);
const MANAGED_FIELDS = new Set(['manager', 'operation', 'apiVersion', 'time', 'subresource']);
/**
 * The labels and annotations whose values are kept. Others are dropped, because operators may store a copy of
 * the whole Secret in them.
 */
const HARMLESS = new Set([
  ...['name', 'instance', 'component', 'part-of', 'managed-by', 'version'].map(
    (key) => `app.kubernetes.io/${key}`,
  ),
  'kubernetes.io/service-account.name',
  'kubernetes.io/service-account.uid',
  'meta.helm.sh/release-name',
  'meta.helm.sh/release-namespace',
]);

/**
 * Reports whether a value is a Secret. Checking `kind` is not enough, because custom resources and object
 * references can also have `kind: Secret`.
 */
export function isSecret(value: object): boolean {
  const isCustom = String(fieldOf(value, 'apiVersion')).includes('/');
  const fields = isCustom ? ['data', 'stringData'] : ['data', 'stringData', 'metadata'];
  return fieldOf(value, 'kind') === 'Secret' && fields.some((key) => isFields(fieldOf(value, key)));
}

/**
 * Returns the parts of a Secret that are safe to record. This is an allowlist, so all other fields are
 * dropped.
 */
export function harmlessPartOf(secret: object): Fields {
  return mapFields(secret, (key, value) => {
    if (key === 'data' || key === 'stringData') return keysOnly(value);
    if (key === 'metadata') return mapFields(value, harmlessMetadata);
    return ['apiVersion', 'kind', 'type', 'immutable'].includes(key) ? value : undefined;
  });
}

function harmlessMetadata(key: string, value: unknown): unknown {
  if (key === 'labels' || key === 'annotations')
    return mapFields(value, (name, text) => (HARMLESS.has(name) ? text : LEFT_OUT));
  if (key === 'managedFields' && Array.isArray(value))
    return value.map((entry) =>
      mapFields(entry, (name, text) => (MANAGED_FIELDS.has(name) ? text : undefined)),
    );
  return METADATA.has(key) ? value : undefined;
}

export function keysOnly(value: unknown): Fields {
  return mapFields(value, () => LEFT_OUT);
}

function mapFields(value: unknown, map: (key: string, inner: unknown) => unknown): Fields {
  const entries = Object.entries(isFields(value) ? value : {}).map(([key, inner]) => [key, map(key, inner)]);
  return Object.fromEntries(entries.filter(([, inner]) => inner !== undefined)) as Fields;
}

/** These entries of a bootstrap token are public, and other objects refer to them. */
const PUBLIC_IN_BOOTSTRAP_TOKEN = /^(?:token-id|expiration|auth-extra-groups|usage-bootstrap-\w+)$/;

/** Returns the values of a Secret, base64-encoded. */
export function valuesOf(secret: object): string[] {
  const data = fieldOf(secret, 'data');
  const isToken = fieldOf(secret, 'type') === 'bootstrap.kubernetes.io/token';
  return Object.entries(isFields(data) ? data : {}).flatMap(([key, value]) =>
    typeof value !== 'string' || (isToken && PUBLIC_IN_BOOTSTRAP_TOKEN.test(key)) ? [] : [value],
  );
}
