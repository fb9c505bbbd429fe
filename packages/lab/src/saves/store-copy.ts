import { REGISTRY, type Stored } from './core/objects.ts';
import { keyBytes, keyText, type Ranged, type StoreGateway } from './store-gateway.ts';

const VALUES_AT_ONCE = 100;
/**
 * The maximum total size of all values, after base64 encoding. It is half of V8's maximum string length,
 * because a save is read as one string.
 */
const VALUES_BYTES_MAX = 256 << 20;

/**
 * A local copy of the objects in etcd. Each refresh lists all keys, but fetches only the values that have
 * changed.
 */
export class StoreCopy {
  readonly objects = new Map<string, Stored>();
  /** etcd's revision at the last read. */
  revision = 0;
  readonly #store: Pick<StoreGateway, 'ask'>;
  readonly #needsValue: (key: string) => boolean;

  /** If `needsValue` returns false for a key, that key gets an empty value. */
  constructor(store: Pick<StoreGateway, 'ask'>, needsValue: (key: string) => boolean = () => true) {
    this.#store = store;
    this.#needsValue = needsValue;
  }

  /** Reads the keys below a prefix that ends with a slash, either now or at a past revision. */
  async read(prefix = REGISTRY, at: { readonly revision?: number; readonly serializable?: true } = {}) {
    const range = { key: keyBytes(prefix), range_end: keyBytes(`${prefix.slice(0, -1)}0`), keys_only: true };
    const { header, kvs = [] } = await this.#store.ask<Ranged>('kv/range', { ...range, ...at });
    this.revision = at.revision ?? Number(header.revision);
    const found = new Map(kvs.map((kv) => [keyText(kv.key), Number(kv.mod_revision)]));
    for (const key of this.objects.keys())
      if (key.startsWith(prefix) && !found.has(key)) this.objects.delete(key);
    const changed: string[] = [];
    for (const [key, revision] of found) {
      if (this.objects.get(key)?.revision === revision) continue;
      if (!this.#needsValue(key)) this.objects.set(key, { value: '', revision });
      else changed.push(key);
    }
    let bytes = 0;
    const read = changed.length === found.size ? valuesOfAdjacent : valuesOf;
    for await (const [key, stored] of read(this.#store, changed, { ...at, revision: this.revision })) {
      this.objects.set(key, stored);
      bytes += stored.value.length;
      if (bytes > VALUES_BYTES_MAX) throw new Error('the objects exceed the 192 MiB limit of a save');
    }
    return this.objects;
  }
}

/** Reads the values of the given keys, skipping keys that do not exist. */
export async function* valuesOf(
  store: Pick<StoreGateway, 'ask'>,
  keys: readonly string[],
  at: object = {},
): AsyncGenerator<[string, Stored]> {
  for (let from = 0; from < keys.length; from += VALUES_AT_ONCE) {
    const some = keys.slice(from, from + VALUES_AT_ONCE);
    const { responses } = await store.ask<{ responses: { response_range: Ranged }[] }>('kv/txn', {
      success: some.map((key) => ({ request_range: { key: keyBytes(key), ...at } })),
    });
    for (const { key, value = '', mod_revision } of responses.flatMap((one) => one.response_range.kvs ?? []))
      yield [keyText(key), { value, revision: Number(mod_revision) }];
  }
}

/**
 * Like `valuesOf`, for sorted keys that have no other keys between them. Reading them as ranges is much
 * cheaper.
 */
async function* valuesOfAdjacent(
  store: Pick<StoreGateway, 'ask'>,
  keys: readonly string[],
  at: object,
): AsyncGenerator<[string, Stored]> {
  for (let from = 0; from < keys.length; from += VALUES_AT_ONCE) {
    const some = keys.slice(from, from + VALUES_AT_ONCE);
    const range = { key: keyBytes(some[0] ?? ''), range_end: keyBytes(`${some.at(-1)}\0`) };
    const { kvs = [] } = await store.ask<Ranged>('kv/range', { ...range, ...at });
    for (const { key, value = '', mod_revision } of kvs)
      yield [keyText(key), { value, revision: Number(mod_revision) }];
  }
}
