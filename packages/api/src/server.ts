// The parts that only an API server needs: schema table, codecs, patches, defaults, validation, discovery.
// One export per line.
export * from './scheme.ts';
export type { Conversion, KindRules, ScaleRules, ValidationOptions } from './kind-rules.ts';
export {
  conformObject,
  decodeAs,
  type Decoded,
  decodeObject,
} from './codec/index.ts';
export {
  encodeProtobuf,
  encodeProtobufItem,
  messageOfItem,
  protobufBody,
  protobufListHead,
  protobufOf,
  protobufWatchFrame,
} from './codec/encode-protobuf.ts';
export { parseExactJson } from './codec/large-integers.ts';
export { parseYaml, yaml as yamlLibrary } from './codec/yaml.ts';
export { metadataOfProtobuf, objectOfProtobuf } from './codec/protobuf.ts';
export { hasProtobuf } from './codec/protobuf-table.ts';
export * from './schema/index.ts';
export * from './patch/index.ts';
export * from './discovery/index.ts';
export * from './openapi/index.ts';
export {
  allowsCreateOnUpdate,
  allowsUnconditionalUpdate,
  applyDefaults,
  prepareForCreate,
  prepareForUpdate,
  stampTimes,
} from './steps/prepare.ts';
export * from './steps/validate.ts';
export * from './steps/delete.ts';
export * from './steps/table.ts';
export * from './apply/index.ts';
export { ATOMIC, atomicPaths } from './apply/shape.ts';
export { nodePortRangeError, takenNodePortError } from './kinds/core/service/ports.ts';
export {
  needsClusterIP,
  needsHealthCheck,
  allowsNodePorts,
  needsNodePort,
} from './kinds/core/service/strategy.ts';
export { validateClusterIPs } from './kinds/core/service/validation.ts';
export { ageOf, humanDuration } from './kinds/shared/age.ts';
export {
  because,
  type Errors,
  immutable,
  oneOf,
  optionalOneOf,
  tokenSeconds,
} from './kinds/shared/checks.ts';
export { finalizerWarnings } from './kinds/shared/metadata.ts';
export { type ColumnDefinition, type TablePrinter } from './kinds/shared/table.ts';
export { replaceAll } from './kinds/shared/subresources.ts';
export { scalePrinter } from './kinds/shared/workloads.ts';
export { podQosClass } from './helpers/pod-resources.ts';
export {
  isEmptySelector,
  validateAnnotations,
  validateLabelSelector,
  validateLabels,
} from './kinds/shared/labels.ts';
