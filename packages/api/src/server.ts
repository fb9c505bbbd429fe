// The parts that only an API server needs: schema table, codecs, patches, defaults, validation, discovery. One export per line.
export * from './scheme.ts';
export type { KindRules, ScaleRules, ValidationOptions, WithRules } from './kind-rules.ts';
export { type Conversion, conversions } from './conversion/index.ts';
export { applyDefaults } from './defaults/index.ts';
export {
  BODY_TYPES,
  conformObject,
  decodeAs,
  type Decoded,
  decodeObject,
  type DecodeOptions,
} from './codec/index.ts';
export {
  encodeProtobuf,
  encodeProtobufList,
  protobufBody,
  protobufOf,
  protobufWatchFrame,
} from './codec/encode-protobuf.ts';
export { objectOfProtobuf } from './codec/protobuf.ts';
export { hasProtobuf } from './codec/protobuf-table.ts';
export {
  addDefinition,
  complete,
  conform,
  type Conformed,
  DecodeError,
  type Definition,
  definitionOf,
  type Field,
  removeDefinition,
} from './schema/index.ts';
export * from './patch/index.ts';
export * from './discovery/index.ts';
export {
  encodeDocumentV2,
  type OpenapiIndex,
  objectDescriptions,
  openapiV2,
  openapiV3,
  openapiV3From,
  openapiV3Hash,
  openapiV3Index,
  type RemoteDocument,
  remoteDocumentOf,
  V2_PROTOBUF,
  writeOpenapiV2,
  writeOpenapiV3,
} from './openapi/index.ts';
export * from './strategies/index.ts';
export * from './tables/index.ts';
export {
  type ApplyOptions,
  applyServerSide,
  areSoundEntries,
  sameButForTimes,
  trackCreate,
  trackUpdate,
} from './apply/index.ts';
export { warningsFor } from './warnings/index.ts';
export { cronError, validate, validateBinding } from './validation/index.ts';
export { podQosClass } from './helpers/pod-resources.ts';
export { validateAnnotations, validateLabelSelector, validateLabels } from './kinds/shared/labels.ts';
