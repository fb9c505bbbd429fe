import { notSupported, required } from '../../field-errors.ts';
import type { Binding } from '../../generated/types.ts';
import type { Errors } from '../shared/checks.ts';

/** Validates the body of a POST to `pods/{name}/binding`. */
export function* validateBinding(binding: Binding): Errors {
  const { kind, name } = binding.target ?? {};
  if (kind && kind !== 'Node') yield notSupported('target.kind', kind, ['Node', '<empty>']);
  if (!name) yield required('target.name');
}
