/**
 * Computes a container's environment variables, like upstream's `makeEnvironmentVariables`. It does no I/O,
 * so the caller supplies the contents of ConfigMaps, Secrets and environment files.
 *
 * `env` overrides `envFrom`, which overrides the Service variables. `$(NAME)` can only refer to a variable
 * that was defined earlier.
 */
import { Buffer } from 'node:buffer';
import { errorMessage } from '@kubelab/component-base';
import { hasCode } from '@kubelab/component-base/errors';
import { envFileValue } from './env-file.ts';
import { expand } from './expand.ts';
import { type FieldContext, fieldValue, resourceFieldValue } from './field-ref.ts';
import { type ContainerSpec, containerNamed } from './types.ts';

/** Returns the values of a ConfigMap or Secret, or undefined if it does not exist. */
export type KeyedObjects = (
  kind: 'ConfigMap' | 'Secret',
  name: string,
) => Readonly<Record<string, string>> | undefined;

export interface EnvInput {
  readonly container: ContainerSpec;
  readonly services: ReadonlyMap<string, string>;
  readonly objects: KeyedObjects;
  readonly fields: FieldContext;
  /**
   * Reads a file in one of the pod's volumes. Undefined if no containers run that could write one;
   * `fileKeyRef` is then ignored.
   */
  readonly readFile?: ((volumeName: string, path: string) => string) | undefined;
}

/**
 * Thrown if the pod refers to an object that does not exist. It is reported as `CreateContainerConfigError`.
 */
export class ConfigError extends Error {
  override readonly name = 'ConfigError';
}

export function containerEnv(input: EnvInput): Map<string, string> {
  const { container, services, objects } = input;
  const env = new Map(services);
  for (const { prefix = '', configMapRef, secretRef } of container.envFrom ?? []) {
    const ref = configMapRef ?? secretRef;
    if (ref?.name === undefined) continue;
    const kind = configMapRef === undefined ? 'Secret' : 'ConfigMap';
    const data = objects(kind, ref.name);
    if (data === undefined && ref.optional !== true) throw missing(kind, ref.name);
    for (const [key, value] of Object.entries(data ?? {})) env.set(prefix + key, value);
  }
  for (const { name, value, valueFrom } of container.env ?? []) {
    const found =
      valueFrom === undefined ? expand(value ?? '', (other) => env.get(other)) : valueOf(valueFrom, input);
    if (found !== undefined) env.set(name, found);
  }
  return env;
}

type ValueFrom = NonNullable<NonNullable<ContainerSpec['env']>[number]['valueFrom']>;

function valueOf(from: ValueFrom, { container, objects, fields, readFile }: EnvInput): string | undefined {
  if (from.fileKeyRef !== undefined) return readFile && fileValue(from.fileKeyRef, readFile);
  if (from.fieldRef !== undefined) return fieldValue(from.fieldRef.fieldPath, fields);
  if (from.resourceFieldRef !== undefined) {
    const { containerName } = from.resourceFieldRef;
    const named = containerNamed(fields.pod, containerName);
    return resourceFieldValue(from.resourceFieldRef, named ?? container, fields);
  }
  const ref = from.configMapKeyRef ?? from.secretKeyRef;
  if (ref?.name === undefined) return undefined;
  const kind = from.configMapKeyRef === undefined ? 'Secret' : 'ConfigMap';
  const data = objects(kind, ref.name);
  const value = data !== undefined && Object.hasOwn(data, ref.key) ? data[ref.key] : undefined;
  if (value !== undefined || ref.optional === true) return value;
  if (data === undefined) throw missing(kind, ref.name);
  throw new ConfigError(
    `couldn't find key ${ref.key} in ${kind} ${fields.pod.metadata.namespace}/${ref.name}`,
  );
}

/** As upstream, an empty value counts as missing, and `optional` applies to the key but not to the file. */
function fileValue(
  { volumeName, path, key, optional }: NonNullable<ValueFrom['fileKeyRef']>,
  readFile: NonNullable<EnvInput['readFile']>,
): string | undefined {
  const file = `"${path}" of volume "${volumeName}"`;
  let value: string | undefined;
  try {
    value = envFileValue(readFile(volumeName, path), key);
  } catch (error) {
    if (optional === true && hasCode(error, 'ENOENT')) return undefined;
    throw new ConfigError(`couldn't parse env file ${file}: ${errorMessage(error)}`);
  }
  if (value !== undefined || optional === true) return value;
  throw new ConfigError(`environment variable key "${key}" not found in file ${file}`);
}

function missing(kind: string, name: string): ConfigError {
  return new ConfigError(`${kind.toLowerCase()} "${name}" not found`);
}

/**
 * Expands a `subPathExpr`. Throws if a variable is missing or empty, because the result would be a different
 * path.
 */
export function expandPath(text: string, env: ReadonlyMap<string, string>): string {
  const missing = new Set<string>();
  const path = expand(text, (name) => {
    const value = env.get(name);
    if (value === undefined || value === '') missing.add(name);
    return value;
  });
  if (missing.size > 0) throw new ConfigError(`missing value for ${[...missing].toSorted().join(', ')}`);
  return path;
}

/** Returns the ConfigMaps and Secrets that a container's environment references. */
export function envReferences(container: ContainerSpec): { kind: 'ConfigMap' | 'Secret'; name: string }[] {
  const refs: { kind: 'ConfigMap' | 'Secret'; name: string }[] = [];
  const add = (kind: 'ConfigMap' | 'Secret', name: string | undefined) => {
    if (name !== undefined) refs.push({ kind, name });
  };
  for (const { configMapRef, secretRef } of container.envFrom ?? []) {
    add('ConfigMap', configMapRef?.name);
    add('Secret', secretRef?.name);
  }
  for (const { valueFrom } of container.env ?? []) {
    add('ConfigMap', valueFrom?.configMapKeyRef?.name);
    add('Secret', valueFrom?.secretKeyRef?.name);
  }
  return refs;
}

/** Decodes a Secret's values to text, because runtimes pass the environment on as JSON. */
export function secretTexts(data: Readonly<Record<string, string>> | undefined): Record<string, string> {
  return Object.fromEntries(
    Object.entries(data ?? {}).map(([key, value]) => [key, Buffer.from(value, 'base64').toString('utf8')]),
  );
}
