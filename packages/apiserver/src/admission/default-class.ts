import type { Lookup } from '../objects/lookup.ts';

export interface DefaultClassDeps {
  readonly lookup: Lookup;
  /**
   * Waits for the cache to catch up with etcd, because the class may have just been created through another
   * API server.
   */
  readonly upToDate: () => Promise<void>;
}
