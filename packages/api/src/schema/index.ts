export { complete } from './complete.ts';
export { conform } from './conform.ts';
export { DecodeError } from './decode-error.ts';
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
export { copyJson, isObject } from './values.ts';
export { asSerialized, isZero, keepStoredZeros, serializedField } from './zero-values.ts';
