export { complete } from './complete.ts';
export { checkIntegerLiterals, conform } from './conform.ts';
export { DecodeError } from './decode-error.ts';
export { isCalendarTime } from './scalars.ts';
export {
  addDefinition,
  type Conformed,
  type Definition,
  definitionNameFor,
  definitionNames,
  definitionOf,
  type Field,
  hasDefinition,
  type Place,
  removeDefinition,
} from './table.ts';
export { copyJson, isObject, isSameJson } from './values.ts';
export { asSerialized, isSet, isZero, keepStoredZeros } from './zero-values.ts';
