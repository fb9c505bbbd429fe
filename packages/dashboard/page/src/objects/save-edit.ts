import type { Conflict } from '../../../src/core/merge-edit.ts';
import { ApiError, askText } from '../api/http.ts';

export interface ObjectEdit {
  readonly path: string;
  /** The text as it was before editing. */
  readonly base: string;
  readonly text: string;
  /** True for a dry run: the server validates the text but stores nothing. */
  readonly isTrial: boolean;
}

/** An edit conflict. Contains the fields that both the user and another client have changed, and the object's current YAML. */
export interface Clash {
  readonly conflicts: readonly Conflict[];
  readonly theirs: string;
}

const YAML = 'application/yaml';
/**
 * The maximum number of save attempts. Saving an object that controllers update often can take several attempts, because the text has to be
 * merged again after each conflict.
 */
const TRIES_MAX = 8;

/** Fetches the object as YAML, without `managedFields`, which are long and not meant for editing. */
export async function readText(path: string): Promise<string> {
  const yaml = await askText(`/k8s${path}`, { accept: YAML });
  return yaml.replace(/^ {2}managedFields:\n(?: {2}- .*\n| {4,}.*\n)*/m, '');
}

/**
 * Saves the edited text, merged with any changes that others have made since it was read. Returns undefined on success, or the conflicting
 * fields if the merge fails.
 */
export async function saveEdit({ path, base, text, isTrial }: ObjectEdit): Promise<Clash | undefined> {
  const query = `fieldValidation=Strict${isTrial ? '&dryRun=All' : ''}`;
  let merged = text;
  for (let tries = 1; ; tries++) {
    try {
      await askText(`/k8s${path}?${query}`, { method: 'PUT', type: YAML, body: merged, accept: YAML });
      return undefined;
    } catch (error) {
      const isOutdated = error instanceof ApiError && error.status?.reason === 'Conflict';
      if (!isOutdated || tries === TRIES_MAX) throw error;
      const theirs = await readText(path);
      if (uidIn(theirs) !== uidIn(base))
        throw new Error(
          'The object was deleted and recreated while you were editing it. Copy your changes and open it again.',
          { cause: error },
        );
      const { mergeEdit } = await import('../../../src/core/merge-edit.ts');
      const found = mergeEdit({ base, mine: text, theirs });
      if (found === undefined) throw error;
      if (found.conflicts.length > 0) return { conflicts: found.conflicts, theirs };
      merged = found.text;
    }
  }
}

function uidIn(yaml: string): string | undefined {
  return /^ {2}uid: (\S+)$/m.exec(yaml)?.[1];
}
