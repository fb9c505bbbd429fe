/**
 * The calls that a value of type `T` accepts: as a function, as a constructor, and of its methods and those of its
 * result. A newer value can be assigned to this type if it accepts all of them.
 *
 * Assigning it to `T` itself would not do, because TypeScript lets methods and constructors narrow their
 * parameters. It would also reject a result that can have a new value, which breaks no call.
 */
export type Calls<T> = T extends new (
  ...args: infer Args
) => infer Instance
  ? (new (...args: Args) => Methods<Instance>) & Methods<T>
  : T extends (...args: infer Args) => infer Result
    ? (...args: Args) => Result extends Promise<infer Value> ? Promise<Methods<Value>> : Methods<Result>
    : Methods<T>;

/** Ignores collections, whose methods are not ours. */
type Methods<T> = [T] extends [Iterable<unknown> | AsyncIterable<unknown>]
  ? unknown
  : [T] extends [object]
    ? { [Key in keyof T as unknown extends Method<T[Key]> ? never : Key]: Method<T[Key]> }
    : unknown;

/**
 * Is `unknown` if `T` is `any` or not a function. The compiler infers `unknown[]` for a read-only rest parameter,
 * which is therefore not checked.
 */
type Method<T> = unknown extends T
  ? unknown
  : T extends (...args: infer Args) => unknown
    ? (...args: unknown[] extends Args ? never : Args) => unknown
    : unknown;
