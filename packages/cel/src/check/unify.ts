import { type CelType, DYN, isDynamic, isSameType, param } from '../types.ts';

/** The known values of type parameters. */
export class Bindings {
  readonly #bound: Map<string, CelType>;
  static #fresh = 0;

  constructor(bound: ReadonlyMap<string, CelType> = new Map()) {
    this.#bound = new Map(bound);
  }

  copy(): Bindings {
    return new Bindings(this.#bound);
  }

  static newParameter(): CelType {
    Bindings.#fresh = (Bindings.#fresh + 1) % Number.MAX_SAFE_INTEGER;
    return param(`_var${Bindings.#fresh}`);
  }

  /**
   * Substitutes the bound type parameters in a type. Unbound ones are kept, or become `dyn` if `unknownIsDyn`
   * is set.
   */
  resolve(type: CelType, unknownIsDyn = false): CelType {
    if (type.kind === 'param') {
      const bound = this.#bound.get(type.name);
      if (bound !== undefined) return this.resolve(bound, unknownIsDyn);
      return unknownIsDyn ? DYN : type;
    }
    if (type.params.length === 0) return type;
    const params = type.params.map((inner) => this.resolve(inner, unknownIsDyn));
    return params.every((inner, i) => inner === type.params[i]) ? type : { ...type, params };
  }

  /**
   * Reports whether a value of type `a` can be used where `b` is expected. As a side effect, it binds type
   * parameters.
   */
  isAssignable(a: CelType, b: CelType): boolean {
    if (b.kind === 'param') {
      const fits = this.#bind(a, b);
      if (fits !== undefined) return fits;
    }
    if (a.kind === 'param') return this.#bind(b, a) ?? false;
    if (isDynamic(a) || isDynamic(b) || a.kind === 'error' || b.kind === 'error') return true;
    if (a.kind === 'null') return isNullable(b);
    if (b.kind === 'null') return isNullable(a);
    if (a.kind !== b.kind) return false;
    if (a.kind === 'type') return true;
    return (
      a.name === b.name &&
      a.params.length === b.params.length &&
      a.params.every((inner, i) => this.isAssignable(inner, b.params[i] ?? DYN))
    );
  }

  /**
   * Binds a type parameter to a type, and returns whether that succeeded. Returns undefined if the caller
   * should try binding in the opposite direction.
   */
  #bind(type: CelType, parameter: CelType): boolean | undefined {
    if (isSameType(type, parameter)) return true;
    const bound = this.#bound.get(parameter.name);
    if (bound === undefined) {
      if (this.#mentions(type, parameter.name)) return undefined;
      this.#bound.set(parameter.name, type);
      return true;
    }
    if (isSameType(type, bound)) return true;
    if (!this.isAssignable(type, bound)) return false;
    const general = moreGeneral(type, bound);
    if (!this.#mentions(general, parameter.name)) this.#bound.set(parameter.name, general);
    return true;
  }

  #mentions(type: CelType, parameter: string): boolean {
    if (type.kind !== 'param') return type.params.some((inner) => this.#mentions(inner, parameter));
    if (type.name === parameter) return true;
    const bound = this.#bound.get(type.name);
    return bound !== undefined && this.#mentions(bound, parameter);
  }
}

function isNullable({ kind, nullable }: CelType): boolean {
  return nullable === true || ['null', 'opaque', 'struct', 'duration', 'timestamp'].includes(kind);
}

export function moreGeneral(a: CelType, b: CelType): CelType {
  return isEqualOrLessSpecific(a, b) ? a : b;
}

function isEqualOrLessSpecific(a: CelType, b: CelType): boolean {
  if (isDynamic(a) || a.kind === 'param') return true;
  if (isDynamic(b) || b.kind === 'param') return false;
  if (a.kind !== b.kind || a.name !== b.name) return false;
  return a.params.every((inner, i) => isEqualOrLessSpecific(inner, b.params[i] ?? DYN));
}
