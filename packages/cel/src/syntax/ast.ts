import type { Overload } from '../functions/declare.ts';
import type { CelType } from '../types.ts';
import type { Uint } from '../values.ts';

export type Literal = null | boolean | bigint | number | string | Uint8Array | Uint;

interface Node {
  /** Position in the source, for error messages. */
  readonly position: number;
  /** Set by the checker. */
  type?: CelType;
}

export interface LiteralNode extends Node {
  readonly kind: 'literal';
  readonly value: Literal;
}

export interface IdentifierNode extends Node {
  readonly kind: 'identifier';
  readonly name: string;
}

export interface SelectNode extends Node {
  readonly kind: 'select';
  readonly operand: Expression;
  readonly field: string;
  /** `has(operand.field)`. */
  readonly isTest: boolean;
  /**
   * Set by the checker if the whole dotted expression is the name of one variable or type, such as
   * `google.protobuf.Duration`.
   */
  qualifiedName?: string;
}

export interface CallNode extends Node {
  readonly kind: 'call';
  readonly target?: Expression;
  readonly args: readonly Expression[];
  /** For a function with a namespace (`sets.contains`), the checker stores the whole name here. */
  name: string;
  isNamespaced?: boolean;
  /** The overloads that match the argument types. The checker sets this field. */
  overloads?: readonly Overload[];
}

/** A value in a list, map or struct. */
export interface Item {
  readonly value: Expression;
  readonly isOptional: boolean;
}

export interface ListNode extends Node {
  readonly kind: 'list';
  readonly items: readonly Item[];
}

export interface MapNode extends Node {
  readonly kind: 'map';
  readonly entries: readonly (Item & { readonly key: Expression })[];
}

export interface StructNode extends Node {
  readonly kind: 'struct';
  readonly name: string;
  readonly fields: readonly (Item & { readonly position: number; readonly name: string })[];
}

/** A loop over a list or map. All macros that iterate are expanded to this node. */
export interface ComprehensionNode extends Node {
  readonly kind: 'comprehension';
  readonly range: Expression;
  /**
   * The loop variables. If there are two, they are the index and the item of a list, or the key and the value
   * of a map.
   */
  readonly variables: readonly string[];
  readonly accumulator: string;
  readonly start: Expression;
  readonly condition: Expression;
  readonly step: Expression;
  readonly result: Expression;
}

export type Expression =
  LiteralNode | IdentifierNode | SelectNode | CallNode | ListNode | MapNode | StructNode | ComprehensionNode;
