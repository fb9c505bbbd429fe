import { type FieldError, invalid } from '@kubelab/api';
import { type CelType, CompileError, type Environment, type Program } from '@kubelab/cel';

/**
 * Yields the errors of a CEL expression. If `kinds` is not empty, the expression's result type must be one of
 * them.
 */
export function* expressionProblems(
  source: string,
  at: string,
  environment: Environment,
  ...kinds: readonly CelType['kind'][]
): Iterable<FieldError> {
  let program: Program;
  try {
    program = environment.compile(source);
  } catch (error) {
    if (!(error instanceof CompileError)) throw error;
    yield invalid(at, source, `compilation failed: ${error.message}`);
    return;
  }
  if (kinds.length === 0 || program.type.kind === 'dyn' || kinds.includes(program.type.kind)) return;
  const wanted = kinds.length === 1 ? kinds[0] : `one of [${kinds.join(' ')}]`;
  yield invalid(at, source, `must evaluate to ${wanted}`);
}
