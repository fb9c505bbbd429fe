import { createRequire } from 'node:module';
import { errorMessage } from '@kubelab/component-base/errors';
import type { RE2JS } from 're2js';
import { EvaluationError } from '../errors.ts';
import { declareMember, type Overload } from './declare.ts';

/** Number of compiled patterns that are cached; the oldest is dropped first. */
const PATTERNS_MAX = 1000;
const patterns = new Map<string, RE2JS>();

/**
 * Compiles a pattern with RE2, as Go does, so matching takes time linear in the length of the text. Throws
 * for an invalid pattern.
 */
export function compilePattern(pattern: string): RE2JS {
  const known = patterns.get(pattern);
  if (known !== undefined) return known;
  // Load re2js on first use, because it is large and many servers never compile a pattern.
  const library = createRequire(import.meta.url)('re2js') as { readonly RE2JS: typeof RE2JS };
  const compiled = library.RE2JS.compile(pattern);
  const oldest = patterns.keys().next().value;
  if (patterns.size >= PATTERNS_MAX && oldest !== undefined) patterns.delete(oldest);
  patterns.set(pattern, compiled);
  return compiled;
}

function compile(pattern: string): RE2JS {
  try {
    return compilePattern(pattern);
  } catch (err) {
    throw new EvaluationError(errorMessage(err));
  }
}

/** Reports whether the pattern matches anywhere in the text. */
export function matches(text: string, pattern: string): boolean {
  return compile(pattern).matcher(text).find();
}

function findAll(text: string, pattern: string, limit = -1n): string[] {
  const matcher = compile(pattern).matcher(text);
  const found: string[] = [];
  const most = limit < 0n ? Infinity : Number(limit);
  while (found.length < most && matcher.find()) found.push(matcher.group() ?? '');
  return found;
}

export const REGEX: readonly Overload[] = [
  declareMember(
    'find(string, string) string',
    (text: string, pattern: string) => findAll(text, pattern, 1n)[0] ?? '',
  ),
  declareMember('findAll(string, string) list(string)', findAll),
  declareMember('findAll(string, string, int) list(string)', findAll),
];
