import type { ServerStream } from '../../handlers.ts';
import { loadProto } from '../../proto.ts';
import { RpcError, StatusCode } from '../../status.ts';
import { GrpcServer, type ServerOptions } from '../server.ts';

interface Range {
  readonly key: Uint8Array;
  readonly limit: number;
}
interface Snapshot {
  readonly blob: Uint8Array;
}
interface KeepAlive {
  readonly ID: number;
}

const proto = loadProto('etcd');
export const rangeRequest = proto.message<Range>('etcdserverpb.RangeRequest');
export const rangeResponse = proto.message<{ readonly count: number }>('etcdserverpb.RangeResponse');
export const services = {
  kv: proto.service('etcdserverpb.KV'),
  lease: proto.service('etcdserverpb.Lease'),
  maintenance: proto.service('etcdserverpb.Maintenance'),
};

export interface EchoServer {
  readonly server: GrpcServer;
  /** A log of what happened in the server's handlers, in order, such as `put aborted`. */
  readonly events: string[];
}

/**
 * Creates a test server that implements etcd's service definitions with trivial handlers, so that each kind
 * of gRPC call is easy to observe.
 */
export function echoServer(options: ServerOptions = {}): EchoServer {
  const server = new GrpcServer(options);
  const events: string[] = [];
  server.addService(services.kv, {
    unary: {
      // Returns the key's length as the count.
      Range: ({ key }: Range) => ({ count: key.length }),
      // Never answers.
      Put: (_request, { signal }) =>
        new Promise((_resolve, reject) => {
          signal.addEventListener('abort', () => {
            events.push('put aborted');
            reject(signal.reason as Error);
          });
        }),
      // Fails with the key as the error text.
      DeleteRange: ({ key }: Range) => {
        throw new RpcError(StatusCode.NOT_FOUND, Buffer.from(key).toString());
      },
    },
  });
  server.addService(services.lease, {
    bidi: {
      LeaseKeepAlive: async (stream: ServerStream<KeepAlive, KeepAlive>) => {
        try {
          for await (const { ID } of stream) stream.write({ ID });
          events.push('keep-alive ended');
        } catch {
          events.push('keep-alive cut off');
        }
      },
    },
  });
  server.addService(services.maintenance, {
    unary: {
      // Returns a large response.
      Status: () => {
        events.push('status');
        return { version: VERSION };
      },
    },
    serverStream: {
      // Sends megabytes as fast as the client reads them.
      Snapshot: async (_request, stream: ServerStream<unknown, Snapshot>) => {
        const blob = Buffer.alloc(BLOB_BYTES, 'x');
        for (let i = 0; i < BLOB_COUNT && !stream.isOver; i++) {
          events.push(`blob ${i}`);
          if (!stream.write({ blob })) await stream.drained();
        }
      },
    },
  });
  return { server, events };
}

export const STATUS_BYTES = 1024 * 1024;
const VERSION = 'x'.repeat(STATUS_BYTES);
export const BLOB_BYTES = 64 * 1024;
/** Enough blobs to exceed the client's flow-control window. */
export const BLOB_COUNT = 300;
