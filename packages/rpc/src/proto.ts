import { fileURLToPath } from 'node:url';
import { must, oncePer } from '@kubelab/component-base';
import protobuf from 'protobufjs';
import { acceptWireForm, type Codec, codecOf, useWireDefaults } from './wire.ts';

const PROTO_FOLDER = fileURLToPath(new URL('../../../proto/', import.meta.url));

/** One RPC with the codecs of its messages. Its fields have the names that grpc-js gives them. */
export interface MethodDefinition {
  /** `/etcdserverpb.KV/Range` */
  readonly path: string;
  readonly requestStream: boolean;
  readonly responseStream: boolean;
  readonly requestSerialize: (message: unknown) => Buffer;
  readonly requestDeserialize: (bytes: Buffer) => unknown;
  readonly responseSerialize: (message: unknown) => Buffer;
  readonly responseDeserialize: (bytes: Uint8Array) => unknown;
  /**
   * Serializes a response directly into a gRPC frame, which avoids one copy of the message. Only kubelab's
   * own codecs provide this.
   */
  readonly responseFrame?: (message: unknown) => Buffer;
}

/** The RPCs of a service by their names. */
export type ServiceDefinition = Readonly<Record<string, MethodDefinition>>;

/** A `.proto` file with its imports, ready for use. */
export interface Proto {
  /** Returns the codec for a fully qualified message name, such as `mvccpb.KeyValue`. */
  message<T>(name: string): Codec<T>;
  /**
   * Returns the definition needed to serve or call a service. `name` is fully qualified, such as
   * `etcdserverpb.KV`.
   */
  service(name: string): ServiceDefinition;
}

/** All components of a process share the definitions, so a file that several others import is loaded once. */
const root = newRoot();
const loaded = new Map<string, Proto>();
/** Types whose codecs were already adapted to kubelab's field types. */
const prepared = new WeakSet<protobuf.Type>();

/** Loads `proto/<name>.proto`, once per process. */
export function loadProto(name: string): Proto {
  const known = loaded.get(name);
  if (known !== undefined) return known;
  root.loadSync(`${name}.proto`).resolveAll();
  const proto: Proto = {
    // The caller must pass the interface that matches the message name.
    message: <T>(message: string) => codecFor(root.lookupType(message)) as Codec<T>,
    service: (service) => serviceDefinition(root.lookupService(service)),
  };
  loaded.set(name, proto);
  return proto;
}

/**
 * Loads a proto file into a separate protobufjs `Root`, keeping the original field names (`range_end` instead
 * of `rangeEnd`).
 */
export function loadRoot(name: string): protobuf.Root {
  const own = newRoot().loadSync(`${name}.proto`, { keepCase: true });
  own.resolveAll();
  return own;
}

function newRoot(): protobuf.Root {
  const made = new protobuf.Root();
  made.resolvePath = (_origin, target) => PROTO_FOLDER + target;
  return made;
}

/**
 * Returns the codec of a message type, adapted to kubelab's field types. The type is adapted on first use,
 * because that generates code, and a process uses few of the messages of its services.
 */
export const codecFor = oncePer((type: protobuf.Type): Codec<unknown> => {
  let codec: Codec<unknown> | undefined;
  const adapted = () => {
    if (codec === undefined) prepare(type);
    return (codec ??= codecOf<unknown>(type));
  };
  return {
    name: type.fullName.slice(1),
    encode: (message) => adapted().encode(message),
    encodeFrame: (message) => adapted().encodeFrame(message),
    decode: (bytes) => adapted().decode(bytes),
  };
});

function prepare(type: protobuf.Type): void {
  if (prepared.has(type)) return;
  prepared.add(type);
  useWireDefaults(type);
  if (type.fullName === '.mvccpb.KeyValue') acceptWireForm(type);
  for (const field of type.fieldsArray) {
    const { resolvedType } = field.resolve();
    if (resolvedType instanceof protobuf.Type) prepare(resolvedType);
  }
}

function serviceDefinition(service: protobuf.Service): ServiceDefinition {
  const methods = service.methodsArray.map((method) => {
    method.resolve();
    const request = codecFor(must(method.resolvedRequestType, `request type of ${method.fullName}`));
    const response = codecFor(must(method.resolvedResponseType, `response type of ${method.fullName}`));
    const definition = {
      path: `/${service.fullName.slice(1)}/${method.name}`,
      requestStream: method.requestStream === true,
      responseStream: method.responseStream === true,
      requestSerialize: request.encode,
      requestDeserialize: request.decode,
      responseSerialize: response.encode,
      responseFrame: response.encodeFrame,
      responseDeserialize: response.decode,
    };
    return [method.name, definition as MethodDefinition] as const;
  });
  return Object.fromEntries(methods);
}
