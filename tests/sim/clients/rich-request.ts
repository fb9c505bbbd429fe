/** A complex request. These cover every form of etcd transaction and range request. */
export type RichRequest =
  | { readonly type: 'txn'; readonly txn: TxnSpec }
  | { readonly type: 'range'; readonly range: RangeSpec }
  | { readonly type: 'time-to-live'; readonly lease: number }
  | { readonly type: 'leases' }
  /** Requests the hash of a member's data up to a revision. Revision 0 means the latest. */
  | { readonly type: 'hash-kv'; readonly revision: number }
  /** Disarms the NOSPACE alarm of a full store. */
  | { readonly type: 'disarm' }
  | { readonly type: 'role'; readonly name: string; readonly isAdded: boolean };

const RICH: ReadonlySet<string> = new Set([
  'txn',
  'range',
  'time-to-live',
  'leases',
  'hash-kv',
  'disarm',
  'role',
] satisfies RichRequest['type'][]);

export function isRich(request: { readonly type: string }): request is RichRequest {
  return RICH.has(request.type);
}

export type OpSpec = PutSpec | DeleteSpec | RangeSpec | TxnSpec;

export interface PutSpec {
  readonly op: 'put';
  readonly key: string;
  /** Empty if the put keeps the old value. */
  readonly value: string;
  readonly lease: number;
  readonly keepsValue: boolean;
  readonly keepsLease: boolean;
}

export interface DeleteSpec extends Keys {
  readonly op: 'delete';
}

export interface RangeSpec extends Keys {
  readonly op: 'range';
  /** The revision to read, or 0 for the latest. */
  readonly revision: number;
  readonly limit: number;
  readonly order: 'none' | 'ascend' | 'descend';
  readonly target: 'key' | 'version' | 'create' | 'mod' | 'value';
  readonly isSerializable: boolean;
  readonly isKeysOnly: boolean;
  readonly isCountOnly: boolean;
  /** This field and the next three filter keys by revision. 0 means no bound. */
  readonly minMod: number;
  readonly maxMod: number;
  readonly minCreate: number;
  readonly maxCreate: number;
}

export interface CompareSpec extends Keys {
  readonly target: 'version' | 'create' | 'mod' | 'value' | 'lease';
  readonly result: '=' | '!=' | '>' | '<';
  readonly operand: number | string;
}

export interface TxnSpec {
  readonly op: 'txn';
  readonly compare: readonly CompareSpec[];
  readonly success: readonly OpSpec[];
  readonly failure: readonly OpSpec[];
}

/** Returns all puts and deletions that a transaction may perform, in either branch and at any depth. */
export function writesOf({ success, failure }: TxnSpec): (PutSpec | DeleteSpec)[] {
  return [...success, ...failure].flatMap((spec) =>
    spec.op === 'txn' ? writesOf(spec) : spec.op === 'range' ? [] : [spec],
  );
}

export function describeRich(request: RichRequest): string {
  switch (request.type) {
    case 'txn':
      return describeOp(request.txn);
    case 'range':
      return describeOp(request.range);
    case 'time-to-live':
      return `time-to-live ${request.lease}`;
    case 'hash-kv':
      return `hash-kv ${request.revision}`;
    case 'role':
      return `role ${request.isAdded ? 'add' : 'delete'} ${request.name}`;
    default:
      return request.type;
  }
}

function describeOp(spec: OpSpec): string {
  switch (spec.op) {
    case 'put': {
      const value = spec.keepsValue ? '(same value)' : spec.value;
      const lease = spec.keepsLease ? ' same lease' : spec.lease === 0 ? '' : ` lease ${spec.lease}`;
      return `put ${spec.key} ${value}${lease}`;
    }
    case 'delete':
      return `delete ${describeKeys(spec)}`;
    case 'range':
      return `range ${describeKeys(spec)}${spec.revision === 0 ? '' : ` at ${spec.revision}`}`;
    default: {
      const compare = spec.compare.map(
        (each) => `${each.target} ${describeKeys(each)} ${each.result} ${each.operand}`,
      );
      const [then, otherwise] = [spec.success, spec.failure].map((ops) => ops.map(describeOp).join('; '));
      return `if ${compare.join(', ')} { ${then} } else { ${otherwise} }`;
    }
  }
}

/** A single key or, if `end` is set, the range from `key` up to `end`. */
export interface Keys {
  readonly key: string;
  readonly end: string | undefined;
}

export function covers({ key, end }: Keys, other: string): boolean {
  return end === undefined ? other === key : other >= key && other < end;
}

export function describeKeys({ key, end }: Keys): string {
  return end === undefined ? key : `${key}..${end}`;
}
