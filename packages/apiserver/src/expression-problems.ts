import { type FieldError, invalid } from '@kubelab/api';
import { CompileError, type Environment, type Program } from '@kubelab/cel';

/** Yields the errors of a CEL expression in a configuration file. */
export function* expressionProblems(
  source: string,
  at: string,
  environment: Environment,
  wanted?: 'bool',
): Iterable<FieldError> {
  let program: Program;
  try {
    program = environment.compile(source);
  } catch (error) {
    if (!(error instanceof CompileError)) throw error;
    yield invalid(at, source, `compilation failed: ${error.message}`);
    return;
  }
  if (wanted !== undefined && program.type.kind !== wanted && program.type.kind !== 'dyn')
    yield invalid(at, source, `must evaluate to ${wanted}`);
}
