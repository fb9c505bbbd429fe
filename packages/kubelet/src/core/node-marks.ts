/**
 * Validates the taints and labels of a node as the API server does, so that a mistake is reported before the
 * node tries to register.
 */
import { labelKeyErrors, labelValueErrors } from '@kubelab/api';

/** Returns what is wrong with a list of `key=value:effect`. */
export function taintsProblem(texts: readonly string[]): string | undefined {
  const seen = new Set<string>();
  for (const text of texts) {
    const [, key, value = '', effect] =
      /^([^=:]+)(?:=([^:]*))?:(NoSchedule|PreferNoSchedule|NoExecute)$/.exec(text) ?? [];
    if (key === undefined) return `invalid taint "${text}": expected key=value:effect`;
    const why = seen.has(`${key}:${effect}`)
      ? 'taints must be unique by key and effect'
      : pairProblem(key, value);
    if (why !== undefined) return `invalid taint "${text}": ${why}`;
    seen.add(`${key}:${effect}`);
  }
  return undefined;
}

/** Returns what is wrong with a list of `key=value`. */
export function labelsProblem(texts: readonly string[]): string | undefined {
  for (const text of texts) {
    const [key = '', value = ''] = text.split(/=(.*)/s);
    const why = pairProblem(key, value);
    if (why !== undefined) return `invalid label "${text}": ${why}`;
  }
  return undefined;
}

function pairProblem(key: string, value: string): string | undefined {
  return [...labelKeyErrors(key), ...labelValueErrors(value)][0];
}
