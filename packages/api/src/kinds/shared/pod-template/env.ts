import { invalid, notSupported, required, withPaths } from '../../../field-errors.ts';
import type {
  EnvFromSource,
  EnvVar,
  EnvVarSource,
  FileKeySelector,
  ObjectFieldSelector,
  ResourceFieldSelector,
} from '../../../generated/types.ts';
import { configMapKeyErrors, dns1123SubdomainErrors, relaxedEnvNameErrors } from '../../../names.ts';
import { isQuantity, parseQuantity } from '../../../quantity.ts';
import { because, dnsLabel, type Errors, qualifiedName, requiredAs } from '../checks.ts';
import { noBacksteps } from './file-paths.ts';

/** The fields that `fieldRef` supports in environment variables. */
const ENV_FIELDS = [
  'metadata.name',
  'metadata.namespace',
  'metadata.uid',
  'spec.nodeName',
  'spec.serviceAccountName',
  'status.hostIP',
  'status.hostIPs',
  'status.podIP',
  'status.podIPs',
];
/** The fields that downward API volumes support. */
export const FILE_FIELDS = [
  'metadata.name',
  'metadata.namespace',
  'metadata.labels',
  'metadata.annotations',
  'metadata.uid',
];
const RESOURCES = [
  'limits.cpu',
  'limits.memory',
  'limits.ephemeral-storage',
  'requests.cpu',
  'requests.memory',
  'requests.ephemeral-storage',
];

export function* validateEnv(variables: readonly EnvVar[] | undefined, path: string): Errors {
  for (const [variable, at] of withPaths(variables, path)) {
    if (!variable.name) yield required(`${at}.name`);
    else yield* because(`${at}.name`, variable.name, relaxedEnvNameErrors(variable.name));
    if (variable.valueFrom !== undefined)
      yield* validateValueFrom(variable.valueFrom, variable.value, `${at}.valueFrom`);
  }
}

function* validateValueFrom(source: EnvVarSource, value: string | undefined, path: string): Errors {
  const { fieldRef, resourceFieldRef, configMapKeyRef, secretKeyRef, fileKeyRef } = source;
  if (fieldRef !== undefined) yield* validateFieldRef(fieldRef, ENV_FIELDS, `${path}.fieldRef`);
  if (resourceFieldRef !== undefined)
    yield* validateResourceRef(resourceFieldRef, `${path}.resourceFieldRef`, false);
  if (configMapKeyRef !== undefined) yield* validateKeyRef(configMapKeyRef, `${path}.configMapKeyRef`);
  if (secretKeyRef !== undefined) yield* validateKeyRef(secretKeyRef, `${path}.secretKeyRef`);
  if (fileKeyRef !== undefined) yield* validateFileKeyRef(fileKeyRef, `${path}.fileKeyRef`);
  const count = Object.values(source).filter((one) => one !== undefined).length;
  if (count === 0) {
    const list = '`fieldRef`, `resourceFieldRef`, `configMapKeyRef`, `secretKeyRef` or `fileKeyRef`';
    yield invalid(path, '', `must specify one of: ${list}`);
  } else if (value) yield invalid(path, '', 'may not be specified when `value` is not empty');
  else if (count > 1) yield invalid(path, '', 'may not have more than one field specified at a time');
}

/**
 * All known `fieldRef` paths. Only some of them can be used in an environment variable or a downward API
 * volume.
 */
const KNOWN_FIELDS = new Set([
  ...ENV_FIELDS,
  ...FILE_FIELDS,
  'spec.restartPolicy',
  'spec.schedulerName',
  'status.phase',
]);

