import { check, namesVariable, type Scope } from './check/checker.ts';
import { estimateCost } from './cost.ts';
import { CompileError } from './errors.ts';
import { Run, type Step, toSteps } from './evaluate.ts';
import type { Overload } from './functions/declare.ts';
import { FUNCTIONS } from './functions/index.ts';
import type { Expression } from './syntax/ast.ts';
import { SyntaxIssue } from './syntax/lexer.ts';
import { parse } from './syntax/parser.ts';
import { type CelType, DYN } from './types.ts';
import type { CelValue } from './values.ts';

/** Upstream's CEL cost limits. */
export const COST_PER_CALL_MAX = 1_000_000;
export const COST_PER_OBJECT_MAX = 10_000_000;
export const COST_OF_MATCH_CONDITIONS_MAX = 2_500_000;

export interface EnvironmentOptions {
  /** The variables that expressions may use, with their types. */
  readonly variables: Readonly<Record<string, CelType>>;
  readonly functions?: readonly Overload[];
  /** Returns the type of a struct literal such as `Object.spec{…}`. */
  readonly structType?: (name: string) => CelType | undefined;
}

/**
 * Variable values by name. A value given as a function is lazy: the function is called only if the expression
 * uses the variable.
 */
export type Variables = Readonly<Record<string, CelValue | (() => CelValue)>>;

export interface Evaluation {
  readonly value: CelValue;
  readonly cost: number;
}

/** Compiles expressions that use Kubernetes' libraries and the given variables. */
export class Environment {
  readonly #scope: Scope;

  constructor({ variables, functions = [], structType }: EnvironmentOptions) {
    const all =
      functions.length === 0
        ? FUNCTIONS
        : new Map([...FUNCTIONS, ...Map.groupBy(functions, ({ name }) => name)]);
    this.#scope = { variables: new Map(Object.entries(variables)), functions: all, structType };
  }

  /**
   * Compiles an expression. If it is invalid, throws a CompileError whose message is the text that upstream
   * prints after `compilation failed: `.
   */
  compile(source: string): Program {
    let root: Expression;
    try {
      root = parse(source);
    } catch (err) {
      if (err instanceof SyntaxIssue) throw new CompileError(source, [err]);
      throw err;
    }
    const issues = check(root, this.#scope);
    if (issues.length > 0) throw new CompileError(source, issues);
    return new Program(source, root, this.#scope.variables.get('self'));
  }
}

export class Program {
  readonly source: string;
  readonly type: CelType;
  readonly #root: Expression;
  readonly #self: CelType | undefined;
  readonly #step: Step;

  constructor(source: string, root: Expression, self?: CelType) {
    this.source = source;
    this.type = root.type ?? DYN;
    this.#root = root;
    this.#self = self;
    this.#step = toSteps(root);
  }

  /**
   * Evaluates the expression. Throws EvaluationError if evaluation fails, or CostLimitError if the cost
   * exceeds `costMax`.
   */
  evaluate(variables: Variables, costMax = COST_PER_CALL_MAX): Evaluation {
    const run = new Run(variables, costMax);
    return { value: this.#step(run), cost: run.cost };
  }

  /**
   * The highest possible cost, with variables as large as their types allow; Infinity if they have no limit.
   */
  get costMax(): number {
    return estimateCost(this.#root, this.#self);
  }

  /** Whether the expression uses this variable. */
  uses(variable: string): boolean {
    return namesVariable(this.#root, variable);
  }
}
