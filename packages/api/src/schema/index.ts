export { complete } from './complete.ts';
export { type Conformed, conform } from './conform.ts';
export { DecodeError } from './decode-error.ts';
export {
  addDefinition,
  type Definition,
  definitionNames,
  definitionOf,
  type Field,
  hasDefinition,
  removeDefinition,
} from './table.ts';
export { copyJson, isObject } from './values.ts';
