export {
  COST_OF_MATCH_CONDITIONS_MAX,
  COST_PER_CALL_MAX,
  COST_PER_OBJECT_MAX,
  Environment,
  Program,
  type Variables,
} from './environment.ts';
export { CompileError, CostLimitError, EvaluationError } from './errors.ts';
export {
  AUTHORIZER_TYPE,
  type AuthorizerAnswer,
  type AuthorizerQuestion,
  authorizerValue,
  resourceCheckValue,
} from './functions/authorizer.ts';
export { compilePattern } from './functions/regex.ts';
export { escapeField, fromJson, toJson, unescapeField } from './json.ts';
export type { Expression } from './syntax/ast.ts';
export { SyntaxIssue } from './syntax/lexer.ts';
export { parse } from './syntax/parser.ts';
export * from './types.ts';
export {
  CelStruct,
  type CelValue,
  Optional,
} from './values.ts';
