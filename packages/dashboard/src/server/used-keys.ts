import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { Clock, Logger } from '@kubelab/component-base';
import { readJsonFile, replaceFileSync } from '@kubelab/component-base/durable-files';
import { expiryOf, idOfKey, KEY_VALID_MS } from '@kubelab/ui-common/access-key';

/** How much earlier than the dashboard a key may have been issued, because the two start at the same time. */
const HEAD_START_MS = 120_000;

interface Usage {
  /** Keys that were issued before this time count as used, because nothing is known about them. */
  readonly sinceMs: number;
  ids: string[];
}

/**
 * Lets each access key work only once. Other users can see a URL in the arguments of the browser that opened
 * it, and browsers and terminals keep it in their history.
 */
export class UsedKeys {
  readonly #usage: Usage;
  readonly #clock: Clock;
  readonly #save: (usage: Usage) => void;

  /** Without a folder, the used keys are only kept in memory. */
  static async open(folder: string | undefined, clock: Clock, log: Logger): Promise<UsedKeys> {
    const fresh = { sinceMs: clock.now() - HEAD_START_MS, ids: [] };
    if (folder === undefined) return new UsedKeys(fresh, clock, () => undefined);

    // The dashboard has to work on a full disk too, because that is when users need it.
    const warn = (err: unknown) => void log.warn('cannot keep the list of used access keys', { err });
    const file = join(folder, 'used-keys.json');
    const save = (usage: Usage) => {
      try {
        replaceFileSync(file, JSON.stringify(usage), { mode: 0o600 });
      } catch (error) {
        warn(error);
      }
    };

    await mkdir(folder, { recursive: true }).catch(warn);
    const stored = await readJsonFile<Usage>(file).catch(warn);
    if (stored === undefined) save(fresh);
    return new UsedKeys(stored ?? fresh, clock, save);
  }

  private constructor(usage: Usage, clock: Clock, save: (usage: Usage) => void) {
    this.#usage = usage;
    this.#clock = clock;
    this.#save = save;
  }

  /** Marks a valid key as used. Returns false if it has been used before. */
  use(key: string): boolean {
    const usage = this.#usage;
    const id = idOfKey(key);
    if (usage.ids.includes(id) || expiryOf(id) - KEY_VALID_MS < usage.sinceMs) return false;

    usage.ids = [...usage.ids.filter((each) => expiryOf(each) > this.#clock.now()), id];
    this.#save(usage);
    return true;
  }
}
