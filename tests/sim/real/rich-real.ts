import type { EtcdClient } from '@kubelab/rpc/client';
import { textOf } from '@kubelab/rpc/etcd';
import type { Answer, Operation } from '../clients/operation.ts';
import { hasWritten, rangeOf, textOfRange, textOfTxn, txnOf } from '../clients/rich-call.ts';
import type { OpSpec, RichRequest } from '../clients/rich-request.ts';

/**
 * The complex requests that an ordinary client can make. Administrative requests and requests that need
 * authentication are excluded.
 */
export type RichAsked = Extract<RichRequest, { type: 'txn' | 'range' | 'time-to-live' | 'leases' }>;

export function isRichAsked(request: Operation['request']): request is RichAsked {
  return ASKED.has(request.type);
}

const ASKED: ReadonlySet<string> = new Set<RichAsked['type']>(['txn', 'range', 'time-to-live', 'leases']);

/** Sends a request to a real member. */
export async function callRich(
  client: EtcdClient,
  request: RichAsked,
  options: { readonly timeoutMs: number },
): Promise<Answer> {
  switch (request.type) {
    case 'txn': {
      const response = await client.txn(txnOf(request.txn), options);
      const { revision } = response.header;
      return { revision, text: textOfTxn(response), hasWritten: hasWritten(response) };
    }
    case 'range': {
      const response = await client.range(rangeOf(request.range), options);
      return { revision: response.header.revision, text: textOfRange(response) };
    }
    case 'time-to-live': {
      const { header, TTL, keys } = await client.leaseTimeToLive({ ID: request.lease, keys: true }, options);
      return { revision: header.revision, ttlSeconds: Number(TTL), keys: keys.map(textOf) };
    }
    case 'leases': {
      const { header, leases } = await client.leaseLeases(options);
      return { revision: header.revision, leases: leases.map(({ ID }) => Number(ID)) };
    }
  }
}

/**
 * Whether the request reads at a revision older than `revision`. The observed history does not cover those
 * older revisions.
 */
export function readsBefore(request: RichAsked, revision: number): boolean {
  const reads = (op: OpSpec): boolean => {
    if (op.op === 'range') return op.revision > 0 && op.revision < revision;
    return op.op === 'txn' && [...op.success, ...op.failure].some(reads);
  };
  return request.type === 'range' ? reads(request.range) : request.type === 'txn' && reads(request.txn);
}
