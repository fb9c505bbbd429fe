import { must } from '@kubelab/component-base';
import type { RpcHandler, ServiceHandlers } from '../handlers.ts';
import type { ServiceDefinition } from '../proto.ts';
import { RpcError, StatusCode } from '../status.ts';
import { frameOf } from './message-reader.ts';

/** One RPC, ready to be called. */
export type Method = {
  /** `/etcdserverpb.KV/Range` */
  readonly path: string;
  /** Decodes a request. Throws if the bytes are not a valid request message. */
  readonly decode: (bytes: Buffer) => unknown;
  /** Encodes a response, framed for the HTTP/2 body. */
  readonly frame: (message: unknown) => Buffer;
} & RpcHandler<unknown, unknown>;

/** All RPCs of a server, by path. */
export class Methods {
  readonly #methods = new Map<string, Method>();
  readonly #services = new Set<string>();

  add(definition: ServiceDefinition, handlers: ServiceHandlers): void {
    for (const kind of ['unary', 'serverStream', 'bidi'] as const) {
      for (const [name, handler] of Object.entries(handlers[kind] ?? {})) {
        const defined = must(definition[name], `RPC ${name}`);
        const { path, requestDeserialize, responseSerialize } = defined;
        // The cast is safe, because the codecs of the proto file produce the types that the handler declares.
        const method = {
          kind,
          handler,
          path,
          decode: requestDeserialize,
          frame: defined.responseFrame ?? ((message: unknown) => frameOf(responseSerialize(message))),
        } as Method;
        this.#methods.set(path, method);
      }
    }
    for (const { path } of Object.values(definition)) this.#services.add(serviceOf(path));
  }

  /** Returns the method for a request path. Throws the same status as grpc-go if there is no such method. */
  find(path: string): Method {
    const method = this.#methods.get(path);
    if (method !== undefined) return method;
    const service = serviceOf(path);
    const name = path.slice(path.lastIndexOf('/') + 1);
    let text = `unknown service ${service}`;
    if (service === '') text = `malformed method name: ${JSON.stringify(path)}`;
    else if (this.#services.has(service)) text = `unknown method ${name} for service ${service}`;
    throw new RpcError(StatusCode.UNIMPLEMENTED, text);
  }
}

function serviceOf(path: string): string {
  return path.slice(1, path.lastIndexOf('/'));
}
