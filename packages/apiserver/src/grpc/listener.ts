import { errors } from '@kubelab/api';
import { TRACE_HEADER } from '@kubelab/api/trace';
import { type Clock, type Logger, readAtMost } from '@kubelab/component-base';
import {
  addKubeApiService,
  type CallInfo,
  GrpcServer,
  type KubeWatchStream,
  RpcError,
  StatusCode,
} from '@kubelab/rpc';
import { type CallRequest, type CallResponse, METHOD_OF_VERB } from '@kubelab/rpc/kube-api';
import { wholeBody } from '../core/large-body.ts';
import { BODY_BYTES_MAX } from '../http/read-body.ts';
import type { Pipeline } from '../pipeline.ts';
import type { ApiRequest, ApiResponse, Peer } from '../request/messages.ts';
import { errorBody } from '../respond/body.ts';
import type { TlsFiles } from '../serving-tls.ts';
import { TlsListener } from './tls-listener.ts';
import { WatchStreamServer } from './watch-stream.ts';

export interface GrpcListenerOptions {
  readonly pipeline: Pipeline;
  readonly tls: TlsFiles;
  readonly clock: Clock;
  readonly log: Logger;
}

/** The maximum gRPC message size: the largest request body, plus room for the message's other fields. */
const RECEIVE_BYTES_MAX = BODY_BYTES_MAX + 64 * 1024;
const STOP_GRACE_MS = 1000;

/**
 * The gRPC service kubelab.api.v1.KubeApi. It serves the same requests as the REST API, and multiplexes all
 * watches of a component on one stream.
 */
export class GrpcListener {
  readonly #server = new GrpcServer({ receiveBytesMax: RECEIVE_BYTES_MAX });
  readonly #listener: TlsListener;

  constructor(options: GrpcListenerOptions) {
    const peerAt = (address: string) => this.#listener.peerAt(address);
    addKubeApiService(this.#server, new KubeApiService({ ...options, peerAt }));
    this.#listener = new TlsListener(options.tls, (socket) => this.#server.serve(socket), options.log);
  }

  useTls(tls: TlsFiles): void {
    this.#listener.useTls(tls);
  }

  listen(host: string, port: number): Promise<number> {
    return this.#listener.listen(host, port);
  }

  async close(): Promise<void> {
    this.#listener.stopListening();
    await this.#server.stop(STOP_GRACE_MS);
    this.#listener.destroyAll();
  }
}

interface ServiceOptions extends Omit<GrpcListenerOptions, 'tls'> {
  /** Returns the identity of the client whose connection comes from this address. */
  peerAt(address: string): Peer | undefined;
}

/** Translates the service's calls into requests to the pipeline, whatever connection they arrive on. */
export class KubeApiService {
  readonly #options: ServiceOptions;

  constructor(options: ServiceOptions) {
    this.#options = options;
  }

  async call(request: CallRequest, call: CallInfo): Promise<CallResponse> {
    const method = METHOD_OF_VERB[request.verb];
    if (method === undefined)
      return refusalOf(
        errors.badRequest(`unknown verb ${JSON.stringify(String(request.verb).slice(0, 40))}`),
      );
    const query = new URLSearchParams(request.query);
    // Do not copy the message with `...request`. Fields that the client did not send are inherited from the
    // prototype, and a spread would drop them.
    const { path, contentType, body, trace } = request;
    const apiRequest = this.#request(call, {
      method,
      path,
      query,
      contentType,
      body,
      trace,
      signal: call.signal,
    });
    return answerOf(await this.#options.pipeline.handle(apiRequest));
  }

  watch(stream: KubeWatchStream): Promise<void> {
    const { pipeline, clock, log } = this.#options;
    const requestFor = (path: string, query: URLSearchParams, signal: AbortSignal): ApiRequest =>
      this.#request(stream, { method: 'GET', path, query, contentType: '', body: new Uint8Array(), signal });
    return new WatchStreamServer({ stream, pipeline, clock, log, requestFor }).serve();
  }

  #request(
    call: CallInfo,
    what: Pick<ApiRequest, 'method' | 'path' | 'query' | 'signal'> &
      Pick<CallRequest, 'contentType' | 'body' | 'trace'>,
  ): ApiRequest {
    const peer = this.#options.peerAt(call.peer);
    if (peer === undefined) throw new RpcError(StatusCode.UNAVAILABLE, 'the connection is closed');
    const headers: Record<string, string | undefined> = {
      'content-type': what.contentType === '' ? undefined : what.contentType,
      authorization: call.header('authorization'),
      'user-agent': call.header('user-agent'),
      [TRACE_HEADER]: what.trace || undefined,
    };
    for (const [name, value] of call.headers()) {
      if (name.startsWith('impersonate-')) headers[name] = value;
    }
    const { method, path, query, body, signal } = what;
    return {
      method,
      path,
      query,
      headers,
      peer,
      body: () => Promise.resolve(body),
      signal,
      omitsManagedFields: true,
    };
  }
}

async function answerOf(response: ApiResponse): Promise<CallResponse> {
  const { code, warnings } = response;
  switch (response.kind) {
    case 'body':
      return { code, body: wholeBody(response.body), warnings };
    case 'watch':
      response.watcher.close('stopped');
      return refusalOf(errors.badRequest('watches must be opened on the Watch stream'));
    case 'stream': {
      const body = await readAtMost(response.body as AsyncIterable<Buffer>, BODY_BYTES_MAX);
      if (body === undefined) return refusalOf(errors.requestEntityTooLarge(`limit is ${BODY_BYTES_MAX}`));
      return { code, body, warnings };
    }
  }
}

function refusalOf(error: Parameters<typeof errorBody>[0]): CallResponse {
  return { code: error.code, body: errorBody(error).body, warnings: [] };
}