export function* validateFieldRef(
  ref: ObjectFieldSelector,
  supported: readonly string[],
  path: string,
): Errors {
  const { apiVersion, fieldPath } = ref;
  if (!apiVersion || !fieldPath) {
    yield required(`${path}.${apiVersion ? 'fieldPath' : 'apiVersion'}`);
    return;
  }
  const wrong = (why: string) =>
    invalid(`${path}.fieldPath`, fieldPath, `error converting fieldPath: ${why}`);
  const [, field = fieldPath, key] = /^([^[]+?)\['(.*)'\]$/.exec(fieldPath) ?? [];
  if (apiVersion !== 'v1') yield wrong(`unsupported pod version: ${apiVersion}`);
  else if (key !== undefined) {
    if (field === 'metadata.annotations') yield* qualifiedName(path, key.toLowerCase());
    else if (field === 'metadata.labels') yield* qualifiedName(path, key);
    else yield wrong(`field label does not support subscript: ${fieldPath}`);
  } else if (field !== 'spec.host' && !KNOWN_FIELDS.has(field))
    yield wrong(`field label not supported: ${fieldPath}`);
  else if (!supported.includes(field === 'spec.host' ? 'spec.nodeName' : field))
    yield notSupported(`${path}.fieldPath`, field, supported.toSorted());
}

const CPU_DIVISORS = ['1m', '1'];
const BYTE_DIVISORS = [
  '1',
  ...['k', 'M', 'G', 'T', 'P', 'E'].map((unit) => `1${unit}`),
  ...['K', 'M', 'G', 'T', 'P', 'E'].map((unit) => `1${unit}i`),
];

export function* validateResourceRef(ref: ResourceFieldSelector, path: string, isVolume: boolean): Errors {
  const { containerName, resource, divisor } = ref;
  const isHugePages = /^(limits|requests)\.hugepages-/.test(resource);
  if (isVolume && !containerName) yield required(`${path}.containerName`);
  else if (resource === '') yield required(`${path}.resource`);
  else if (!RESOURCES.includes(resource) && !isHugePages)
    yield notSupported(`${path}.resource`, resource, RESOURCES.toSorted());
  if (divisor === undefined || !isQuantity(divisor) || parseQuantity(divisor).nanos === 0n) return;
  const [, kind = ''] =
    /^(?:limits|requests)\.(cpu|memory|ephemeral-storage|hugepages-)/.exec(resource) ?? [];
  const isCpu = kind === 'cpu';
  if (kind === '' || (isCpu ? CPU_DIVISORS : BYTE_DIVISORS).includes(String(divisor))) return;
  const what = { 'ephemeral-storage': 'local ephemeral storage', 'hugepages-': 'hugepages' }[kind] ?? kind;
  const list = isCpu ? CPU_DIVISORS.join(' and ') : BYTE_DIVISORS.join(', ');
  const why = `only divisor's values ${list} are supported with the ${what} resource`;
  yield invalid(`${path}.divisor`, resource, why);
}

function* validateFileKeyRef(ref: FileKeySelector, path: string): Errors {
  if (!ref.key) yield required(`${path}.key`);
  else yield* because(`${path}.key`, ref.key, relaxedEnvNameErrors(ref.key));
  yield* requiredAs(dnsLabel, `${path}.volumeName`, ref.volumeName);
  if (!ref.path) yield required(`${path}.path`);
  else yield* noBacksteps(ref.path, `${path}.path`);
}

function* validateKeyRef(ref: { name?: string | undefined; key?: string | undefined }, path: string): Errors {
  yield* because(`${path}.name`, ref.name ?? '', dns1123SubdomainErrors(ref.name ?? ''));
  if (!ref.key) yield required(`${path}.key`);
  else yield* because(`${path}.key`, ref.key, configMapKeyErrors(ref.key));
}

export function* validateEnvFrom(sources: readonly EnvFromSource[] | undefined, path: string): Errors {
  for (const [source, at] of withPaths(sources, path)) {
    if (source.prefix) yield* because(`${at}.prefix`, source.prefix, relaxedEnvNameErrors(source.prefix));
    const { configMapRef, secretRef } = source;
    for (const [kind, ref] of Object.entries({ configMapRef, secretRef })) {
      if (ref === undefined) continue;
      if (!ref.name) yield required(`${at}.${kind}.name`);
      // A trailing dash is accepted, as in `generateName`.
      else
        yield* because(`${at}.${kind}.name`, ref.name, dns1123SubdomainErrors(ref.name.replace(/-$/, 'a')));
    }
    if (configMapRef === undefined && secretRef === undefined)
      yield invalid(path, '', 'must specify one of: `configMapRef` or `secretRef`');
    else if (configMapRef !== undefined && secretRef !== undefined)
      yield invalid(path, '', 'may not have more than one field specified at a time');
  }
}
