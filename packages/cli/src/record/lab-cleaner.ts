/** Gives other files that users share, such as exported logs, the redaction of recordings. */
import { harmless } from '@kubelab/component-base';
import type { Cleaner } from '@kubelab/inspect/recording';
import type { OpenLab } from '@kubelab/lab';
import { readApiText } from '@kubelab/lab/api';
import { cleanerOf, UNREAD_SECRETS } from './clean-recording.ts';
import { NO_HISTORY, presentSecrets } from './gather.ts';
import { readHistory } from './read-history.ts';
import { openStore } from './store-source.ts';

/** Returns a cleaner that knows the lab's present and past Secrets. Call it after reading the text to clean. */
export async function labCleaner(lab: OpenLab, warn: (line: string) => void): Promise<Cleaner> {
  const secrets: (object | undefined)[] = [];
  const read = async () => {
    using store = await openStore(lab, () => true);
    return await readHistory(store, {
      read: (path) => readApiText(lab, path),
      tell: () => undefined,
      onSecret: (secret) => secrets.push(secret),
    });
  };

  const history = await read().catch(harmless('the user is warned below'));
  const present = await presentSecrets(lab).catch(harmless('the history has the same Secrets'));
  if (history === undefined || secrets.includes(undefined)) warn(UNREAD_SECRETS);

  return cleanerOf(history ?? NO_HISTORY, [...secrets, ...(present ?? [])], lab.plan.members);
}
