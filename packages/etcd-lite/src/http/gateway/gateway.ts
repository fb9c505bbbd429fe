import { oncePer } from '@kubelab/component-base';
import { RpcError, rpcErrorFrom, StatusCode } from '@kubelab/rpc';
import { goString, type MethodJson, type ProtoJson, protoJson } from '@kubelab/rpc/json';
import { type HttpHandler, type HttpRequest, type HttpResponse, plainText } from '../message.ts';
import type { Rpc, RpcTable } from '../rpc-table.ts';
import { asStatus, JsonBody } from './body.ts';
import { GatewayCall, GatewayStream } from './call.ts';
import { GATEWAY_ROUTES, type GatewayRoute } from './routes.ts';

const JSON_HEADERS = { 'content-type': 'application/json' };
/** etcd's gateway also forwards the content type of the gRPC response. */
const OK_HEADERS = { ...JSON_HEADERS, 'grpc-metadata-content-type': 'application/grpc' };

/** HTTP statuses for gRPC codes, as in the grpc-gateway of etcd 3.4. */
const HTTP_STATUS: Readonly<Record<number, number>> = {
  [StatusCode.OK]: 200,
  [StatusCode.CANCELLED]: 408,
  [StatusCode.UNKNOWN]: 500,
  [StatusCode.INVALID_ARGUMENT]: 400,
  [StatusCode.DEADLINE_EXCEEDED]: 504,
  [StatusCode.NOT_FOUND]: 404,
  [StatusCode.ALREADY_EXISTS]: 409,
  [StatusCode.PERMISSION_DENIED]: 403,
  [StatusCode.UNAUTHENTICATED]: 401,
  [StatusCode.RESOURCE_EXHAUSTED]: 429,
  [StatusCode.FAILED_PRECONDITION]: 412,
  [StatusCode.ABORTED]: 409,
  [StatusCode.OUT_OF_RANGE]: 400,
  [StatusCode.UNIMPLEMENTED]: 501,
  [StatusCode.INTERNAL]: 500,
  [StatusCode.UNAVAILABLE]: 503,
  [StatusCode.DATA_LOSS]: 500,
};

/** See `GrpcServer` for why this is not an `import`. */
const { STATUS_CODES } = process.getBuiltinModule('node:http');

export interface GatewayOptions {
  /**
   * The size limit for a request that is encoded as a gRPC message. The JSON body may be up to twice this
   * size.
   */
  readonly requestBytesMax: number;
}

/**
 * Creates etcd's JSON gateway under `/v3/`, which calls the gRPC handlers with JSON-encoded messages. A
 * streaming response has one `{"result":…}` per line, and ends with `{"error":…}` if the stream fails.
 */
export function gateway(rpcs: Pick<RpcTable, 'get'>, { requestBytesMax }: GatewayOptions): HttpHandler {
  // The proto definitions are loaded on the first request, because most members never receive a gateway
  // request.
  let proto: ProtoJson | undefined;
  const jsonOf = oncePer(({ service, method }: GatewayRoute) =>
    (proto ??= protoJson('etcd-services')).method(service, method),
  );
  return async (request) => {
    const route = GATEWAY_ROUTES.get(request.path.replace(/^\/v3(beta)?\//, ''));
    if (route === undefined) return plainText(404, 'Not Found');
    if (request.method !== 'POST') return plainText(405, 'Method Not Allowed');
    const path = `/${route.service}/${route.method}`;
    const rpc = rpcs.get(path);
    if (rpc === undefined) {
      const text = `unknown method ${route.method} for service ${route.service}`;
      return failed(new RpcError(StatusCode.UNIMPLEMENTED, text));
    }
    const json = jsonOf(route);
    const body = new JsonBody(request.body, 2 * requestBytesMax);
    try {
      if (rpc.kind !== 'unary') return await streamed(rpc, json, { path, request, body });
      const answer = await rpc.handler(decoded(rpc, json, await body.one()), new GatewayCall(path, request));
      return { status: 200, headers: OK_HEADERS, body: json.responseToJson(rpc.encode(answer)) };
    } catch (error) {
      return failed(rpcErrorFrom(error));
    }
  };
}

async function streamed(
  rpc: Exclude<Rpc, { readonly kind: 'unary' }>,
  json: MethodJson,
  { path, request, body }: { readonly path: string; readonly request: HttpRequest; readonly body: JsonBody },
): Promise<HttpResponse> {
  const values = body.all();
  // Decode the first request before starting the stream, so that an invalid request fails with an HTTP error
  // instead of an in-stream error.
  const first = await values.next();
  const head = first.done === true ? [] : [decoded(rpc, json, first.value)];
  async function* requests(): AsyncGenerator {
    yield* head;
    for await (const value of values) yield decoded(rpc, json, value);
  }
  const stream = new GatewayStream(path, request, requests());
  const run =
    rpc.kind === 'bidi' ? rpc.handler(stream) : rpc.handler(head[0] ?? decoded(rpc, json, undefined), stream);
  run.then(
    () => stream.finish(),
    (error: unknown) => stream.fail(error),
  );
  const answers = stream.answers();
  const firstAnswer = await answers.next();
  async function* lines(): AsyncGenerator<string> {
    try {
      for (let next = firstAnswer; next.done !== true; next = await answers.next())
        yield `{"result":${json.responseToJson(rpc.encode(next.value))}}\n`;
    } catch (error) {
      yield `${streamError(rpcErrorFrom(error))}\n`;
    }
  }
  return { status: 200, headers: OK_HEADERS, body: lines() };
}

/** Converts a JSON value to the RPC's request message. Throws `RpcError` if the value is invalid. */
function decoded(rpc: Rpc, json: MethodJson, value: Parameters<MethodJson['requestFromJson']>[0]): unknown {
  return rpc.decode(asStatus(() => json.requestFromJson(value)));
}

function failed({ code, details }: RpcError): HttpResponse {
  const text = goString(details);
  const body = `{"error":${text},"message":${text},"code":${code}}`;
  return { status: HTTP_STATUS[code] ?? 500, headers: JSON_HEADERS, body };
}

function streamError({ code, details }: RpcError): string {
  const http = HTTP_STATUS[code] ?? 500;
  const status = goString(STATUS_CODES[http] ?? '');
  const codes = `"grpc_code":${code},"http_code":${http}`;
  return `{"error":{${codes},"message":${goString(details)},"http_status":${status}}}`;
}
