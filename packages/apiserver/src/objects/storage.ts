import type { Store } from '../store/store.ts';
import type { GatedRules } from '../versions/gated-rules.ts';
import type { Lookup } from './lookup.ts';
import type { Objects } from './objects.ts';
import type { Served } from './served.ts';

export interface Storage {
  readonly store: Store;
  /** Reads objects from the cache, and writes them to the store. */
  readonly objects: Objects;
  /** Typed reads from the same cache. */
  readonly lookup: Lookup;
  /** The resources that are currently served, both built-in and custom. */
  readonly served: Served;
  readonly gated: GatedRules;
}
