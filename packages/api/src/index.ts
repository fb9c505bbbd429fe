// Exports the small modules that every component may import, one per line. Large modules are exported from
// server.ts.
export * from './generated/kinds.ts';
export * from './meta.ts';
// Exported by name, so that these types replace the less strict generated ones.
export {
  ApiError,
  apiErrorFrom,
  errors,
  hasCause,
  ignoring,
  isStatus,
  type NamedResource,
  qualifiedResource,
  type Status,
  successStatus,
} from './errors.ts';
export * from './field-errors.ts';
export * from './helpers/index.ts';
export * from './indexer.ts';
export * from './names.ts';
export * from './quantity.ts';
export * from './quota/index.ts';
export * from './helpers/device-classes.ts';
export type { RelatedObjects } from './kind-rules.ts';
export * from './selectors/index.ts';
