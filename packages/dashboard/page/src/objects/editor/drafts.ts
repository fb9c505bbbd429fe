/**
 * Keeps unsaved text while the user looks at other views, and across a reload unless it contains a Secret.
 */
import { attempt } from '@kubelab/component-base/errors';
import { session } from '../../api/session.ts';
import { Store, useStore } from '../../api/store.ts';

export interface Draft {
  /** The text that the user started from. */
  readonly base: string;
  readonly text: string;
}

const SECRET = /\bkind["']?\s*:\s*["']?Secret\b|\bstringData["']?\s*:/;

const drafts = new Store<ReadonlyMap<string, Draft | undefined>>(new Map());
/** The keys of the drafts that a reload would lose. */
const unstored = new Set<string>();

addEventListener('beforeunload', (event) => unstored.size > 0 && event.preventDefault());

const storageKey = (key: string) => `kubelab-draft ${session.value.lab} ${key}`;

export function draftOf(key: string): Draft | undefined {
  if (drafts.value.has(key)) return drafts.value.get(key);
  const stored = attempt(() => JSON.parse(localStorage.getItem(storageKey(key)) ?? '') as Partial<Draft>);
  const { base, text } = stored ?? {};
  return typeof base === 'string' && typeof text === 'string' ? { base, text } : undefined;
}

export function useDraft(key: string): Draft | undefined {
  useStore(drafts);
  // Another tab may store its own draft later, which must not replace what this one shows.
  if (!drafts.value.has(key)) drafts.set(new Map(drafts.value).set(key, draftOf(key)));
  return draftOf(key);
}

/** A text that equals its base is no draft. */
export function keepDraft(key: string, given: Draft | undefined): void {
  const draft = given?.text === given?.base ? undefined : given;
  drafts.set(new Map(drafts.value).set(key, draft));
  localStorage.removeItem(storageKey(key));
  unstored.delete(key);
  if (draft === undefined) return;

  const store = () => {
    localStorage.setItem(storageKey(key), JSON.stringify(draft));
    return true;
  };
  // The storage may be full. The browser then asks before it leaves the page, as it does for a Secret.
  if (SECRET.test(draft.base) || SECRET.test(draft.text) || !attempt(store)) unstored.add(key);
}
