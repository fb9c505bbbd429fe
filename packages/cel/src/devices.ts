/**
 * CEL expressions that select devices, with the variable `device` (upstream:
 * `k8s.io/dynamic-resource-allocation/cel`).
 */
import type { DeepReadonly, Device, DeviceAttribute } from '@kubelab/api';
import { COST_PER_CALL_MAX, Environment, type Program } from './environment.ts';
import { CompileError, EvaluationError } from './errors.ts';
import { fromJson } from './json.ts';
import { BOOL, type CelType, DYN, formatType, isDynamic, mapOf, opaque, STRING, structOf } from './types.ts';
import { type CelValue, LiteralMap } from './values.ts';

export type SelectableDevice = DeepReadonly<
  Pick<Device, 'attributes' | 'capacity' | 'allowMultipleAllocations'>
>;

/** The size limits of a ResourceSlice, which determine the maximum cost of an expression. */
const DOMAIN_BYTES_MAX = 63;
const NAME_BYTES_MAX = 32;
const VALUE_BYTES_MAX = 64;
const ENTRIES_MAX = 32;

const text = (elementsMax: number): CelType => ({ ...STRING, elementsMax });
const entriesOf = (value: CelType): CelType => {
  const inner = { ...mapOf(text(NAME_BYTES_MAX), value), elementsMax: ENTRIES_MAX };
  return { ...mapOf(text(DOMAIN_BYTES_MAX), inner), elementsMax: ENTRIES_MAX };
};
const FIELDS: ReadonlyMap<string, CelType> = new Map([
  ['driver', text(DOMAIN_BYTES_MAX)],
  ['allowMultipleAllocations', { ...BOOL, elementsMax: 1 }],
  ['attributes', entriesOf({ ...DYN, elementsMax: VALUE_BYTES_MAX })],
  ['capacity', entriesOf(opaque('kubernetes.Quantity'))],
]);

const environment = new Environment({
  variables: { device: structOf('kubernetes.DRADevice', (name) => FIELDS.get(name)) },
});
const plain = new Environment({ variables: { text: DYN } });
const toQuantity = plain.compile('quantity(text)');
const toVersion = plain.compile('semver(text)');

/**
 * Compiles a device selector. Throws a CompileError if it is invalid, or a TypeError if its result cannot be
 * a boolean.
 */
function compile(expression: string): Program {
  const program = environment.compile(expression);
  if (program.type.kind !== 'bool' && !isDynamic(program.type))
    throw new TypeError(`must evaluate to bool or the unknown type, not ${formatType(program.type)}`);
  return program;
}

/** Returns the expression's worst-case cost for any device that a ResourceSlice may contain. */
export function highestCostOf(expression: string): number {
  return compile(expression).costMax;
}

/**
 * The reason for rejecting a new CEL expression. `invalid` means that it does not compile, and `forbidden`
 * that its estimated cost is too high.
 */
export type SelectorProblem = { readonly invalid: string } | { readonly forbidden: string };

export function deviceSelectorProblem(expression: string): SelectorProblem | undefined {
  try {
    return compile(expression).costMax > COST_PER_CALL_MAX
      ? { forbidden: 'too complex, exceeds cost limit' }
      : undefined;
  } catch (error) {
    if (error instanceof CompileError) return { invalid: `compilation failed: ${error.message}` };
    if (error instanceof TypeError) return { invalid: error.message };
    throw error;
  }
}

const EXPRESSIONS_MAX = 1_000;

/** Evaluates device selectors, compiling each expression only once. */
export class DeviceSelectors {
  readonly #programs = new Map<string, Program | Error>();
  /**
   * Caches each device's CEL value together with its driver. The driver is needed because informers
   * deduplicate equal objects, so several drivers can share one device object.
   */
  readonly #values = new WeakMap<object, { readonly driver: string; readonly value: CelValue }>();

  /**
   * Whether the expression selects the device. Throws if it cannot be evaluated, for example because the
   * device lacks an attribute.
   */
  matches(expression: string, driver: string, device: SelectableDevice): boolean {
    const program = this.#compile(expression);
    if (program instanceof Error) throw program;
    let known = this.#values.get(device);
    if (known?.driver !== driver)
      this.#values.set(device, (known = { driver, value: valueOf(driver, device) }));
    const result = program.evaluate({ device: known.value }).value;
    if (typeof result !== 'boolean')
      throw new EvaluationError('the result of the expression is not a boolean');
    return result;
  }

  #compile(expression: string): Program | Error {
    const known = this.#programs.get(expression);
    if (known !== undefined) return known;
    if (this.#programs.size >= EXPRESSIONS_MAX) this.#programs.clear();
    let program: Program | Error;
    try {
      program = compile(expression);
    } catch (error) {
      if (!(error instanceof Error)) throw error;
      program = error;
    }
    this.#programs.set(expression, program);
    return program;
  }
}

/** Attributes and capacities by domain. A domain that the device does not use is an empty map. */
class DomainMap extends LiteralMap {
  static readonly #empty = new LiteralMap();

  constructor(driver: string, entries: readonly (readonly [name: string, value: CelValue])[]) {
    super();
    for (const [name, value] of entries) {
      const slash = name.indexOf('/');
      // A name without a domain is in the driver's domain.
      const domain = slash < 0 ? driver : name.slice(0, slash);
      let names = super.find(domain) as LiteralMap | undefined;
      if (names === undefined) this.set(domain, (names = new LiteralMap()));
      names.set(name.slice(slash + 1), value);
    }
  }

  override find(key: CelValue): CelValue {
    return super.find(key) ?? DomainMap.#empty;
  }

  override has(key: CelValue): boolean {
    return super.find(key) !== undefined;
  }
}

function valueOf(driver: string, { attributes = {}, capacity = {}, ...device }: SelectableDevice): CelValue {
  const map = new LiteralMap();
  map.set('driver', driver);
  map.set('allowMultipleAllocations', device.allowMultipleAllocations ?? false);
  const values = Object.entries(attributes).map(
    ([name, attribute]) => [name, attributeValue(name, attribute)] as const,
  );
  map.set('attributes', new DomainMap(driver, values));
  const amounts = Object.entries(capacity).map(
    ([name, { value }]) => [name, toQuantity.evaluate({ text: String(value) }).value] as const,
  );
  map.set('capacity', new DomainMap(driver, amounts));
  return map;
}

function attributeValue(name: string, attribute: DeepReadonly<DeviceAttribute>): CelValue {
  const { version, versions, ints, bools, strings } = attribute;
  const semver = (text: string) => toVersion.evaluate({ text }).value;
  if (version !== undefined) return semver(version);
  if (versions !== undefined) return versions.map(semver);

  const value = attribute.int ?? attribute.bool ?? attribute.string ?? ints ?? bools ?? strings;
  if (value === undefined) throw new EvaluationError(`attribute ${name}: unsupported attribute value`);
  return fromJson(value);
}
