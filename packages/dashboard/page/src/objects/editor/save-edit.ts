import { type FieldChange, fieldChanges } from '../../../../src/core/field-changes.ts';
import { problemsOf } from '../../../../src/core/line-of-field.ts';
import { type Conflict, mergeEdit } from '../../../../src/core/merge-edit.ts';
import { readDocuments, syntaxProblems, type TextProblem, toYaml } from '../../../../src/core/yaml-text.ts';
import { ApiError, asApiError, askText } from '../../api/http.ts';
import { kubeAt } from '../../api/moment.ts';
import type { Kind } from '../kinds.ts';
import type { Draft } from './drafts.ts';

export interface ObjectEdit extends Draft {
  readonly kind: Kind;
  readonly path: string;
  /** True for a dry run: the server validates the text but stores nothing. */
  readonly isTrial: boolean;
}

/** The fields that both the user and another client have changed. */
export interface Clash {
  readonly conflicts: readonly Conflict[];
  /** The object's current YAML. */
  readonly theirs: string;
  /** The merged text, with the conflicting fields of either side. */
  readonly merged: Readonly<Record<'mine' | 'theirs', string>>;
}

export type Outcome =
  | { readonly result: string; readonly changes: readonly FieldChange[] }
  | { readonly clash: Clash }
  | { readonly problems: readonly TextProblem[] };

export const YAML = 'application/yaml';
/** An object that controllers update often can take several attempts, each with a new merge. */
const TRIES_MAX = 8;

/** Fetches the object as YAML, without `managedFields`, which are long and not meant for editing. */
export async function readText(path: string): Promise<string> {
  return withoutManagers(await askText(`/k8s${path}`, { accept: YAML }));
}

/** Saves the edited text, merged with any changes that others have made since it was read. */
export async function saveEdit(edit: ObjectEdit): Promise<Outcome> {
  const problems = syntaxProblems(edit.text);
  if (problems.length > 0) return { problems };

  try {
    return await mergeAndPut({ ...edit, base: await originOf(edit) });
  } catch (error) {
    const { message, status } = asApiError(error);
    return { problems: problemsOf({ message, causes: status?.details?.causes }, edit.text) };
  }
}

async function mergeAndPut({ kind, path, base, text, isTrial }: ObjectEdit): Promise<Outcome> {
  const url = `/k8s${path}?fieldValidation=Strict${isTrial ? '&dryRun=All' : ''}`;
  const ownsStatus = !kind.subresources.includes('status');

  for (let tries = 1; ; tries++) {
    const theirs = await readText(path);
    if (metadataIn(theirs, 'uid') !== metadataIn(base, 'uid'))
      throw new Error(
        'The object was deleted and recreated while you were editing it. Copy your changes, and discard them to edit the new object.',
      );

    const merge = (prefer: 'mine' | 'theirs') => mergeEdit({ base, mine: text, theirs, prefer, ownsStatus });
    const mine = merge('mine');
    if (mine === undefined) throw new Error('The text must contain exactly one object.');
    if (mine.conflicts.length > 0) {
      const merged = { mine: mine.text, theirs: merge('theirs')?.text ?? text };
      return { clash: { conflicts: mine.conflicts, theirs, merged } };
    }

    try {
      const ask = { method: 'PUT', type: YAML, body: mine.text, accept: YAML };
      const result = withoutManagers(await askText(url, ask));
      return { result, changes: fieldChanges(valueOf(theirs), valueOf(result)) };
    } catch (error) {
      const isOutdated = error instanceof ApiError && error.status?.reason === 'Conflict';
      if (!isOutdated || tries === TRIES_MAX) throw error;
    }
  }
}

/**
 * Returns the version that the text was derived from. A pasted copy can be older than the text that it
 * replaced, and what others have changed since then is not the user's edit.
 */
async function originOf({ kind, path, base, text }: ObjectEdit): Promise<string> {
  const version = metadataIn(text, 'resourceVersion');
  const isOlderCopy =
    metadataIn(text, 'uid') === metadataIn(base, 'uid') &&
    Number(version) < Number(metadataIn(base, 'resourceVersion'));
  if (!isOlderCopy) return base;

  try {
    const origin = await kubeAt<object>(path, { revision: Number(version), timeMs: 0 });
    return toYaml({ ...origin, apiVersion: kind.apiVersion, kind: kind.kind });
  } catch (error) {
    // If that revision was compacted or may not be listed, the whole text counts as the user's choice.
    if (asApiError(error).isTemporary) throw error;
    return base;
  }
}

export function valueOf(yaml: string): unknown {
  return readDocuments(yaml)[0]?.toJS();
}

function metadataIn(yaml: string, field: 'uid' | 'resourceVersion'): unknown {
  return readDocuments(yaml)[0]?.getIn(['metadata', field]);
}

function withoutManagers(yaml: string): string {
  return yaml.replace(/^ {2}managedFields:\n(?: {2}- .*\n| {4,}.*\n)*/m, '');
}
