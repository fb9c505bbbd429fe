/**
 * Validates the legacy annotations that hold a list as JSON, such as a pod's tolerations. They have no
 * effect.
 */
import { attempt } from '@kubelab/component-base';
import { invalid, ratcheted } from '../../field-errors.ts';
import type { Taint, Toleration } from '../../generated/types.ts';
import { conform } from '../../schema/index.ts';
import { type Errors, NONE } from './checks.ts';

interface Items {
  Taint: Taint;
  Toleration: Toleration;
}

/** Decodes the annotation `key` as a list of the API type `definition`, and validates that list. */
export function validateListAnnotation<Name extends keyof Items>(
  annotations: Readonly<Record<string, string>> | undefined,
  key: string,
  definition: Name,
  validate: (list: readonly Items[Name][], path: string) => Errors,
  path: string,
): Errors {
  const text = annotations?.[key];
  if (!text) return NONE;
  const list = attempt(() =>
    ((JSON.parse(text) ?? []) as unknown[]).map(
      (item) => conform(definition, item).object as unknown as Items[Name],
    ),
  );
  if (list === undefined)
    return ratcheted([invalid(path, key, `must be a JSON list of ${definition} objects`)]);
  return ratcheted(validate(list, `${path}.${key}`));
}
