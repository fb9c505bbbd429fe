import { type Init, RpcError, StatusCode } from '@kubelab/rpc';
import type { RangeRequest, RangeResponse } from '@kubelab/rpc/etcd';
import { keyRange } from './keys.ts';
import type { MvccStore } from './mvcc-store.ts';
import { hasFilters, hasKeyOrder, withoutValue } from './range.ts';

/**
 * The size limits for one part of a streamed Range response. They are small, so that encoding a part does not
 * delay other requests.
 */
const PART = { keysMax: 1000, bytesMax: 128 * 1024 } as const;

/**
 * Rejects custom sort orders and revision filters, which need all keys at once. Uses etcd's error messages.
 */
export function checkRangeStream(request: RangeRequest): void {
  if (!hasKeyOrder(request))
    throw new RpcError(StatusCode.UNIMPLEMENTED, 'RangeStream does not support custom sort orders');
  if (hasFilters(request))
    throw new RpcError(StatusCode.UNIMPLEMENTED, 'RangeStream does not support revision filters');
}

/**
 * Yields a Range response in parts. All parts are read at the same revision, even if the store changes in
 * between. If the request gives no revision, the one that is current when the stream starts is used.
 *
 * As in etcd, the last part carries the header, `more` and `count`. If the revision is compacted in the
 * meantime, the stream ends with the `compacted` error.
 */
export function* rangeParts(store: MvccStore, request: RangeRequest): Generator<Init<RangeResponse>> {
  const { keysOnly, countOnly } = request;
  const limit = Number(request.limit);
  const header = { revision: store.revision };
  const revision = request.revision <= 0 ? store.revision : request.revision;
  const { start: first, end = `${first}\0` } = keyRange(request.key, request.rangeEnd);
  const left = (): number => (limit > 0 ? limit - taken : Number.POSITIVE_INFINITY);
  let taken = 0;
  let count = 0;
  for (let start = first; ;) {
    const { kvs: found, next } = store.page({ start, end }, revision, PART);
    const kvs = countOnly ? [] : found.slice(0, left());
    taken += kvs.length;
    count += found.length;
    const part = { kvs: keysOnly ? kvs.map(withoutValue) : kvs };
    if (next === undefined) {
      yield { ...part, header, more: !countOnly && taken < count, count };
      return;
    }
    // Keys beyond the limit are counted, but not returned.
    yield part;
    start = next;
  }
}
