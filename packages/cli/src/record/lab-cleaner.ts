/** Gives other files that users share, such as exported logs, the redaction of recordings. */
import { harmless } from '@kubelab/component-base';
import type { OpenLab } from '@kubelab/lab';
import { readApiText } from '@kubelab/lab/api';
import { cleanerOf } from './clean-recording.ts';
import { NO_HISTORY, presentSecrets } from './gather.ts';
import { readHistory } from './read-history.ts';
import { openStore } from './store-source.ts';

/**
 * Returns a cleaner for the lab's present and past Secrets, and whether it knows all of them. Call it after
 * reading the text to clean.
 */
export async function labCleaner(lab: OpenLab) {
  const secrets: (object | undefined)[] = [];
  let isWhole = false;
  const read = async () => {
    using store = await openStore(lab, () => true);
    const history = await readHistory(store, {
      read: (path) => readApiText(lab, path),
      tell: () => undefined,
      onSecret: (secret) => secrets.push(secret),
    });
    isWhole = history.last === store.last;
    return history;
  };

  const history = await read().catch(harmless('the caller is told'));
  const present = await presentSecrets(lab).catch(harmless('the history has the same Secrets'));
  return {
    cleaner: cleanerOf(history ?? NO_HISTORY, [...secrets, ...(present ?? [])], lab.plan.members),
    knowsSecrets: isWhole && !secrets.includes(undefined),
  };
}
