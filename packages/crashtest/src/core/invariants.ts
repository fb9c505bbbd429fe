/** The CEL expressions of `--invariant`, which must hold after every change. */
import type { KubeObject } from '@kubelab/api';
import {
  BOOL,
  DYN,
  Environment,
  fromJson,
  isDynamic,
  listOf,
  mapOf,
  type Program,
  STRING,
} from '@kubelab/cel';
import { errorMessage } from '@kubelab/component-base';
import { Names, type Naming } from './names.ts';
import { type Run, revisionOf } from './run.ts';
import type { Symptom } from './symptom.ts';
import { changeText } from './words.ts';

/** Compiles an `--invariant` CEL expression. Throws a descriptive error if the expression is invalid. */
export function compileInvariant(source: string): Program {
  const variables = { objects: mapOf(STRING, listOf(DYN)), object: DYN, oldObject: DYN };
  const program = new Environment({ variables }).compile(source);
  if (program.type.kind !== BOOL.kind && !isDynamic(program.type))
    throw new Error('it must evaluate to a bool');
  return program;
}

/**
 * Reports the first change that violates each invariant. Changes are replayed in revision order, because
 * watches of different kinds deliver events in any order. Replaying in arrival order would produce states
 * that never existed.
 */
export function violations(sources: readonly string[], run: Run, naming: Naming): Symptom[] {
  const pending = new Set(sources.map(compileInvariant));
  const names = new Names(naming);
  const objects: Record<string, KubeObject[]> = {};
  for (const kind of run.kinds.values()) objects[kind] = [];
  for (const object of run.initial) (objects[object.kind ?? ''] ??= []).push(object);
  const symptoms: Symptom[] = [];
  for (const change of run.changes.toSorted((a, b) => revisionOf(a.object) - revisionOf(b.object))) {
    if (pending.size === 0) break;
    const { kind = '', metadata } = change.object;
    const object = change.type === 'DELETED' ? undefined : change.object;
    const others = (objects[kind] ?? []).filter((other) => other.metadata.uid !== metadata.uid);
    objects[kind] = object === undefined ? others : [...others, object];
    const variables = {
      objects: fromJson(objects),
      object: fromJson(object),
      oldObject: fromJson(change.before),
    };
    const moment = names.momentOf(change);
    for (const program of pending) {
      const problem = problemOf(() => program.evaluate(variables).value);
      if (problem === undefined) continue;
      pending.delete(program);
      const message = `The invariant "${program.source.replace(/\s+/g, ' ')}" ${problem} after ${changeText(moment)}.`;
      symptoms.push({ type: 'invariant', field: program.source, message });
    }
  }
  return symptoms;
}

/**
 * Returns why an invariant is violated, or undefined if it holds. An evaluation error counts as a violation,
 * because the invariant has then not been shown to hold.
 */
function problemOf(evaluate: () => unknown): string | undefined {
  try {
    const value = evaluate();
    if (value === true) return undefined;
    return value === false ? 'was false' : 'was not a bool';
  } catch (error) {
    return `failed (${errorMessage(error)})`;
  }
}
