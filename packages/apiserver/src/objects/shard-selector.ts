/**
 * Parses `shardSelector`, with which each replica of a controller lists and watches only its own share of the
 * objects. An object belongs to a shard if the hash of its UID or namespace is in one of the shard's ranges:
 * `shardRange(object.metadata.uid, '0x0000000000000000', '0x8000000000000000') || shardRange(...)`.
 *
 * In Kubernetes: staging/src/k8s.io/apimachinery/pkg/sharding.
 */
import { errors } from '@kubelab/api';
import { type Expression, parse, SyntaxIssue } from '@kubelab/cel';
import type { CacheEntry } from '../cache/entry.ts';

const UID = 'object.metadata.uid';
const FIELDS = [UID, 'object.metadata.namespace'];

export interface Shard {
  /** The selector in its canonical form, which a list repeats in `metadata.shardInfo`. */
  readonly selector: string;
  matches(entry: CacheEntry): boolean;
}

/** `start` is inclusive and `end` is exclusive. */
interface Range {
  readonly field: string;
  readonly start: bigint;
  readonly end: bigint;
}

/** Throws ApiError 400 if the selector is invalid. */
export function parseShardSelector(text: string): Shard {
  const ranges = rangesOf(parsed(text));
  const [field, other] = new Set(ranges.map((range) => range.field));
  if (other !== undefined)
    throw invalid(`all shard ranges must use the same field, got "${field}" and "${other}"`);

  return {
    selector: ranges
      .map(({ start, end }) => `shardRange(${field}, '${hex(start)}', '${hex(end)}')`)
      .join(' || '),
    matches(entry) {
      const hash = fnv1a(field === UID ? entry.uid : entry.namespace);
      return ranges.some(({ start, end }) => start <= hash && hash < end);
    },
  };
}

function parsed(text: string): Expression {
  try {
    return parse(text);
  } catch (error) {
    throw error instanceof SyntaxIssue ? invalid(`CEL parse error: ${error.message}`) : error;
  }
}

function rangesOf(node: Expression): Range[] {
  if (node.kind !== 'call') throw invalid('expected shardRange() call or || operator');
  if (node.name === '_||_') return node.args.flatMap(rangesOf);
  if (node.name !== 'shardRange')
    throw invalid(`unsupported function "${node.name}"; only shardRange() and || are allowed`);
  if (node.args.length !== 3)
    throw invalid(`shardRange() requires exactly 3 arguments, got ${node.args.length}`);

  const field = pathOf(node.args[0]);
  if (!FIELDS.includes(field))
    throw invalid(`unsupported field path "${field}"; supported: ${FIELDS.join(', ')}`);
  const [start, end] = [boundOf(node.args[1], 'hexStart'), boundOf(node.args[2], 'hexEnd')];
  if (start >= end) throw invalid(`shard range start ${hex(start)} must be less than end ${hex(end)}`);
  return [{ field, start, end }];
}

function pathOf(node: Expression | undefined): string {
  if (node?.kind === 'identifier') return node.name;
  if (node?.kind === 'select' && !node.isTest) return `${pathOf(node.operand)}.${node.field}`;
  throw invalid(`shardRange() first argument: expected field path (e.g. ${UID})`);
}

/** A bound has 16 digits, except for 2^64, which ends the last shard. */
function boundOf(node: Expression | undefined, name: string): bigint {
  if (node?.kind !== 'literal' || typeof node.value !== 'string')
    throw invalid(`${name} must be a string literal`);
  if (/^0x([0-9a-f]{16}|10{16})$/.test(node.value)) return BigInt(node.value);
  throw invalid(`${name} must be a 0x-prefixed 16-digit hex value, got ${JSON.stringify(node.value)}`);
}

const hex = (bound: bigint): string => `0x${bound.toString(16).padStart(16, '0')}`;
const invalid = (why: string): Error => errors.badRequest(`invalid shard selector: ${why}`);

/** The 64-bit FNV-1a hash, which clients compute too. */
function fnv1a(text: string): bigint {
  let hash = 0xcbf29ce484222325n;
  for (const byte of Buffer.from(text)) hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n);
  return hash;
}
